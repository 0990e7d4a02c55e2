"""Entities in a real process: troupe::run, HTTP, roles and troupectl."""

import json
import re
import subprocess
import unittest
from typing import Any

from harness import BUILD, ClusterCase, quick

CALLERS = {role: f'roles = ["{role}"]'
           for role in ("admin", "read", "send", "data", "operate")}
CALLERS["elsewhere"] = 'roles = ["data"]\nregions = ["other"]'


class Process(ClusterCase):
    program = [str(BUILD / "test/entity/entity_node"), "--config", "node.toml"]

    def run_node(self, app: str = "", *args: str) -> subprocess.Popen[bytes]:
        """A standalone node, with a new log."""
        self.allow(**CALLERS)
        (self.folder / "node.toml").write_text(
            f'http.listen = "{self.host}:8101"\nhttp.access = "access.toml"\n'
            f"[app]\n{app}")
        (self.folder / "n1.log").write_text("")
        self.nodes[1] = self.spawn("n1", *self.program, *args)
        return self.nodes[1]

    def serve(self, app: str = "") -> subprocess.Popen[bytes]:
        node = self.run_node(app)
        self.eventually(lambda: re.search(r"is up: .*http://[\d.:]+/", self.log()))
        self.eventually(lambda: self.try_ctl("entities", "probe").returncode == 0)
        return node

    def probe(self, path: str, body: Any = None, token: str = "",
              key: str = "") -> tuple[int, Any]:
        status, text = self.request(f"/v1/regions/probe/{path}", body, 1, key, token)
        return status, json.loads(text)

    def send(self, entity: str, kind: str = "probe.Step", key: str = "",
             **fields: Any) -> tuple[int, Any]:
        body = {"type": kind, "message": fields, "timeout_ms": 60_000}
        status, reply = self.probe(f"send?key={entity}", body, "send", key)
        return status, reply["message" if status == 200 else "error"]

    def test_invalid_options_are_named(self) -> None:
        cases: list[tuple[str, list[str], int, str]] = [
                ("", ["--help"], 0, "--join"),
                ("", ["node"], 2, "unknown argument 'node'"),
                ("brokn = true", [], 2, "node.toml:4: app.brokn is not a setting"),
                ("broken = 1", [], 2, "app.broken must be true or false"),
                ("region.partitions = -1", [], 2, "must be between 0 and"),
                ("region.partitions = 2000000", [], 2, "2000000 partitions"),
                ("", ["--data", "node.toml"], 1, "node.toml")]
        for app, args, status, text in cases:
            self.assertEqual(self.run_node(app, *args).wait(60), status, text)
            self.assertIn(text, self.log())

    def test_a_stop_finishes_open_calls_and_old_events_stay_away(self) -> None:
        self.assertEqual(self.run_node('last_words = "a"').wait(60), 0)
        before = set(re.findall(r"^started \d+", self.log(), re.M))
        node = self.serve()
        self.assertEqual(self.send("a"), (200, {"steps": "101"}))
        node.terminate()
        self.assertEqual(node.wait(60), 0)
        after = set(re.findall(r"^started \d+", self.log(), re.M))
        self.assertTrue(before and after and not before & after, (before, after))

    @quick
    def test_http_codes_and_idempotency_keys(self) -> None:
        node = self.serve()
        self.assertEqual(self.send("a", key="k"), (200, {"steps": "1"}))
        node.kill()
        node.wait()
        self.serve()
        self.assertEqual(self.send("a", key="k"), (200, {"steps": "1"}))
        for _ in range(2):  # another caller's key: the step runs, but only once
            self.ctl("send", "probe", "--key", "a", "--idempotency-key", "k",
                     "probe.Step", "{}")
        self.assertEqual(self.send("a", key="k", id=2), (409, "refused"))
        self.assertEqual(self.send("a", ending="REJECT"), (422, "rejected"))
        self.assertEqual(self.send("a", ending="THROW"), (409, "handler_failed"))
        self.assertEqual(self.send("a" * 1025), (413, "key_too_large"))
        self.assertEqual(self.send("p", "probe.Spread", keys=["a"]),
                         (200, {"steps": "3"}))

    def test_only_the_data_role_reads_entities(self) -> None:
        self.serve()
        for name in CALLERS:
            for path in ("entities", "entity?key=a"):
                self.assertEqual(self.probe(path, token=name)[0],
                                 200 if name in ("data", "admin") else 403, name)
            self.assertEqual(self.probe("entity/erase?key=a", "", name)[0],
                             200 if name == "admin" else 403, name)
        for kind in ("probe.Note", "troupe.proto.InspectEntity",
                     "troupe.proto.ScanEntities", "troupe.proto.EraseEntity"):
            self.assertEqual(self.send("a", kind)[1], "unknown_type")

    def test_an_operator_skips_an_effect_and_events_show_no_data(self) -> None:
        self.serve()
        self.send("secret", id=1_000_000, work=True)
        self.eventually(lambda: "key 'secret'" in self.log())
        self.try_ctl("send", "probe", "--key", "secret", "--tell", "probe.Note", "{}")
        events = ("--json", "events", "--local")
        self.eventually(lambda: "the effect" in self.try_ctl(*events).stdout)
        self.assertIn("dead_letter", self.try_ctl(*events).stdout)
        self.assertNotIn("secret", self.try_ctl(*events).stdout)
        [effect] = self.probe("entity?key=secret")[1]["effects"]
        self.ctl("entity", "probe", "secret", "--skip", effect["id"])
        self.assertEqual(self.probe("entity?key=secret")[1]["effects"], [])

    @quick
    def test_an_operator_repairs_parked_messages(self) -> None:
        node = self.serve("broken = true")
        for number in (1, 2):
            self.send("a", id=number, route=["b/?\x1b"], timer_ms=3_600_000)
        entity = ("entity", "probe", "b/?\x1b")
        self.eventually(lambda: "2 parked" in self.try_ctl(*entity).stdout)
        self.assertIn("a broken handler", self.try_ctl(*entity).stdout)
        self.assertIn("troupectl entities probe --parked", self.health())
        self.assertEqual(self.ctl("entities", "probe", "--parked"), "b/??\n")
        self.assertRegex(self.try_ctl("entity", "probe", "a").stdout,
                         r'state: probe.Record .*"steps":\["1","2"\].*\ntimer .1. at')
        self.ctl(*entity, "--retry")
        self.ctl(*entity, "--skip", "1")
        again = self.try_ctl(*entity, "--skip", "1", stderr=subprocess.PIPE)
        self.assertIn("no such parked message", again.stderr)
        node.kill()
        node.wait()
        self.serve()
        self.eventually(lambda: '"notes":["2"]' in self.try_ctl(*entity).stdout)
        self.assertNotIn("parked", self.health())
        self.ctl(*entity, "--erase")
        self.assertEqual(self.try_ctl("entities", "probe").stdout, "a\n")


if __name__ == "__main__":
    unittest.main()
