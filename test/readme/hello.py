#!/usr/bin/env -S python3 -B
"""Runs samples/hello as README.md shows it: two processes, of which the second joins.

Each must print the lines that the README quotes below its command, in that order.
"""

import argparse
import os
import shlex
import signal
import socket
import time
from pathlib import Path

import transcript

WAIT_SECONDS = 90


def free_address() -> str:
    with socket.create_server(("127.0.0.1", 0)) as probe:
        return f"127.0.0.1:{probe.getsockname()[1]}"


def wait_for_lines(name: str, expected: list[str], nodes: transcript.Terminals) -> None:
    deadline = time.monotonic() + WAIT_SECONDS
    while True:
        printed = iter(Path(name + ".log").read_text().splitlines())
        if all(line in printed for line in expected):
            return
        if nodes.processes[name].poll() is not None or time.monotonic() > deadline:
            transcript.fail(f"{name} has not printed {expected}")
        time.sleep(0.1)


def stop(name: str, nodes: transcript.Terminals) -> None:
    nodes.processes[name].send_signal(signal.SIGINT)
    nodes.wait_for_exit(name)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=Path)
    program = shlex.quote(str(parser.parse_args().program.resolve()))
    for variable in [name for name in os.environ if name.startswith("TROUPE_")]:
        del os.environ[variable]
    # On a busy machine, a failover would change the printed events.
    os.environ.update(TROUPE_LEASE="4000", TROUPE_SLOW_GRACE="60000")
    page = transcript.read("README.md").replace("127.0.0.1:7101", free_address())
    commands = transcript.parse_console(page)
    if len(commands) != 2 or not all(quoted for _, quoted in commands):
        transcript.fail("README.md must show two runs of hello, with their output")
    with transcript.empty_folder() as nodes:
        for command, quoted in commands:
            _, *arguments = shlex.split(command)
            name = arguments[arguments.index("--name") + 1]
            nodes.start(name, f"{program} {shlex.join(arguments)}")
            wait_for_lines(name, quoted, nodes)
        wait_for_lines("n2", ["bob: 2"], nodes)
        stop("n2", nodes)
        # The partition of bob has now moved twice, and must have kept its count.
        nodes.start("n3", nodes.commands["n2"].replace("--name n2", "--name n3"))
        wait_for_lines("n3", ["bob: 3"], nodes)
        stop("n3", nodes)
        stop("n1", nodes)
        print(nodes.logs(), end="")


if __name__ == "__main__":
    main()
