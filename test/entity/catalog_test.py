"""Indexes, mirrors, migrations and transactions, from outside real processes."""

import json
import os
import subprocess
import unittest
from typing import Any

from harness import BUILD, ClusterCase, quick

import troupe

REGION = "/v1/regions/article"


class Catalog(ClusterCase):
    program = [str(BUILD / "test/entity/entity_node")]

    def fill(self, **app: Any) -> None:
        self.found(1, articles=4, **app)
        self.client = self.enterContext(troupe.Client(f"{self.host}:8101"))
        for i in range(12):
            self.put(str(i), owner="é&=" if i % 2 else "", rank=i, tags=["", "a", "b"])

    def put(self, key: str, **fields: Any) -> None:
        self.client.call("article", key, "probe.Article", fields)

    def keys(self, *words: Any) -> list[str]:
        return [line.split(" ")[0] for line in self.ctl(*words).splitlines()]

    def view(self, name: str) -> Any:
        views = self.get(REGION + "/views")["views"]
        return next((one for one in views if one["name"] == name), None)

    @quick
    def test_indexes_and_maps_are_read_in_pages(self) -> None:
        self.fill()
        self.kill(1)
        self.start(1)
        query: Any = dict(below=9, descending=True, limit=3)
        page = self.client.find("article", "by_owner", "é&=", **query)
        self.assertEqual([state["rank"] for _, state in page.entries], [7, 5, 3])
        page = self.client.find("article", "by_owner", "é&=", cursor=page.next, **query)
        self.assertEqual((len(page.entries), page.next), (1, ""))
        self.assertEqual(subprocess.check_output(
            [BUILD / "test/clients/client_caller", "find", ""],
            env={**os.environ, "TROUPE_ADDR": f"{self.host}:8101"}), b"0\n2\n")
        find = "find", "article", "by_owner"
        self.assertEqual(self.keys(*find, "owner=", "--at-least", 7), ["8", "10"])
        self.assertEqual(self.keys(*find, "--prefix", "é", "--limit", 2), ["1", "3"])
        self.refuses("not a leading field", *find, "rank=1")
        self.refuses("no value of the sint64 field", *find, "owner=", "rank=x")
        self.assertIn(REGION + "/find/by_owner", self.get("/v1/openapi.json")["paths"])
        self.assertEqual(self.keys("entries", "article", "1", "tags"), ["", "a", "b"])
        path = REGION + "/entity/map?key=1&map=tags&descending=true&limit=2&cursor="
        self.assertEqual(self.get(path + self.get(path)["next"]),
                         {"entries": [{"key": "", "value": {}}], "next": None})

    @quick
    def test_a_migration_pauses_stalls_and_finishes(self) -> None:
        self.fill(sender=True)
        self.put("5", owner="poison")
        migrate = "migrate", "article", "first", "probe.Migrate"
        self.assertIn("paused", self.ctl(*migrate, "--rate", 0))
        self.ctl(*migrate, "--rate", 1000)
        self.eventually(lambda: "key '5': cannot convert" in self.health())
        self.assertIn("'absent', which no node hosts", self.health())
        self.put("5")
        self.assertIn("complete", self.ctl(*migrate, "--rate", 1000, "--wait"))
        self.assertEqual({x["migrations"] for _, x in self.client.scan("article")}, {1})
        self.refuses("has no handler", "migrate", "article", "other", "probe.Step")
        self.ctl("views", "article", "--drop", "first", "--wait")
        self.assertIsNone(self.view("first"))

    def test_a_mirror_is_reported_rebuilt_and_dropped(self) -> None:
        (self.folder / "outage").touch()
        self.fill(mirror=True)
        self.eventually(lambda: "the destination is down" in self.health())
        self.assertEqual(self.metric("troupe_mirror_unsent_keys"), 12)
        self.assertGreater(self.metric("troupe_mirror_lag_seconds"), 30)
        (self.folder / "outage").unlink()
        self.refuses("still declares", "views", "article", "--drop", "copy")
        self.refuses("no view named", "views", "article", "--rebuild", "cpy")
        self.ctl("views", "article", "--rebuild", "copy", "--wait")
        self.assertEqual(self.view("copy")["visited"], 12)
        self.await_health()
        self.ctl("backup", "create", "saved")
        self.destroy()
        self.found(1, articles=4)
        self.assertIn("mirror copy", self.ctl("backup", "restore", "saved"))
        self.assertEqual(len(self.keys("find", "article", "by_owner")), 12)
        self.eventually(lambda: "does not declare" in self.health())
        self.ctl("views", "article", "--drop", "copy", "--wait")
        self.assertIsNone(self.view("copy"))

    def test_a_read_only_procedure_of_a_client_records_nothing(self) -> None:
        self.fill()
        for rank in 7, 8:
            self.put("0", rank=rank)
            self.assertEqual(self.client.call(
                "article", "k", "probe.Total", {"keys": 1}, idempotency_key="same"),
                {"amount": rank})

    def test_an_operator_finds_a_hold_and_cannot_overrule_its_outcome(self) -> None:
        self.fill()
        owner = self.get(REGION + "/ping?key=1", {})["partition"]
        last = self.stall_behind("1")
        transfer = self.client.submit(
            "article", "1", "probe.Shift", {"to": last, "amount": 1}, timeout=120)
        self.eventually(lambda: "[entities_held]" in self.health())
        self.assertEqual(self.metric("troupe_entity_overdue_holds"), 1)
        hold = self.get(REGION + "/entity?key=1")["hold"]["transaction"]
        self.assertIn(hold, self.ctl("entity", "article", "1"))
        self.assertRegex(self.ctl("entity", "article", "1", "--abort", hold),
                         "is stored, but waits because partition article/. takes no")
        self.assertIn("has decided to abort", self.ctl("entity", "article", "1"))
        self.refuses("opposite", "entity", "article", "1", "--commit", hold)
        (self.folder / "stall").unlink()
        self.assertEqual(transfer.result()["rank"], 0)
        self.assertEqual(self.client.call("article", last, "probe.Look")["rank"], 1)
        self.assertEqual(self.keys("entities", "article", "--held"), [])
        self.ctl("suspend", "article", owner)
        self.assertRegex(
            self.try_ctl("entities", "article").stdout,
            f"(?ms)^{last}$.*did not answer: {owner} .*suspended")

    def stall_behind(self, key: str) -> str:
        """Returns a key of another partition, whose handlers now hang."""
        partitions = {x: self.get(f"{REGION}/ping?key={x}", {})["partition"]
                      for x in "123456789"}
        last = next(x for x in partitions if partitions[x] != partitions[key])
        self.put(last, owner="stalls")
        (self.folder / "stall").touch()
        return last

    @quick
    def test_waits_behind_a_hold_name_its_entity(self) -> None:
        self.fill()
        shift = {"to": self.stall_behind("1"), "amount": 1}
        calls = [self.client.submit("article", "1", "probe.Shift", shift)]
        self.eventually(lambda: "hold" in self.get(REGION + "/entity?key=1"))
        calls.append(self.client.submit("article", "1", "probe.Look"))
        waited = "troupe_entity_hold_wait_seconds_total"
        self.eventually(lambda: self.metric(waited) > 0)
        (self.folder / "stall").unlink()
        self.assertEqual([one.result()["rank"] for one in calls], [0, 0])
        self.assertRegex(self.ctl("pending", "article"),
                         r"behind holds.*\nKEY +WAITED\n +1 ")

    def test_an_operator_finds_an_overdue_step_with_an_undo(self) -> None:
        self.fill()
        last = self.stall_behind("1")
        order = self.client.submit("article", "1", "probe.Basket",
                                   {"keys": ["1", last], "amount": 5}, timeout=120)
        self.eventually(lambda: "[receipts_overdue]" in self.health())
        self.assertEqual(self.metric("troupe_entity_overdue_receipts"), 1)
        self.assertIn("with an undo has waited", self.ctl("entity", "article", "1"))
        self.assertEqual(self.client.call("article", "1", "probe.Look")["rank"], 1)
        (self.folder / "stall").unlink()
        with self.assertRaisesRegex(troupe.CallError, "too little"):
            order.result()

    @quick
    def test_compaction_reaches_the_replies_that_quote_an_entity(self) -> None:
        self.fill()
        self.put("zoe", owner="SECRET")
        self.put("shop", rank=1)
        shift: Any = "article", "zoe", "probe.Shift", {"to": "shop"}
        self.client.call(*shift, idempotency_key="once")
        self.ctl("entity", "article", "zoe", "--erase")
        self.assertIn("erased data is gone", self.ctl("compact"))
        self.eventually(lambda: not any(
            b"SECRET" in one.read_bytes()
            for one in self.folder.rglob("*") if one.is_file()))
        with self.assertRaisesRegex(troupe.CallError, "erased with its entity"):
            self.client.call(*shift, idempotency_key="once")

    def test_a_find_needs_the_role_data(self) -> None:
        self.allow(root='roles = ["admin"]', app='roles = ["send"]')
        self.found(1, 'http.access = "access.toml"', articles=1)
        with troupe.Client(f"{self.host}:8101", token="app") as client:
            with self.assertRaisesRegex(troupe.CallError, "forbidden"):
                client.find("article", "by_owner")
        self.assertEqual(json.loads(self.request(REGION + "/find/by_owner")[1]),
                         {"entries": [], "next": None})


if __name__ == "__main__":
    unittest.main()
