"""Live splits, measured load and the strategy `load`, on real processes."""

import json
import random
import time
import unittest

from harness import quick
from ledger_case import LedgerCase


class Elastic(LedgerCase):
    def await_sum(self, least: int, most: int) -> None:
        def is_settled() -> bool:
            found = self.load("sum")
            self.assertLessEqual(found["changes"], most)
            return bool(found["cents"] == 0 and found["changes"] >= least)
        self.eventually(is_settled)

    @quick
    def test_splits_survive_kills_and_backups(self) -> None:
        self.found(3, partitions=2)
        self.start_client(2)
        filled = self.load("fill", 5000, 0, 256, 0)["changes"]
        self.ctl("backup", "create", "before")
        self.begin("transfer", 5000, 600, 64, 300)
        self.ctl("region", "account", "--partitions", 12)
        self.ctl("backup", "create", "during")
        for count, victims in (4, [1]), (6, [2]), (8, [1, 2, 3]):
            self.eventually(lambda: self.partitions() >= count)
            time.sleep(random.random() / 2)  # to meet any step of a split
            self.kill(*victims)
            for i in victims:
                self.start(i)
        self.await_health()
        self.ctl("region", "account", "--wait")
        done = self.stop_load()
        self.assertEqual((done["refused"], self.partitions()), (0, 12))
        least = filled + done["changes"]
        self.await_sum(least, least + done["unknown"])
        self.assertIn("12 of 12 partitions", self.events())
        self.refuses("troupectl export", "region", "account", "--partitions", 6)

        for backup, most in ("before", filled), ("during", least + done["unknown"]):
            self.client.kill()
            self.restore(backup, 3, partitions=2)
            self.start_client(2)
            self.ctl("region", "account", "--wait")
            self.await_sum(filled, most)
            self.assertEqual(self.partitions(), 2 if backup == "before" else 12)

    def test_load_is_measured_and_evened_out(self) -> None:
        self.found(3, partitions=12)
        self.start_client(12)
        self.ctl("region", "account", "--strategy", "pinned", "0-11=n1")
        self.ctl("rebalance", "--wait")
        self.begin("zipf", 1000, 600, 64, 200)
        self.eventually(lambda: any(
            row["key"] == "0" for row in self.get("/v1/load?limit=1")["keys"]))
        self.assertRegex(self.ctl("top"), r"account +0 +\d+ +n1 +\d+")
        self.ctl("region", "account", "--strategy", "load")
        self.eventually(lambda: "load: n1 has" in self.events())
        self.eventually(lambda: self.imbalance() < 1.5)
        self.assertEqual(self.stop_load()["refused"], 0)

        self.begin("zipf", 1, 600, 16, 0)
        self.eventually(lambda: "a single key is too hot" in self.health())
        hottest = json.loads(self.ctl("--json", "top", "--limit", 1))["keys"][0]
        self.assertEqual(hottest["key"], "0")
        self.stop_load()
        self.await_health()


if __name__ == "__main__":
    unittest.main()
