"""Nodes with as many HTTP and link threads as on a large machine."""

import os
import unittest
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness import quick
from ledger_case import LedgerCase

SETTINGS = "http_threads = 8\nlink_threads = 8"


class Threads(LedgerCase):
    def write(self, caller: int) -> str:
        """Returns the counter after 50 writes, through the nodes that stay up."""
        for n in range(50):
            self.eventually(lambda: self.request(
                f"/v1/regions/account/call/ledger.Write?key=c{caller}",
                {"note": "YQ=="}, via=1 + caller % 2, once=str(n))[0] == 200)
        return str(self.get(f"/v1/regions/account/send?key=c{caller}", {
            "type": "ledger.Get", "message": {}})["message"]["changes"])

    @quick
    def test_no_call_is_lost_or_repeated_through_a_crash_and_a_stop(self) -> None:
        self.found(3, SETTINGS, partitions=24)
        self.start_client(24)
        self.begin("transfer", 1000, 600, 64, 1000)
        with ThreadPoolExecutor(16) as pool:
            counters = pool.map(self.write, range(32))
            self.kill(3)
            self.start(3)
            self.await_health()
            self.nodes[3].terminate()
            self.assertEqual(self.nodes.pop(3).wait(90), 0)
            self.assertEqual(set(counters), {"50"})
        self.assertGreater(self.stop_load()["changes"], 0)
        self.eventually(lambda: self.load("sum")["cents"] == 0)
        self.assertNotIn("Sanitizer", self.log())

    @quick
    def test_each_thread_has_a_name(self) -> None:
        self.found(1, SETTINGS)
        self.eventually(lambda: self.send("k", "Write")[0] == 200)
        names = Counter(path.read_text().strip() for path in Path(
            f"/proc/{self.nodes[1].pid}/task").glob("*/comm"))
        self.assertEqual(names["troupe.http"], 8, names)
        self.assertGreaterEqual(names["troupe.read"], 8)  # and their stand-ins
        # The main thread, RocksDB's timer, and perhaps a sanitizer's thread.
        unnamed = 3 if "TSAN_OPTIONS" in os.environ else 2
        self.assertLessEqual(names["ledger_node"], unnamed, names)


if __name__ == "__main__":
    unittest.main()
