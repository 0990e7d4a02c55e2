"""Entities whose states must be read from a slow disk."""

import base64
import json
import random
import unittest
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from harness import BUILD, quick
from ledger_case import LedgerCase


class SlowReads(LedgerCase):
    def cents(self, key: int, via: int = 1) -> int:
        status, text = self.request(f"/v1/regions/account/send?key={key}", {
            "type": "ledger.Get", "message": {}, "timeout_ms": 30000}, via)
        return status == 200 and int(json.loads(text)["message"]["cents"])

    def fill_and_stop(self) -> None:
        self.delay_reads(0)
        self.found(3, partitions=1)
        (self.folder / "in").write_text("".join(json.dumps({"key": n, "state": {
            "cents": n, "note": base64.b64encode(random.randbytes(40000)).decode(),
        }}) + "\n" for n in range(1, 100)))
        self.ctl("import", "account", "in")
        self.eventually(lambda: self.try_ctl("compact").returncode == 0)
        self.kill(1, 2, 3)

    def test_a_partition_leaves_a_disk_that_hangs(self) -> None:
        def row() -> Any:
            return self.get("/v1/regions/account")["partitions"][0]

        def moves_to_n1() -> bool:
            self.try_ctl("move", "account", 0, "--to", "n1", "--wait")
            return (row()["owner"], row()["stage"]) == ("n1", "running")

        self.fill_and_stop()
        self.delay_reads(0, of="n1/entities/")
        self.found(3, partitions=1)
        self.eventually(moves_to_n1)
        self.assertEqual(self.cents(10), 10)
        self.delay_reads(600_000)
        self.eventually(lambda: self.request(
            "/v1/regions/account/call/ledger.Write?key=77", {"note": "YQ=="},
            via=2, once="once")[0] == 200)
        self.assertNotEqual(row()["owner"], "n1")
        self.assertIn("[reads_slow]", self.health())
        self.delay_reads(0)  # the first attempt runs now, and must have no effect
        self.await_health()
        self.eventually(moves_to_n1)
        state = json.loads(self.send("77", "Get")[1])["message"]
        self.assertEqual((state["cents"], state["changes"]), ("77", "1"))

    def test_a_shutdown_leaves_a_hung_read_behind(self) -> None:
        self.fill_and_stop()
        self.found(3, partitions=1)
        self.delay_reads(600_000)
        self.assertNotEqual(self.request("/v1/regions/account/send?key=77", {
            "type": "ledger.Get", "message": {}, "timeout_ms": 2000})[0], 200)
        self.nodes[1].terminate()
        self.assertEqual(self.nodes[1].wait(240), 1)
        self.assertIn("shutdown leaves behind", self.log("n1"))

    @quick
    def test_a_hung_read_is_reported_and_holds_up_no_other_key(self) -> None:
        self.fill_and_stop()
        self.found(3, partitions=1)
        self.delay_reads(2)
        for key in range(10, 40):
            self.assertEqual(self.eventually(lambda: self.cents(key)), key)

        self.delay_reads(600_000)
        with ThreadPoolExecutor() as pool:
            uncached = pool.submit(self.cents, 77)
            try:
                self.eventually(lambda: "has not completed a read" in self.health())
                cached = [self.cents(key, via=1 + key % 2) for key in range(10, 40)]
                was_waiting = not uncached.done()
            finally:
                self.delay_reads(0)
        self.assertEqual(cached, list(range(10, 40)))
        self.assertTrue(was_waiting)
        self.assertEqual(uncached.result(), 77)
        self.await_health()


@unittest.skipUnless((BUILD / "samples/shop").exists(), "it needs the samples")
class SlowFinds(LedgerCase):
    program = [str(BUILD / "samples/shop")]

    def find(self, arguments: str) -> tuple[int, str]:
        return self.request(
            f"/v1/regions/order/find/by_customer?where.customer=c&{arguments}")

    def is_placed(self, key: int) -> bool:
        return "placedMs" in self.request(f"/v1/regions/order/send?key={key}", {
            "type": "shop.Get", "message": {}, "timeout_ms": 30000})[1]

    def test_finds_hold_up_no_call_and_end_with_their_callers(self) -> None:
        self.delay_reads(0)
        self.found(1)
        (self.folder / "in").write_text("".join(json.dumps({"key": n, "state": {
            "customer": "c", "placed_ms": n, "problem": random.randbytes(9000).hex(),
        }}) + "\n" for n in range(1, 100)))
        self.ctl("import", "order", "in")
        self.eventually(lambda: self.try_ctl("compact").returncode == 0)
        self.kill(1)
        self.found(1)
        for arguments in "limit=1", "limit=1&descending=true":  # caches the index
            self.eventually(lambda: self.find(arguments)[0] == 200)
        self.delay_reads(20)
        cached = range(10, 30)
        self.assertTrue(all(map(self.is_placed, cached)))

        misses = self.metric("troupe_entity_cache_misses_total")
        self.delay_reads(600_000)
        try:
            with ThreadPoolExecutor(50) as pool:
                statuses = pool.map(self.find, ["limit=99&timeout_ms=500"] * 50)
            self.assertEqual({status for status, _ in statuses}, {504})
            self.assertTrue(all(map(self.is_placed, cached)))
        finally:
            self.delay_reads(0)
        self.eventually(lambda: self.find("limit=1")[0] == 200)
        misses = self.metric("troupe_entity_cache_misses_total") - misses
        self.assertLess(misses, 25 * 79)  # eight had begun


if __name__ == "__main__":
    unittest.main()
