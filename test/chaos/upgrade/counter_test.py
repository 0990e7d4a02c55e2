"""Replaces the nodes of an earlier build while clients count, and checks that nothing
is lost. `Rolling` needs version 0.3, and `Stopped` an earlier release.

Usage: test/python test/chaos/upgrade/counter_test.py BUILD_DIR OLD_BUILD_DIR CLASS"""

import itertools
import json
import subprocess
import sys
import threading
import unittest
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from harness import BUILD as NEW, ClusterCase

OLD = Path(sys.argv.pop(1)).resolve()
NODES = (1, 2, 3)
REGION = "/v1/regions/counter"


class Upgrade(ClusterCase):
    founders = 3
    flags = ["--partitions", "24"]
    has_tls = False

    def setUp(self) -> None:
        super().setUp()
        self.allow(alice='roles = ["admin"]')
        self.builds: dict[int, Path] = {}
        self.weights = itertools.count(101)
        self.sent: Counter[str] = Counter()
        self.acknowledged: Counter[str] = Counter()

    def start_build(self, i: int, build: Path) -> None:
        """Only the new build knows who asks, and has certificates."""
        self.builds[i] = build
        self.program = [str(build / "samples/counter"), "node"]
        flags = "--set http.access=access.toml"
        if self.has_tls:
            flags += f" --config certs/n{i}.toml --set tls.mode=allow"
        self.start(i, *(flags.split() if build == NEW else []))

    def serves(self) -> bool:
        stages = [self.request(REGION, via=i)[1].count('"running"') for i in NODES]
        return stages == [24] * 3 and [
            node["status"] for node in self.get("/v1/nodes")["nodes"]] == ["up"] * 3

    def start_all(self, build: Path | None = None) -> None:
        for i in NODES:
            self.start_build(i, build or self.builds[i])
        self.eventually(self.serves)

    def post(self, path: str, body: Any = "", via: int = 0, expected: int = 200) -> Any:
        status, text = self.request(path, body, via)
        self.assertEqual(status, expected, text)
        return json.loads(text)

    def replace(self, i: int, build: Path) -> None:
        self.post(f"/v1/nodes/n{i}/restart", via=i % 3 + 1, expected=202)
        self.nodes[i].wait(60)
        self.start_build(i, build)

    def common_events(self) -> list[Any]:
        """Empty until all nodes have the same last event."""
        each = [{x["seq"]: [x.get(k) for k in "event cause detail region node".split()]
                 for x in map(json.loads, self.request(
                     "/v1/events?follow=false", via=i)[1].splitlines())
                 if x["event"] != "gap"} for i in NODES]
        common = set(each[0]).intersection(*each)
        for seq in common:
            self.assertEqual([x[seq] for x in each], [each[0][seq]] * 3)
        return [each[0][seq] for seq in common] if len(set(map(max, each))) == 1 else []

    def causes_of_commands(self) -> set[str]:
        for i in NODES:
            self.post(REGION, {"weights": {"0": next(self.weights)}}, i)
        return {cause for kind, cause, *_ in self.eventually(self.common_events)
                if kind in ("region_configured", "node_intent")}

    def count(self, client: int, stop: threading.Event) -> None:
        for n in itertools.count():
            key = f"c{client}k{n % 8}"
            self.sent[key] += 1
            status, _ = self.request(f"{REGION}/send?key={key}", {
                "type": "counter.Add", "message": {"by": 1}}, 1 + (client + n) % 3)
            self.acknowledged[key] += status == 200
            if stop.wait(0 if status else 0.02):
                return

    @contextmanager
    def counting(self) -> Iterator[None]:
        stop = threading.Event()
        clients = [threading.Thread(target=self.count, args=(c, stop))
                   for c in range(6)]
        for client in clients:
            client.start()
        try:
            yield
        finally:
            stop.set()
            for client in clients:
                client.join()

    def await_progress(self) -> None:
        goal = self.acknowledged.total() + 200
        self.eventually(lambda: self.acknowledged.total() >= goal)

    def check_counts(self) -> None:
        for key, least in self.acknowledged.items():
            reply = self.post(f"{REGION}/send?key={key}",
                              {"type": "counter.Get", "message": {}})
            self.assertIn(int(reply["message"].get("total", 0)),
                          range(least, self.sent[key] + 1), key)

    def roll(self, *steps: tuple[int, Path]) -> None:
        with self.counting():
            for i, build in steps:
                self.await_progress()
                self.replace(i, build)
                self.eventually(self.serves)
                self.causes_of_commands()
            self.await_progress()
        self.check_counts()

    def crash_all_if_durable(self) -> None:
        if "--durable" in self.flags:
            self.kill(*NODES)
            self.start_all()
            self.check_counts()

    def stop_all(self) -> None:
        for node in self.nodes.values():
            node.terminate()
        for node in self.nodes.values():
            node.wait(90)

    def await_refusal(self, i: int) -> None:
        self.eventually(lambda: "start the new one" in self.log(f"n{i}"))


