"""Entities in a real process: troupe::run, HTTP, roles and troupectl.

Usage: process_test.py BUILD_DIR"""

import hashlib
import http.client
import json
import os
import re
import subprocess
import sys
import tempfile
import time
import unittest
from collections.abc import Callable
from pathlib import Path
from typing import Any

BUILD = Path(sys.argv.pop(1)).resolve()
NODE = [str(BUILD / "test/entity/entity_node"), "--config", "node.toml"]
CALLERS = {role: f'roles = ["{role}"]'
           for role in ("read", "send", "data", "operate", "admin")}
CALLERS["elsewhere"] = 'roles = ["data"]\nregions = ["other"]'


class Process(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.log = self.folder / "log"
        (self.folder / "access.toml").write_text("".join(
            f'[[caller]]\nname = "{name}"\n{rights}\n'
            f'token_sha256 = "{hashlib.sha256(name.encode()).hexdigest()}"\n'
            for name, rights in CALLERS.items()))

    def launch(self, app: str = "", *args: str) -> subprocess.Popen[bytes]:
        (self.folder / "node.toml").write_text(
            f'http.listen = "127.0.0.1:0"\nhttp.access = "access.toml"\n[app]\n{app}')
        with self.log.open("w") as log:
            node = self.enterContext(subprocess.Popen(
                [*NODE, *args], cwd=self.folder, stdout=log, stderr=log))
        self.addCleanup(node.kill)
        return node

    def start(self, app: str = "") -> subprocess.Popen[bytes]:
        node = self.launch(app)
        self.address = self.eventually(lambda: re.search(
            r"is up: .*http://([\d.:]+)/", self.log.read_text()))[1]
        self.eventually(lambda: self.ctl("entities", "probe").returncode == 0)
        return node

    def eventually(self, check: Callable[[], Any]) -> Any:
        deadline = time.monotonic() + 60
        while not (result := check()):
            self.assertLess(time.monotonic(), deadline, self.log.read_text())
            time.sleep(0.02)
        return result

    def request(self, path: str, body: Any = None, token: str = "admin",
                key: str = "") -> tuple[int, Any]:
        connection = http.client.HTTPConnection(self.address)
        self.addCleanup(connection.close)
        connection.request("GET" if body is None else "POST",
                           "/v1/regions/probe/" + path, body and json.dumps(body),
                           {"Authorization": f"Bearer {token}", "Idempotency-Key": key})
        response = connection.getresponse()
        return response.status, json.load(response)

    def send(self, entity: str, kind: str = "probe.Step", key: str = "",
             **fields: Any) -> tuple[int, Any]:
        body = {"type": kind, "message": fields, "timeout_ms": 60_000}
        status, reply = self.request(f"send?key={entity}", body, "send", key)
        return status, reply["message" if status == 200 else "error"]

    def ctl(self, *args: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            [BUILD / "runtime/ctl/troupectl", "--addr", self.address, *args],
            env=os.environ | {"TROUPE_TOKEN": "admin"}, capture_output=True, text=True)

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
            self.assertEqual(self.launch(app, *args).wait(60), status, text)
            self.assertIn(text, self.log.read_text())

    def test_a_stop_finishes_open_calls_and_old_events_stay_away(self) -> None:
        self.assertEqual(self.launch('last_words = "a"').wait(60), 0)
        before = set(re.findall(r"^started \d+", self.log.read_text(), re.M))
        node = self.start()
        self.assertEqual(self.send("a"), (200, {"steps": "101"}))
        node.terminate()
        self.assertEqual(node.wait(60), 0)
        after = set(re.findall(r"^started \d+", self.log.read_text(), re.M))
        self.assertTrue(before and after and not before & after, (before, after))

    def test_http_codes_and_idempotency_keys(self) -> None:
        node = self.start()
        self.assertEqual(self.send("a", key="k"), (200, {"steps": "1"}))
        node.kill()
        node.wait()
        self.start()
        self.assertEqual(self.send("a", key="k"), (200, {"steps": "1"}))
        for _ in range(2):  # another caller's key: the step runs, but only once
            self.ctl("send", "probe", "--key", "a", "--idempotency-key", "k",
                     "probe.Step", "{}").check_returncode()
        self.assertEqual(self.send("a", key="k", id=2), (409, "refused"))
        self.assertEqual(self.send("a", ending="REJECT"), (422, "rejected"))
        self.assertEqual(self.send("a", ending="THROW"), (409, "handler_failed"))
        self.assertEqual(self.send("a" * 1025), (413, "key_too_large"))
        self.assertEqual(self.send("p", "probe.Spread", keys=["a"]),
                         (200, {"steps": "3"}))

    def test_only_the_data_role_reads_entities(self) -> None:
        self.start()
        for name in CALLERS:
            for path in ("entities", "entity?key=a"):
                self.assertEqual(self.request(path, token=name)[0],
                                 200 if name in ("data", "admin") else 403, name)
            self.assertEqual(self.request("entity/erase?key=a", "", name)[0],
                             200 if name == "admin" else 403, name)
        for kind in ("probe.Note", "troupe.proto.InspectEntity",
                     "troupe.proto.ScanEntities", "troupe.proto.EraseEntity"):
            self.assertEqual(self.send("a", kind)[1], "unknown_type")

    def test_an_operator_skips_an_effect_and_events_show_no_data(self) -> None:
        self.start()
        self.send("secret", id=1_000_000, work=True)
        self.eventually(lambda: "key 'secret'" in self.log.read_text())
        self.ctl("send", "probe", "--key", "secret", "--tell", "probe.Note", "{}")
        events = ("--json", "events", "--local")
        self.eventually(lambda: "the effect" in self.ctl(*events).stdout)
        self.assertIn("dead_letter", self.ctl(*events).stdout)
        self.assertNotIn("secret", self.ctl(*events).stdout)
        [effect] = self.request("entity?key=secret")[1]["effects"]
        self.ctl("entity", "probe", "secret", "--skip", effect["id"]).check_returncode()
        self.assertEqual(self.request("entity?key=secret")[1]["effects"], [])

    def test_an_operator_repairs_parked_messages(self) -> None:
        node = self.start("broken = true")
        for number in (1, 2):
            self.send("a", id=number, route=["b/?\x1b"], timer_ms=3_600_000)
        entity = ("entity", "probe", "b/?\x1b")
        self.eventually(lambda: "2 parked" in self.ctl(*entity).stdout)
        self.assertIn("a broken handler", self.ctl(*entity).stdout)
        self.assertIn("troupectl entities probe --parked", self.ctl("health").stdout)
        self.assertEqual(self.ctl("entities", "probe", "--parked").stdout, "b/??\n")
        self.assertRegex(self.ctl("entity", "probe", "a").stdout,
                         r'state: probe.Record .*"steps":\["1","2"\].*\ntimer .1. at')
        self.ctl(*entity, "--retry").check_returncode()
        self.ctl(*entity, "--skip", "1").check_returncode()
        self.assertIn("no such parked message", self.ctl(*entity, "--skip", "1").stderr)
        node.kill()
        node.wait()
        self.start()
        self.eventually(lambda: '"notes":["2"]' in self.ctl(*entity).stdout)
        self.assertNotIn("parked", self.ctl("health").stdout)
        self.ctl(*entity, "--erase").check_returncode()
        self.assertEqual(self.ctl("entities", "probe").stdout, "a\n")


if __name__ == "__main__":
    unittest.main()
