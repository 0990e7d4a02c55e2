"""Reports memory, failover and rates with many entities of 200 bytes.

TROUPE_BENCH_KEYS sets their number. Use an optimised build."""

import os
import sys
import tempfile
import unittest
from collections.abc import Callable
from functools import partial
from pathlib import Path
from statistics import median

from harness import BUILD
from ledger_case import LedgerCase

sys.path += [str(Path(__file__).parents[1] / "bench" / folder)
             for folder in ("durable_peers", "raft_peers")]
from databases import PostgreSQL  # noqa: E402

KEYS, PARTITIONS = int(os.environ.get("TROUPE_BENCH_KEYS", 10_000_000)), 64
CACHED_KEYS = 20_000


class Bench(LedgerCase):
    def rate(self, *command: object) -> float:
        done = self.load(*command, 0)
        self.assertEqual(done["refused"] + done["unknown"], 0)
        return float(done["changes"] / done["seconds"])

    def cached_rate(self) -> float:
        self.rate("write", CACHED_KEYS, 3, 1024)
        return self.rate("write", CACHED_KEYS, 5, 64)

    def report(self, rates: dict[str, Callable[[], float]], rounds: int = 1) -> None:
        results = [[measure() for measure in rates.values()] for _ in range(rounds)]
        for label, figures in zip(rates, zip(*results)):
            print(f"{label}: {median(figures):,.0f}/s", flush=True)

    def failovers(self, label: str) -> None:
        times = []
        for i in 1, 2, 3:
            self.await_health()
            self.ctl("rebalance", "--wait")
            self.kill(i)
            times.append(self.load("fill", 1000, 0, 1000, 0)["seconds"])
            self.start(i)
        least, most = f"{min(times):.1f}", f"{max(times):.1f}"
        span = least if least == most else f"{least} to {most}"
        print(f"From `kill -9` until all partitions answer, {label}: {span} s",
              flush=True)
        self.await_health()
        self.ctl("rebalance", "--wait")

    def test_entities(self) -> None:
        updates = partial(self.rate, "write", KEYS, 10)
        postgresql = self.start_postgresql()
        self.found(3, partitions=PARTITIONS)
        self.start_client(PARTITIONS)
        self.load("sum")
        self.failovers("empty")
        self.report({"New entities": partial(self.rate, "fill", KEYS, 0, 8192)})
        self.report({"Updates of cached keys, 64 outstanding": self.cached_rate,
                     "Updates of all keys, 1,024 outstanding": partial(updates, 1024),
                     "Updates of all keys, 64 outstanding": partial(updates, 64),
                     "The same on one PostgreSQL server": postgresql}, rounds=3)
        peak = max(self.resident_mib(i, "VmHWM") for i in self.nodes)
        print(f"Peak memory of the largest node: {peak} MiB")
        self.delay_reads(0)  # the following restarts load the library
        self.failovers("full")
        self.delay_reads(1)
        self.report({"64 outstanding, if each read takes 1 ms": partial(updates, 64)})

    def start_postgresql(self) -> Callable[[], float]:
        """Returns a measurement of one server without replicas."""
        server = PostgreSQL(BUILD)
        server.settings = server.settings | {"shared_buffers": "256MB"}
        server.prepare()
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.addCleanup(server.end)
        server.start(str(folder))
        for statement in (
                "create table account as select id, 0::bigint as changes, "
                f"repeat('x', 194) as note from generate_series(1, {KEYS}) id",
                "alter table account add primary key (id)",
                "vacuum analyze", "checkpoint"):
            server.ask(statement)
        (folder / "update").write_text(
            f"\\set id random(1, {KEYS})\nupdate account set changes = changes + 1, "
            "note = repeat('x', 194) where id = :id;\n")
        return partial(server.rate, folder / "update", 64, 10)


if __name__ == "__main__":
    unittest.main()
