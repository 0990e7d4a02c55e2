"""Upgrades a cluster whose entities have parked messages, outboxes and effects.

Usage: test/python test/chaos/upgrade/entities_test.py BUILD_DIR OLD_BUILD_DIR"""

import itertools
import operator
import sys
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from harness import BUILD as NEW, ClusterCase

OLD = Path(sys.argv.pop(1)).resolve()
REGION = "/v1/regions/probe"
KEYS = [f"k{n}" for n in range(12)]
HOPELESS = 1_000_000  # the id of an effect that always fails


class Upgrade(ClusterCase):
    rounds = 0

    def use(self, build: Path, broken: bool = True) -> None:
        self.program = [str(build / "test/entity/entity_node")]
        self.configure(broken=broken)

    def step(self, key: str, once: str, **fields: Any) -> None:
        body = {"type": "probe.Step", "message": fields}
        self.eventually(lambda: self.request(
            f"{REGION}/send?key={key}", body, 1 + self.rounds % 3, once)[0] == 200)

    def add_work(self) -> None:
        """Each key gets a message, a timer and the result of an effect."""
        self.rounds += 1
        for key, to in zip(KEYS, reversed(KEYS)):
            self.step(key, str(self.rounds), id=self.rounds, route=[to], timer_ms=50,
                      work=True, note_bytes=50_000)

    def entities(self) -> list[Any]:
        return [self.get(f"{REGION}/entity?key={key}") for key in KEYS]

    def await_partitions(self, count: int) -> None:
        self.eventually(lambda: all(
            self.request(REGION, via=i)[1].count('"running"') == count
            for i in self.nodes))
        self.eventually(lambda: all(
            len(x["keepers"]) == 3 for x in self.get(REGION)["partitions"]))

    def replace(self, i: int, build: Path, partitions: int,
                broken: bool = True) -> None:
        self.add_work()
        self.kill(i)
        self.use(build, broken)
        self.start(i)
        self.await_partitions(partitions)

    def await_parked(self) -> None:
        self.eventually(lambda: all(
            x["parked_count"] == 3 * self.rounds for x in self.entities()))

    def test_pending_work_survives(self) -> None:
        self.use(OLD)
        self.found(3, broken=True)
        for key in KEYS:
            self.step(key, "first", id=HOPELESS, work=True)
        effects = [x["effects"] for x in self.entities()]
        for i in 1, 2:
            self.replace(i, NEW, 4)
        self.ctl("region", "probe", "--partitions", 8)
        self.await_partitions(8)
        for i, build in (1, OLD), (2, OLD), (3, NEW), (1, NEW), (2, NEW):
            self.replace(i, build, 8)
        self.await_parked()

        self.ctl("upgrade", "finish")
        self.add_work()
        self.ctl("region", "probe", "--partitions", 12)
        self.await_partitions(12)
        self.await_parked()
        for i in 1, 2, 3:
            self.replace(i, NEW, 12, broken=False)
        ids = list(range(1, self.rounds + 1))
        for field in "notes", "rings", "results":
            self.eventually(lambda: all(
                sorted(map(int, x["state"]["message"].get(field, []))) == ids
                for x in self.entities()))
        for x in self.entities():
            self.assertEqual(list(map(int, x["state"]["message"]["notes"])), ids)
        self.assertEqual([x["effects"] for x in self.entities()], effects)

    def test_calls_run_once_through_an_upgrade_and_a_rollback(self) -> None:
        counts = [0] * 16  # enough callers for waves
        stop = threading.Event()

        def call(caller: int) -> None:
            for via in itertools.cycle((1, 2, 3)):
                n = counts[caller] + 1
                body = {"type": "probe.Step",
                        "message": {"id": n, "route": [f"to{caller}"]}}
                counts[caller] += self.request(
                    f"{REGION}/send?key=from{caller}", body, via, str(n))[0] == 200
                if stop.wait(0.01):
                    return

        def await_progress() -> None:
            goals = [n + 30 for n in counts]
            self.eventually(lambda: all(map(operator.ge, counts, goals)))

        def numbers(key: str, field: str) -> list[int]:
            state = self.get(f"{REGION}/entity?key={key}")["state"]["message"]
            return list(map(int, state[field]))

        self.use(OLD, broken=False)
        self.found(3, broken=False)
        with ThreadPoolExecutor(len(counts)) as pool, ExitStack() as at_end:
            at_end.callback(stop.set)
            callers = pool.map(call, range(len(counts)))
            for build, i in itertools.product((NEW, OLD, NEW), (1, 2, 3)):
                await_progress()
                self.ctl("restart", f"n{i}")
                self.nodes[i].wait(60)
                self.use(build, broken=False)
                self.start(i)
                self.await_health()
            self.ctl("upgrade", "finish")
            await_progress()
        list(callers)  # raises their exceptions
        for caller, count in enumerate(counts):
            # The outcome of the last attempt may be unknown.
            self.step(f"from{caller}", str(count + 1), id=count + 1,
                      route=[f"to{caller}"])
            expected = list(range(1, count + 2))
            self.assertEqual(numbers(f"from{caller}", "steps"), expected)
            self.eventually(lambda: numbers(f"to{caller}", "notes") == expected)


if __name__ == "__main__":
    unittest.main()
