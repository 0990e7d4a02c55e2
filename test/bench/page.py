"""Behind test/bench/page: refills each table that follows a block of commands.

A row is a printed Markdown row with as many columns as the table, other than a
header. In a table of two columns it is also a line `case: result`."""

import os
import re
import subprocess
import sys
from pathlib import Path

MEASUREMENT = re.compile(
    r"^#+ (?P<title>[^\n]*)|^```sh\n(?P<commands>[^`]*)```\n\n"
    r"(?P<header>\|[^\n]*\n\|[-:|]+\n)(?:\|[^\n]*\n)*", re.M)
BUILD = Path("build/release").resolve()


def with_separators(row: str) -> str:
    """Groups the digits of each cell that is a whole number."""
    return re.sub(r"(?<=\| )\d{4,}(?= \|)", lambda cell: f"{int(cell[0]):,}", row)


def rows_in(output: str, columns: int) -> list[str]:
    rows = []
    for line in re.sub(r"(?m)^\|.*\n\|---.*\n", "", output).splitlines():
        if columns == 2 and ": " in line and not line.startswith("|"):
            line = "| " + line.replace(": ", " | ", 1) + " |"
        if line.startswith("|") and line.count("|") == columns + 1:
            rows.append(with_separators(line) + "\n")
    return rows


def measure(commands: str, header: str) -> str:
    """Raises an exception instead of returning an incomplete table."""
    print(commands, flush=True)
    output = subprocess.check_output(
        ["bash", "-euo", "pipefail", "-c", commands], text=True,
        env={**os.environ, "BUILD": str(BUILD),
             "PATH": f"{BUILD}/test/bench:{os.environ['PATH']}"})
    print(output, flush=True)
    rows = rows_in(output, header.split("\n")[0].count("|") - 1)
    if not rows:
        raise ValueError("these commands have printed no row")
    return f"```sh\n{commands}```\n\n{header}{''.join(rows)}"


def main(page: Path, titles: list[str]) -> int:
    sections: list[tuple[str, re.Match[str]]] = []
    for found in MEASUREMENT.finditer(page.read_text()):
        sections.append((found["title"] or sections[-1][0], found))
    problems = [f"there is no section {title}" for title in titles
                if title not in dict(sections)]
    for title, found in sections:
        if found["commands"] and (not titles or title in titles):
            try:
                table = measure(found["commands"], found["header"])
                page.write_text(page.read_text().replace(found[0], table))
            except (subprocess.CalledProcessError, ValueError) as error:
                problems.append(f"{title} is unchanged: {error}")
    print(*problems, sep="\n", file=sys.stderr)
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1]), sys.argv[2:]))
