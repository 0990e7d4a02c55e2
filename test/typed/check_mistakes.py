"""Checks that each mistake in mistakes.cpp gives one short error that names its type.

Usage: check_mistakes.py COMPILER [FLAG...]"""

import re
import subprocess
import sys
import tempfile
from pathlib import Path

SOURCE = Path(__file__).with_name("mistakes.cpp")
LINES_MAX = 16  # clang lists four constructors for a reply of the wrong type
INCLUDED = re.compile("In file included from| +from ")  # depends on the includer


def run(*arguments: str) -> subprocess.CompletedProcess[str]:
    command = [*sys.argv[1:], "-std=c++23", *arguments]
    return subprocess.run(command, capture_output=True, text=True)


def main() -> None:
    text = SOURCE.read_text()
    mistakes = re.findall(r"MISTAKE == (\d+) +// (.*)", text)
    assert len(mistakes) == text.count("MISTAKE =="), "a mistake has no comment"
    with tempfile.TemporaryDirectory() as folder:
        header = Path(folder, "all.hpp")  # nearly all of the time goes into these
        header.write_text("\n".join(re.findall(r"#include .*", text)))
        made = run("-xc++-header", str(header), "-o", f"{header}.gch")
        assert made.returncode == 0, made.stderr[-3000:]
        flags = ["-fsyntax-only", "-include", str(header), str(SOURCE)]
        valid = run(*flags)
        assert valid.returncode == 0, valid.stderr[-3000:]
        for number, words in mistakes:
            output = run(f"-DMISTAKE={number}", *flags).stderr
            lines = sum(not INCLUDED.match(line) for line in output.splitlines())
            print(f"mistake {number}: {lines} lines")
            assert output.count(" error: ") == 1, output
            assert lines <= LINES_MAX, output
            assert all(part in output for part in words.split("; ")), output


if __name__ == "__main__":
    main()
