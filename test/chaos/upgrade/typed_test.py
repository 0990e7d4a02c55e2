"""Replaces the bank of an earlier release by the current one, and back, while accounts
send money to each other. Each then both asks and serves the other.

Usage: test/python test/chaos/upgrade/typed_test.py BUILD_DIR OLD_BUILD_DIR"""

import itertools
import random
import sys
import threading
import unittest
from pathlib import Path
from typing import Any

from harness import BUILD as NEW, ClusterCase

OLD = Path(sys.argv.pop(1)).resolve()
ACCOUNTS = [f"a{n}" for n in range(24)]
OPENING = 1_000_000


class Bank(ClusterCase):
    founders = 3
    flags: list[str] = []

    def start_build(self, i: int, build: Path) -> None:
        self.program = [str(build / "samples/bank")]
        self.start(i)

    def send(self, key: str, kind: str, **fields: Any) -> None:
        """Repeats the message until it is acknowledged."""
        path = f"/v1/regions/bank/call/bank.{kind}?key={key}"
        self.eventually(
            lambda: self.request(path, fields, random.randint(1, 3))[0] == 200)

    def transfer_until(self, stop: threading.Event) -> None:
        for number in itertools.count():
            source, target = random.sample(ACCOUNTS, 2)
            self.send(source, "Transfer", id=str(number), to=target, cents=7)
            self.expected[source] -= 7
            self.expected[target] += 7
            self.transfers = number
            if stop.is_set():
                return

    def has_expected_balances(self) -> bool:
        return self.expected == {
            key: int(self.get(f"/v1/regions/bank/call/bank.Get?key={key}", "")["cents"])
            for key in ACCOUNTS}

    def test_upgrade_and_rollback(self) -> None:
        for i in 1, 2, 3:
            self.start_build(i, OLD)
        self.await_health()
        self.expected, self.transfers = dict.fromkeys(ACCOUNTS, OPENING), 0
        for key in ACCOUNTS:
            self.send(key, "Deposit", id="opening", cents=OPENING)
        watcher = self.spawn_ctl("watch", "watch", "--kind", "node_up")
        stop = threading.Event()
        client = threading.Thread(target=self.transfer_until, args=(stop,))
        client.start()
        self.addCleanup(client.join)
        self.addCleanup(stop.set)
        for i, build in (1, NEW), (2, NEW), (1, OLD), (3, NEW), (1, NEW):
            self.ctl("restart", f"n{i}")
            self.nodes[i].wait(60)
            self.start_build(i, build)
            self.await_health()
            goal = self.transfers + 100
            self.eventually(lambda: self.transfers >= goal)
        stop.set()
        client.join()
        self.eventually(self.has_expected_balances)
        self.eventually(lambda: self.log("watch").count("node_up") >= 5)
        self.assertIsNone(watcher.poll(), self.log("watch"))
        self.assertNotIn("gap", self.log("watch"))


if __name__ == "__main__":
    unittest.main()
