"""How long etcd's writes pause when its leader crashes or hands over.

Usage: python3 etcd_gaps.py BUILD_DIR [ROUNDS]"""

import json
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from itertools import pairwise
from statistics import median
from typing import Any

from peers import Etcd
from process import Process, wait_for

INTERVAL_S = 0.003


def post(port: int, path: str, timeout: float = 5, **fields: str) -> Any:
    try:
        with urllib.request.urlopen(f"http://{Etcd.host}:{port}/v3/{path}",
                                    json.dumps(fields).encode(), timeout) as answer:
            return json.load(answer)
    except OSError:
        return None


def longest_gap_ms(port: int, disturb: Callable[[], object]) -> float:
    """Between two acknowledgements. etcd drops writes, so none awaits another."""
    times: list[float] = []

    def write() -> None:
        if post(port, "kv/put", 0.1, key="a2V5", value="dmFsdWU="):
            times.append(time.monotonic())

    with ThreadPoolExecutor(64) as pool:
        def write_until(is_done: Callable[[], bool]) -> None:
            deadline = time.monotonic() + 30
            while not is_done():
                if time.monotonic() > deadline:
                    raise TimeoutError("etcd accepts no writes")
                pool.submit(write)
                time.sleep(INTERVAL_S)

        write_until(lambda: bool(times))
        disturbed = pool.submit(disturb)
        write_until(disturbed.done)
        disturbed.result()
        enough = len(times) + 20
        write_until(lambda: len(times) >= enough)
    return 1000 * max(b - a for a, b in pairwise(sorted(times)[:enough]))


def members(ports: list[int]) -> list[tuple[int, str]] | None:
    """Their ports and IDs, the leader first."""
    states = [post(port, "maintenance/status") for port in ports]
    if not all(states) or len({state.get("leader") for state in states}) > 1:
        return None
    ids: list[str] = [state["header"]["member_id"] for state in states]
    leader: str = states[0].get("leader", "")
    return sorted(zip(ports, ids), key=lambda x: x[1] != leader) if leader else None


def main(build: str, rounds: str = "10") -> None:
    group = Etcd(build)
    group.prepare()
    crashes, handovers = [], []
    with tempfile.TemporaryDirectory() as folder:
        try:
            group.start(folder)
            ports = group.ports[::2]
            for _ in range(int(rounds)):
                old, new, other = wait_for(lambda: members(ports), 30, "a leader")
                handovers.append(longest_gap_ms(other[0], lambda: post(
                    old[0], "maintenance/transfer-leadership", targetID=new[1])))
                if wait_for(lambda: members(ports), 30, "a leader")[0] != new:
                    raise RuntimeError("the handover has failed")
                victim = ports.index(new[0])
                crashes.append(longest_gap_ms(other[0], group.nodes[victim].kill))
                group.nodes[victim] = Process(*group.commands[victim])
        finally:
            group.end()
    for name, gaps in ("Crash", crashes), ("Handover", handovers):
        print(f"| {name} of etcd's leader | {median(gaps):.0f} | {max(gaps):.0f} |")


if __name__ == "__main__":
    main(*sys.argv[1:])
