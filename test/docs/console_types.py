"""The console's types, from a node's OpenAPI document."""

import textwrap
from typing import Any

from sample import Node


def type_of(schema: Any) -> str:
    if "$ref" in schema:
        name = str(schema["$ref"]).rpartition(".")[2]
    elif "properties" in schema:
        name = "{" + ", ".join(
            f"{key}{'' if key in schema.get('required', []) else '?'}:{type_of(value)}"
            for key, value in schema["properties"].items()) + "}"
    elif "additionalProperties" in schema:
        name = f"Record<string,{type_of(schema['additionalProperties'])}>"
    elif "items" in schema:
        name = type_of(schema["items"]) + "[]"
    else:
        name = schema.get("type", "unknown").replace("integer", "number")
    return name + "|null" if schema.get("nullable") else name


def module(node: Node) -> str:
    schemas = node.get("/v1/openapi.json")["components"]["schemas"]
    lines = "\n".join(
        textwrap.fill(f"@typedef {{{type_of(schema)}}}\0{name.removeprefix('troupe.')}",
                      100, initial_indent=" * ", subsequent_indent=" *   ")
        for name, schema in sorted(schemas.items())).replace("\0", " ")
    return ("// Generated from runtime/management by test/docs/reference.py.\n\n"
            f"/**\n{lines}\n */\n\nexport {{}};\n")
