"""Both clients under load, while nodes are restarted, killed and split."""

import asyncio
import json
import threading
import unittest
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

from client_case import ClientCase, tally
from harness import quick

import troupe

KINDS = {
    "entity": ("counter", tally.Add(by=1), 1),
    "actor": ("actor", tally.Add(by=1), 1),
    "procedure": ("counter", tally.AddTwice(), 2),
}


async def run_lane(client, kind, key, counts, stop):
    """As load.hpp: each total must follow the one before."""
    region, message, step = KINDS[kind]
    last = pending = 0
    while not stop.exists():
        try:
            total = (await client.call(region, key, message, timeout=90)).total
            late = total - step - last
            counts["wrong"] += not 0 <= late <= pending
            counts["ok"] += 1
            last, pending = total, max(pending - late, 0)
        except troupe.CallError as error:
            is_unknown = isinstance(error, troupe.OutcomeUnknown)
            counts["unknown" if is_unknown else "failed"] += 1
            pending += step * is_unknown
            print(kind, error)


class Balancer:
    """Forwards each connection to the next node that accepts it."""

    def __init__(self, host):
        self.host, self.turn, self.address = host, 0, f"{host}:8100"
        self.loop = asyncio.new_event_loop()
        self.loop.run_until_complete(asyncio.start_server(self.forward, host, 8100))
        threading.Thread(target=self.loop.run_forever, daemon=True).start()

    async def forward(self, reader, writer):
        async def copy(source, target):
            try:
                while data := await source.read(65536):
                    target.write(data)
            finally:
                target.close()

        self.turn += 1
        try:
            node = await asyncio.open_connection(self.host, 8101 + self.turn % 3)
            await asyncio.gather(copy(reader, node[1]), copy(node[0], writer))
        except OSError:
            writer.close()


class Loads(ClientCase):
    def balancer(self):
        return Balancer(self.host).address

    def start_loads(self):
        """Each kind of call from each client: directly, and through a balancer."""
        self.stop = self.folder / "stop"
        self.pool = self.enterContext(ThreadPoolExecutor(2))
        self.addCleanup(self.stop.touch)
        balancer = self.balancer()
        self.in_cpp = {
            (kind, way): self.caller(kind, f"{kind}/{way}/", 4, 900, **variables)
            for kind in KINDS
            for way, variables in [
                ("direct", {}),
                ("proxied", {"TROUPE_ADDR": balancer, "CALLER_PROXIED": "1"}),
            ]
        }
        self.in_python = {}
        self.loops = [
            self.pool.submit(asyncio.run, self.load(way, options))
            for way, options in [
                ("direct", troupe.Options(self.addresses())),
                ("proxied", troupe.Options(balancer, direct=False)),
            ]
        ]
        self.watcher = self.caller("watch", "entity/direct/0", TROUPE_ADDR=balancer)
        self.seen = self.enterContext(ThreadPoolExecutor(1)).submit(self.read_watcher)
        self.addCleanup(self.watcher.kill)
        self.await_progress()

    def read_watcher(self):
        self.totals = []
        for line in self.watcher.stdout:
            self.totals.append(int(line))

    async def load(self, way, options):
        async with troupe.AsyncClient(options) as client:
            await asyncio.gather(
                *(
                    run_lane(
                        client,
                        kind,
                        f"python/{kind}/{way}/{lane}",
                        self.in_python.setdefault((kind, way), Counter()),
                        self.stop,
                    )
                    for kind in KINDS
                    for lane in range(2)
                )
            )

    def await_progress(self):
        before = {name: counts["ok"] for name, counts in dict(self.in_python).items()}
        self.eventually(
            lambda: len(self.in_python) == 6
            and all(
                x["ok"] > before.get(name, 0) + 10 for name, x in self.in_python.items()
            )
        )

    def finish_loads(self, actors_may_be_unknown):
        self.stop.touch()
        for one in self.loops:
            one.result()
        results = [
            *self.in_python.items(),
            *((name, json.load(x.stdout)) for name, x in self.in_cpp.items()),
        ]
        for (kind, way), counts in results:
            with self.subTest(kind=kind, way=way, counts=counts):
                self.assertGreater(counts["ok"], 0)
                self.assertEqual(counts["wrong"], 0)
                if kind != "actor" or not actors_may_be_unknown:
                    self.assertEqual((counts["unknown"], counts["failed"]), (0, 0))
        last = self.client().call("counter", "entity/direct/0", tally.Get()).total
        self.eventually(lambda: self.totals[-1] == last)
        self.assertEqual(self.totals, sorted(set(self.totals)))


class Faults(Loads):
    @quick
    def test_a_rolling_restart_fails_no_call(self):
        self.found(3)
        self.start_loads()
        for i in 1, 2, 3:
            if i == 2:
                self.ctl("restart", "n2")
            else:
                self.nodes[i].terminate()
            self.assertIn(self.nodes[i].wait(), (0, 75), self.log(f"n{i}")[-2000:])
            self.start(i)
            self.await_health()
            self.await_progress()
        self.finish_loads(actors_may_be_unknown=False)

    def test_calls_take_effect_once_through_crashes_and_splits(self):
        self.found(3, partitions=2)
        self.start_loads()
        self.ctl("region", "counter", "--partitions", 7)
        for victims in [1], [2], [1, 2, 3]:
            self.kill(*victims)
            for i in victims:
                self.start(i)
            self.await_progress()
        self.await_health()
        self.ctl("region", "counter", "--wait")
        self.ctl("region", "counter", "--partitions", 9, "--wait")
        self.await_progress()
        self.finish_loads(actors_may_be_unknown=True)


if __name__ == "__main__":
    unittest.main()
