"""Checks or rewrites the generated tables in runtime/docs/reference, and the
console's types.

Usage: test/python test/docs/reference.py BUILD_DIR [--write]

Exits with 1 if a page is stale, or if an entry cannot be read or has no description.
"""

import argparse
import difflib
import subprocess
import sys

import conditions
import console_types
import enums
import metrics
import routes
import settings
import source
from pages import GeneratorError, Table, fill
from sample import Node, running


def generate(node: Node) -> dict[str, dict[str, Table]]:
    """Returns the tables by page and marker name."""
    return {
        "settings.md": {
            "settings": settings.table(node),
            "presets": settings.presets(),
        },
        "http.md": {"routes": routes.table(node)},
        "metrics.md": {"metrics": metrics.table(node)},
        "events.md": {"events": enums.events()},
        "errors.md": {
            "errors": enums.errors(),
            "http-errors": enums.http_errors(),
            "group-errors": enums.group_errors(),
        },
        "troubleshooting.md": {"conditions": conditions.table()},
    }


def update(path: str, new: str, write: bool) -> list[str]:
    """Compares or rewrites one file, and returns its remaining problems."""
    old = source.read(path)
    if new != old and write:
        (source.ROOT / path).write_text(new, encoding="utf-8")
    elif new != old:
        before, after = old.splitlines(keepends=True), new.splitlines(keepends=True)
        sys.stdout.writelines(difflib.unified_diff(before, after, path, "generated"))
        return [f"{path} is stale: build, then run this script with --write"]
    return []


def update_all(node: Node, write: bool) -> list[str]:
    problems = update("runtime/console/types.js", console_types.module(node), write)
    for page, tables in generate(node).items():
        path = f"runtime/docs/reference/{page}"
        problems += update(path, fill(path, source.read(path), tables), write)
        problems += [f"{path}: {entry} has no description in the code"
                     for table in tables.values() for entry in table.undescribed()]
    return problems


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--write", action="store_true", help="rewrite stale tables")
    options = parser.parse_args()
    problems = []
    try:
        with running("--durable") as node:
            problems += update_all(node, options.write)
    except (GeneratorError, OSError, subprocess.TimeoutExpired) as error:
        problems.append(str(error))
    for problem in problems:
        print(problem, file=sys.stderr)
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
