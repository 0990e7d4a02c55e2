"""Reports the pauses of splits, and the effect of the strategy `load`.

TROUPE_BENCH_KEYS sets the number of entities. Use an optimised build."""

import os
import time
import unittest
from statistics import median
from typing import Any
from unittest import mock

from ledger_case import LedgerCase

KEYS = int(os.environ.get("TROUPE_BENCH_KEYS", 1_000_000))


def describe(done: Any) -> str:
    return (f"{done['changes'] / done['seconds']:,.0f} calls/s, "
            f"p99 {done['p99_ms']:.0f} ms, longest {done['longest_ms']:.0f} ms, "
            f"{done['refused'] + done['unknown']} failed")


class Bench(LedgerCase):
    def test_split(self) -> None:
        self.found(3, partitions=8)
        self.start_client(8)
        self.load("fill", KEYS, 0, 8192, 0)
        full = self.load("write", KEYS, 10, 1024, 0)
        half = int(full["changes"] / full["seconds"] / 2)
        print("At half load:", describe(self.load("write", KEYS, 10, 4096, half)))
        self.begin("write", KEYS, 3600, 4096, half)
        began = time.monotonic()
        self.ctl("region", "account", "--partitions", 64, "--wait")
        print(f"8 to 64 partitions in {time.monotonic() - began:.0f} s:",
              describe(self.stop_load()), flush=True)

    def moves(self) -> int:
        rows = self.get("/v1/regions/account")["partitions"]
        return sum(row["epoch"] for row in rows)

    def report(self, label: str, rate: int) -> None:
        """One pause decides the p99 of a whole window, so there are several."""
        before = self.moves()
        p99s = [self.load("zipf", 10_000, 3, 4096, rate)["p99_ms"] for _ in range(7)]
        moves, imbalance = self.moves() - before, self.imbalance()
        full = self.load("zipf", 10_000, 15, 256, 0)
        print(f"| {label} | {imbalance:.2f} | {median(p99s):.0f} | {max(p99s):.0f} |",
              f"{moves} | {full['changes'] / full['seconds']:,.0f} |", flush=True)

    def serve(self, seconds: int, rate: int) -> None:
        print(f"  for {seconds} s:",
              describe(self.load("zipf", 10_000, seconds, 4096, rate)))

    def found_small_nodes(self, count: int) -> None:
        """Each has one worker, and so serves under 500 waiting calls a second."""
        self.enterContext(mock.patch.dict(os.environ, LEDGER_ONE_WORKER="1"))
        self.found(count, partitions=64)
        self.start_client(64)

    def test_skew(self) -> None:
        self.found_small_nodes(5)
        self.report("`balanced`", 1100)
        self.ctl("region", "account", "--strategy", "load")
        self.serve(45, 1100)
        self.report("`load`", 1100)

    def test_growth(self) -> None:
        for strategy in "balanced", "load":
            self.found_small_nodes(3)
            self.ctl("region", "account", "--strategy", strategy)
            self.serve(20, 800)
            self.report(f"{strategy}, three nodes", 800)
            for i in 4, 5, 6:
                self.start(i)
            self.serve(45, 800)
            self.report(f"{strategy}, six nodes", 800)
            self.client.kill()
            self.destroy()


if __name__ == "__main__":
    unittest.main()
