"""troupe, etcd and PostgreSQL with a delay on their links, in alternating rounds.

Usage: python3 network.py BUILD_DIR [ONE_WAY_DELAY_US [ROUNDS]]"""

import contextlib
import os
import re
import subprocess
import sys
import tempfile
import time
from collections import defaultdict
from collections.abc import Iterator
from itertools import chain
from pathlib import Path
from statistics import median
from typing import Any

from entities import KEYS, SCHEMA, STATEMENTS

sys.path.append(str(Path(__file__).parents[1] / "raft_peers"))
from databases import PostgreSQL  # noqa: E402
from disk import Disk  # noqa: E402
from peers import Etcd  # noqa: E402
from process import Process, free_ports  # noqa: E402

HOST, SECONDS = "127.0.0.1", 3
OUTSTANDING = 1, 64, 1024

# The workload, its concurrency, and: rate, p50, and the round trip's p50 and p99.
Row = tuple[str, int, list[float]]


def round_trips(relay: Any) -> list[float]:
    """Since the last call."""
    return [float(x) for x in relay.ask("").split()]


def troupe(build: str, relay: Any, links: dict[int, int]) -> Iterator[Row]:
    addresses = " ".join(f"{HOST}:{by} {HOST}:{to}" for to, by in links.items())

    def run(command: str) -> Iterator[tuple[list[str], list[float]]]:
        rows, trips = [], []
        with subprocess.Popen(
                f"{build}/test/bench/{command} --rounds 1 --seconds {SECONDS}".split(),
                env={**os.environ, "BENCH_LINKS": addresses}, text=True,
                stdout=subprocess.PIPE) as bench:
            for line in bench.stdout or ():
                if line in ("warm\n", "over\n"):
                    trips.append(round_trips(relay))
                elif re.search(r"\| [\d,.]+ \|$", line):
                    rows.append(line.replace(",", "").strip("| \n").split(" | "))
        if bench.returncode:
            raise RuntimeError(f"{command} has failed")
        return zip(rows, trips[1::2], strict=True)

    for name, command in [("Durable calls", "calls --only 64"),
                          ("Checkouts", "checkouts --only undo")]:
        for (case, count, rate, _, p50), trips in run(f"bench_catalog {command}"):
            if int(count) in OUTSTANDING and not case.startswith("1000"):
                yield name, int(count), [float(rate), float(p50), *trips]
    for one in OUTSTANDING:
        for cells, trips in run(f"bench_asks memory --only thread --outstanding {one}"):
            yield "Typed asks", one, [float(cells[1]), 0, *trips]
    for cells, trips in run("bench_topics rate --only troupe"):
        yield "Deliveries to 1,000 subscribers", 100_000, [float(cells[3]), 0, *trips]


def etcd(group: Any, relay: Any) -> Iterator[Row]:
    for outstanding in OUTSTANDING:
        load = group.leader()
        load.ask(f"write {outstanding} {SECONDS}")
        round_trips(relay)
        load.line(60)
        trips = round_trips(relay)
        rate, p50, _, failed = map(float, load.line(60).split())
        if failed:
            raise RuntimeError("writes to etcd have failed")
        yield "etcd's writes", outstanding, [rate, p50, *trips]


def postgresql(server: Any, relay: Any) -> Iterator[Row]:
    """It collapses under more connections. Connecting does not count."""
    for name, work in ("updates", "calls"), ("checkouts", "checkouts"):
        for clients in 1, 64, 256:
            script = Path(server.folder, "script.sql")
            script.write_text(KEYS + STATEMENTS[work])
            with subprocess.Popen(
                    [f"{server.programs}/pgbench", *server.to, "-n", "-Mprepared",
                     "-j2", f"-T{SECONDS + 1}", f"-c{clients}", f"-f{script}",
                     "postgres"], text=True, stdout=subprocess.PIPE) as load:
                time.sleep(1)
                round_trips(relay)
                rate = re.findall(r"tps = (\d+)", load.communicate()[0])[0]
            yield f"PostgreSQL's {name}", clients, [float(rate), 0, *round_trips(relay)]


def main(build: str, delay: str = "100", rounds: str = "3") -> None:
    ports = free_ports(14)
    links = [(ports[i], ports[i + 7]) for i in range(7)]  # a port, and its relay
    group, server = Etcd(build), PostgreSQL(build)
    group.value_bytes = 96
    server.settings = server.settings | {
        "listen_addresses": HOST, "port": links[6][0], "wal_level": "replica",
        "max_wal_senders": 4, "max_connections": 300}
    results = defaultdict(list)
    with contextlib.ExitStack() as stack:
        folder = stack.enter_context(tempfile.TemporaryDirectory())
        relay = Process([f"{build}/test/bench/bench_relay", delay, HOST,
                         *(f"{by}={to}" for to, by in links)], f"{folder}/relay.log")
        for one in relay, group, server:
            stack.callback(one.end)
        group.prepare()
        server.prepare()
        server.start(folder)
        server.ask(SCHEMA)
        server.add_standby(links[6][1])
        group.start(folder, dict(links[3:6]))
        disk = Disk(folder)
        for _ in range(int(rounds)):
            results["Three syncs at once", 0].append(
                [0, median(disk.sample_three()), *round_trips(relay)])
            for name, outstanding, figures in chain(
                    troupe(build, relay, dict(links[:3])), etcd(group, relay),
                    postgresql(server, relay)):
                results[name, outstanding].append(figures)
    print("| workload | outstanding | per second | p50 | round trip | its p99 |\n"
          + "|---" * 6)
    for (name, outstanding), rows in results.items():
        cells = outstanding, *map(median, zip(*rows))
        print(f"| {name} |", *(f"{x:,.0f} |" if x else "|" for x in cells))


if __name__ == "__main__":
    main(*sys.argv[1:])