class Rolling(Upgrade):
    def upgrade(self) -> None:
        self.start_all(OLD)
        self.roll((1, NEW), (2, NEW))
        self.crash_all_if_durable()
        self.roll((1, OLD), (3, NEW), (1, NEW))

        self.post("/v1/upgrade", via=2)
        level = self.get("/v1/status")["map_level_newest"]
        self.eventually(lambda: all(
            f'"map_level":{level},' in self.request("/v1/status", via=i)[1]
            for i in NODES))
        self.assertIn("asked for by alice", self.causes_of_commands())
        self.check_counts()
        self.replace(3, OLD)
        self.await_refusal(3)
        self.kill(3)
        self.start_build(3, NEW)
        self.eventually(self.serves)
        self.check_counts()

        self.stop_all()
        self.start_all()
        self.check_counts()
        self.crash_all_if_durable()
        self.join_a_new_cluster()

    def join_a_new_cluster(self) -> None:
        self.destroy()
        self.has_tls = False
        self.start_all(NEW)
        self.start_build(4, OLD)
        self.await_refusal(4)

    def test_in_memory(self) -> None:
        self.upgrade()

    def test_durable_with_tls(self) -> None:
        self.flags = [*self.flags, "--durable"]
        self.has_tls = True
        self.ctl("certs", "make", "certs",
                 *(f"--node=n{i}={self.host}" for i in NODES), via=[1])
        self.upgrade()


class Stopped(Upgrade):
    advice = "stop all nodes, then start them with the new"

    def start_old(self) -> None:
        usage = subprocess.run([OLD / "samples/counter", "node", "--help"], text=True,
                               stdout=subprocess.PIPE, stderr=subprocess.STDOUT).stdout
        if "--durable" in usage:
            self.flags = [*self.flags, "--durable"]
        self.start_all(OLD)

    def convert(self) -> None:
        self.start_all(NEW)
        self.check_counts()
        with self.counting():
            self.await_progress()
        self.crash_all_if_durable()
        self.await_health()

    def test_after_a_stop(self) -> None:
        self.start_old()
        with self.counting():
            self.await_progress()
        for i in NODES:
            self.post(f"/v1/nodes/n{i}/restart", via=i, expected=202)
        for node in self.nodes.values():
            node.wait(90)
        self.convert()

    def test_after_a_crash_under_load(self) -> None:
        self.start_old()
        with self.counting():
            self.await_progress()
            for node in self.nodes.values():
                node.kill()
        self.kill(*NODES)
        if "--durable" not in self.flags:  # the first release kept no events
            self.acknowledged.clear()
        self.convert()

    def test_new_nodes_do_not_harm_old_ones(self) -> None:
        self.start_old()
        with self.counting():
            self.await_progress()
        self.replace(1, NEW)
        self.eventually(lambda: self.advice in self.log("n1"))
        self.kill(1)
        self.start_build(1, OLD)
        self.eventually(self.serves)
        self.check_counts()
        self.start_build(4, NEW)
        self.eventually(lambda: self.advice in self.log("n4"))
        self.kill(4)
        self.check_counts()


if __name__ == "__main__":
    unittest.main()
