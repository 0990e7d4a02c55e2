"""An operator surveys, pauses, resumes and drops the pending work of entities."""

import json
import unittest
from typing import Any

from harness import BUILD, ClusterCase, quick

HOPELESS = 1_000_000  # the id of an effect that always fails
HOUR_MS = 3_600_000
PATH = "/v1/regions/probe/pending"


class Pending(ClusterCase):
    program = [str(BUILD / "test/entity/entity_node")]

    def serve(self, count: int = 1, partitions: int = 4) -> None:
        self.allow(**{x: f'roles = ["{x}"]' for x in ("admin", "read", "operate")})
        self.found(count, 'http.access = "access.toml"',
                   **{"region.partitions": partitions})

    def step(self, key: str, **fields: Any) -> int:
        return self.request(f"/v1/regions/probe/send?key={key}",
                            {"type": "probe.Step", "message": fields})[0]

    def state(self, key: str) -> Any:
        return self.get(f"/v1/regions/probe/entity?key={key}")["state"]["message"]

    def pending(self, options: str = "") -> str:
        return self.ctl("pending", "probe", *options.split())

    def counts(self, options: str = "") -> dict[str, int]:
        report = json.loads(self.ctl("--json", "pending", "probe", *options.split()))
        return {x["kind"]: x["count"] for x in report["groups"]}

    @quick
    def test_pause_drop_and_resume(self) -> None:
        self.serve()
        self.assertEqual(self.pending(), "0 pending\n")
        self.assertEqual(self.pending("--kind messages --pause"), "paused: messages\n")
        for number, key in enumerate("bbbcc"):
            self.step("a", id=number, route=[key])
        self.eventually(lambda: self.counts() == {"messages": 5})
        self.assertRegex(self.pending(), r"messages +b +3 .*\nmessages +c +2 ")
        self.assertIn("3 waiting", self.ctl("entity", "probe", "b"))
        self.eventually(lambda: "has paused work" in self.ctl("health"))
        for name, value in ("inbox_messages", 5), ("paused_partitions", 4):
            self.eventually(lambda: self.metric(f"troupe_entity_{name}") == value)
        self.assertGreater(self.metric("troupe_entity_pending_bytes"), 0)

        self.kill(1)
        self.start(1)
        self.await_health()
        drop = "--kind messages --key b --drop"
        self.refuses("3 would be dropped", "pending", "probe", *drop.split())
        self.assertEqual(self.counts("--type probe.Note"), {"messages": 5})
        self.assertEqual(self.counts("--type probe.Ring"), {})
        self.assertRegex(self.pending(f"{drop} --yes"), r"(?s)^3 dropped.*probe.Note")
        self.assertRegex(self.log(), f"admin.* asks for POST {PATH}/drop\n")
        self.assertIn("remain:\npaused: messages", self.pending("--key c --resume"))
        self.assertEqual(self.pending("--resume"), "nothing is paused\n")
        self.eventually(lambda: self.state("c").get("notes") == ["3", "4"])
        self.assertFalse(self.state("b").get("notes"))

    def test_the_other_kinds(self) -> None:
        self.serve()
        self.pending("--key a --pause")
        self.step("a", id=HOPELESS, work=True, route=["b"], timer_ms=HOUR_MS)
        self.step("a", id=1, timer_ms=1)
        counts = {"unsent": 1, "effects": 1, "timers": 2}
        self.assertEqual(self.counts("--count"), counts)
        self.eventually(lambda: self.counts() == {**counts, "timers": 1})
        self.eventually(lambda: self.metric("troupe_entity_waiting_timer_keys") == 1)
        self.assertIn("1 unsent, 1 unfinished", self.ctl("entity", "probe", "a"))
        for kind, count in counts.items():
            self.assertEqual(self.counts(f"--kind {kind} --drop --yes"), {kind: count})
        self.pending("--resume")
        self.eventually(lambda: self.counts() == self.counts("--count") == {})
        self.step("a", id=HOPELESS, work=True, route=["b"])
        self.eventually(lambda: self.state("b").get("notes") == [str(HOPELESS)])
        self.eventually(lambda: self.metric("troupe_entity_oldest_effect_seconds") > 0)

    def test_a_careless_drop_deletes_nothing(self) -> None:
        self.serve()
        drop = "pending", "probe", "--drop", "--yes"
        self.refuses("--kind", *drop)
        self.refuses("--kind", *drop, "--kind", "")
        self.refuses("is empty", *drop, "--kind", "timers", "--type", "")
        self.step("a", timer_ms=HOUR_MS)
        self.assertIn("0 dropped", self.ctl(*drop, "--kind", "timers", "--key", ""))

    def test_pages_are_summed_up(self) -> None:
        self.serve(partitions=1200)
        self.assertEqual(self.pending("--kind messages --pause"), "paused: messages\n")
        for n in range(40):
            self.step("a", route=[f"k{n}"], note_bytes=100 * n)
        self.eventually(lambda: self.counts() == {"messages": 40})
        self.assertTrue(self.get(PATH)["next"])
        largest = json.loads(self.ctl("--json", "pending", "probe"))["largest"]
        self.assertEqual([x["key"] for x in largest], [f"k{39 - n}" for n in range(10)])
        self.assertIn("40 dropped", self.pending("--kind messages --drop --yes"))

    def test_a_walk_that_fails_halfway_says_so(self) -> None:
        self.serve()
        self.ctl("suspend", "probe", 2)
        for flag in "", "--json":
            self.refuses("applied only in part", *flag.split(), "--timeout", 2,
                         "pending", "probe", "--pause")
        self.eventually(lambda: self.metric("troupe_entity_paused_partitions") == 3)
        self.refuses("[2] did not answer", "--timeout", 2, "pending", "probe")
        self.ctl("resume", "probe", 2)
        self.await_health()
        self.assertIn("not confirmed by all", self.pending())
        self.refuses("Nose", "pending", "probe", "--type", "Nose", "--pause")
        self.assertNotIn("in part", self.try_ctl("pending", "none", "--pause").stdout)

    def test_only_the_data_role_sees_the_key_of_a_full_backlog(self) -> None:
        self.serve(2)
        self.pending("--key secret --pause")
        self.eventually(
            lambda: self.step("a", route=["secret"], note_bytes=900_000)
            and "largest backlog: key 'secret'" in self.health())
        for i in self.nodes:
            self.assertIn("key 'secret'", self.request("/v1/health", via=i)[1])
            health = self.request("/v1/health", via=i, token="read")[1]
            self.assertIn("backlog_full", health)
            self.assertNotIn("secret", health + self.request("/metrics", via=i)[1])
        text = self.request(f"{PATH}/pause?kind=timers", "", token="operate")[1]
        self.assertCountEqual(json.loads(text)["pauses"],
                              [{"key_hidden": True}, {"kind": "timers"}])
        self.assertNotIn("secret", text)
        self.pending("--resume")
        self.await_health()


if __name__ == "__main__":
    unittest.main()
