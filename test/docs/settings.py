"""The tables of settings and presets, as the built sample reports them."""

import re

from pages import GeneratorError, Table, code, sentence
from sample import Node, running, usage_error

UNITS = {
    "ms": {"d": 86_400_000, "h": 3_600_000, "min": 60_000, "s": 1000},
    "bytes": {"TiB": 1 << 40, "GiB": 1 << 30, "MiB": 1 << 20, "KiB": 1 << 10},
}


def quantity(value: str, unit: str) -> str:
    """Writes a number in the largest unit that keeps it exact."""
    if not value.isdigit():
        return code(value)
    number = int(value)
    if unit not in UNITS or number == 0:
        return f"{number:,}"
    for name, size in UNITS[unit].items():
        if number % size == 0:
            return f"{number // size:,} {name}"
    return "1 byte" if (number, unit) == (1, "bytes") else f"{number:,} {unit}"


def reported(node: Node) -> dict[str, dict[str, str]]:
    rows = node.get("/v1/settings")["settings"]
    return {row["name"]: row for row in rows}


def rejection(name: str) -> str:
    """Returns the error for an invalid value, or "" if any text is accepted."""
    # Only the first error is reported. The second keeps the node from starting.
    error = usage_error("--set", f"{name}=?", "--set", "no_such_setting=1")
    if not error:
        raise GeneratorError(f"the sample reported no error for {name}=?")
    return "" if "no_such_setting" in error else error


def choices(error: str) -> list[str]:
    listed = re.search(r"one of (\w+(?:, \w+)*)", error)
    return listed[1].split(", ") if listed else []


def allowed(name: str, unit: str) -> str:
    """GET /v1/settings has no ranges, but the error for an invalid value does."""
    error = rejection(name)
    if bounds := re.search(r"from (\d+) to (\d+)", error):
        return f"{quantity(bounds[1], unit)} to {quantity(bounds[2], unit)}"
    if names := choices(error):
        return code(*names)
    if error and not error.rstrip().endswith(f" as {unit}"):
        raise GeneratorError(f"no range for {name} in {error!r}")
    return unit or "text"


def table(node: Node) -> Table:
    rows = [
        [
            code(name),
            quantity(row["default"], row["unit"]),
            allowed(name, row["unit"]),
            row["applies"],
            sentence(row["description"]),
        ]
        for name, row in reported(node).items()
    ]
    return Table(["Setting", "Default", "Values", "Applies", "Description"], rows)


def presets() -> Table:
    names = choices(rejection("preset"))
    values: dict[str, list[str]] = {}
    for preset in names:
        with running("--preset", preset) as node:
            for name, row in reported(node).items():
                if row["value"].isdigit():
                    value = quantity(row["value"], row["unit"])
                    values.setdefault(name, []).append(value)
    rows = [[code(name), *row] for name, row in values.items() if len(set(row)) > 1]
    return Table(["Setting", *map(code, names)], rows)
