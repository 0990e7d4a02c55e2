"""Checks the compile errors of misuse.cpp, and the includes of <troupe/entity.hpp>.

Usage: compile_errors.py COMPILER [FLAG...]"""

import re
import subprocess
import sys
from pathlib import Path

SOURCE = Path(__file__).with_name("misuse.cpp")


def compile_with(*flags: str) -> subprocess.CompletedProcess[str]:
    command = [*sys.argv[1:], "-std=c++23", "-fsyntax-only", *flags, str(SOURCE)]
    return subprocess.run(command, capture_output=True, text=True)


def main() -> None:
    valid = compile_with("-H", "-DSLIPS")
    assert valid.returncode == 0, valid.stderr[-3000:]
    assert "troupe/entity.hpp" in valid.stderr
    for text in re.findall(r"// warning: (.*)", SOURCE.read_text()):
        assert re.search(f"warning: .*{text}", valid.stderr), text
    heavy = re.findall(r"include/(?:caf|boost|spdlog)/.*", valid.stderr)
    assert not heavy, f"<troupe/entity.hpp> includes {heavy[0]}"

    output = compile_with("-DMISTAKES").stderr
    errors = re.findall(r":\d+: error: (.*)", output)
    expected = re.findall(r"// error: (.*)", SOURCE.read_text())
    assert expected
    for text in expected:
        found = sum(text in error for error in errors)
        assert found >= expected.count(text), f"{text}\n{output}"


if __name__ == "__main__":
    main()
