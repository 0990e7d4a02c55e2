"""The table of HTTP routes, from a node's OpenAPI document."""

from typing import Any

from pages import Table, code
from sample import Node


def row(method: str, path: str, operation: Any) -> list[str]:
    query = [one["name"] for one in operation["parameters"] if one["in"] == "query"]
    role = operation["x-troupe-role"]
    return [code(f"{method.upper()} {path}"), code(*query),
            {"none": "", "any": "any"}.get(role, code(role)), operation["summary"]]


def table(node: Node) -> Table:
    paths = node.get("/v1/openapi.json")["paths"]
    return Table(["Route", "Query parameters", "Role", "Description"], [
        row(method, path, operation)
        for path, methods in paths.items() for method, operation in methods.items()])
