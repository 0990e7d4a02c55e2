#!/usr/bin/env -S python3 -B
"""Follows runtime/docs/tutorial in an empty folder, against an installed troupe.

A code block after "Create `FILE`:", "Replace `FILE`:" or "Append to `FILE`:" is written
to that file.
Commands in console blocks must succeed, unless they end with "# fails", and must
print the lines quoted below them.
"""

import argparse
import os
import random
import re
import signal
import subprocess
import sys
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "readme"))
import transcript  # noqa: E402

BLOCK = re.compile(r"^(?:(?P<verb>Create|Replace|Append to) `(?P<file>[\w.]+)`:\n\n)?"
                   r"```(?P<language>\w+)\n(?P<text>.*?)^```", re.M | re.S)
BACKGROUND = re.compile(r"(?P<command>.*) &>(?P<name>\w+)\.log & (?P=name)=\$!")
# Commands that are safe to repeat until the cluster is ready for them.
REPEATABLE = re.compile(r"^grep |^troupectl (?!.*\bsend )|--idempotency-key")
# Lines with times, epochs or owners. All other lines must match exactly.
VARIABLE = re.compile(r"epoch|runs on")
BUILD_SECONDS = 1500
WAIT_SECONDS = 150


def comparable(line: str) -> str:
    return transcript.shape(line) if VARIABLE.search(line) else line.strip()


def check(command: str, quoted: list[str]) -> None:
    expected = 1 if command.endswith("# fails") else 0
    seconds = BUILD_SECONDS if command.startswith("cmake") else WAIT_SECONDS
    deadline = time.monotonic() + seconds
    while True:
        status, output = transcript.execute(command, seconds)
        print(output, end="", flush=True)
        printed = {comparable(line) for line in output.splitlines()}
        missing = [line for line in quoted if comparable(line) not in printed]
        if status == expected and not missing:
            return
        if not REPEATABLE.search(command) or time.monotonic() > deadline:
            transcript.fail(f"'{command}': status {status}, missing lines {missing}")
        time.sleep(0.5)


def run(command: str, quoted: list[str], nodes: transcript.Terminals) -> None:
    print("$ " + command, flush=True)
    program, *arguments = command.split()
    if job := BACKGROUND.fullmatch(command):
        nodes.start(job["name"], job["command"])
        os.environ[job["name"]] = str(nodes.processes[job["name"]].pid)
    elif program == "export":
        transcript.export(arguments)
    elif program == "wait":
        for variable in arguments:
            nodes.wait_for_exit(variable[1:], accepted=(0, -signal.SIGKILL))
    else:
        check(command, quoted)


def follow(page: str, nodes: transcript.Terminals) -> None:
    for block in BLOCK.finditer(page):
        if block["file"]:
            mode = "a" if block["verb"] == "Append to" else "w"
            with open(block["file"], mode) as file:
                file.write(block["text"])
        elif block["language"] == "console":
            for command, quoted in transcript.parse_console(block[0]):
                run(command, quoted, nodes)
        else:
            transcript.fail("neither a file nor commands:\n" + block[0])


def set_environment(prefix: Path, host: str) -> None:
    for name in list(os.environ):
        if name.startswith("TROUPE_"):
            del os.environ[name]
    os.environ.update(
        PATH=f"{prefix}/bin:{os.environ['PATH']}",
        CMAKE_PREFIX_PATH=str(prefix),
        CMAKE_BUILD_TYPE="",
        CMAKE_BUILD_PARALLEL_LEVEL="1",
        TROUPE_ADDR=f"{host}:8101",
        # On a busy machine, a slow node must not lose its in-memory state.
        TROUPE_LEASE="4000",
        TROUPE_SLOW_GRACE="60000")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build_dir", type=Path)
    build = parser.parse_args().build_dir.resolve()
    host = "127." + ".".join(str(random.randrange(1, 255)) for _ in range(3))
    with transcript.empty_folder() as nodes:
        prefix = Path("prefix").resolve()
        subprocess.run(["cmake", "--install", build, "--prefix", prefix],
                       check=True, stdout=subprocess.DEVNULL)
        set_environment(prefix, host)
        for page in transcript.tutorial_pages():
            follow(page.replace("127.0.0.1", host), nodes)
    print("the tutorial works as written")


if __name__ == "__main__":
    main()
