"""Transactions on five nodes in network namespaces, under kills and cuts."""

import contextlib
import random

import network_test
from client_case import RawClient
from harness import BUILD
from network_test import RING, around, cut
from shop_test import ShopLoad

import troupe


class Transactions(ShopLoad):
    def host_of(self, node):
        return f"10.9.0.{node}"

    def spawn(self, name, *command):
        return super().spawn(name, "ip", "netns", "exec", name, *command)

    def disturb(self):
        for ways, node in (RING, 2), (around(3), 1), (around(1), 4), (RING, 5):
            cut(ways)
            self.await_answers()
            cut([])
            self.await_health()
            self.crash(node)

    def open_accounts(self, nodes, partitions):
        self.program = [str(BUILD / "test/entity/entity_node")]
        self.found(nodes, "insecure = true", articles=partitions)
        self.bank = self.enterContext(
            troupe.Client(",".join(f"10.9.0.{i}:810{i}" for i in self.nodes)))
        self.answers = 0
        for key in range(16):
            self.bank.call("article", str(key), "probe.Add", {"amount": 100})

    def transfer(self):
        source, target = map(str, random.sample(range(16), 2))
        with contextlib.suppress(troupe.Rejected):
            self.bank.call("article", source, "probe.Shift",
                           {"to": target, "amount": random.randrange(50)}, timeout=120)

    def read_total(self):
        self.assertEqual(
            self.bank.call("article", "k", "probe.Total", {"keys": 16}, timeout=120),
            {"amount": 1600})

    def test_an_atomic_read_always_sees_the_total(self):
        self.open_accounts(5, 8)
        with self.repeating(self.read_total, *[self.transfer] * 4):
            self.get("/v1/regions/article", {"partitions": 12})
            self.disturb()
        self.read_total()

    def test_stock_is_neither_oversold_nor_leaked(self):
        self.found(5, "insecure = true")
        self.open_shop()
        with self.repeating(*[self.buy] * 6):
            self.disturb()
        self.audit_shop()

    def test_only_a_client_that_asks_gets_a_ticket_and_only_it_may_use_it(self):
        self.open_accounts(1, 1)
        own, other = (self.enterContext(contextlib.closing(
            RawClient("10.9.0.1", 8101, client_id=name * 16))) for name in (b"a", b"b"))

        def look(takes_deferred):
            return own.ask("article", batch=dict(
                modulus=1, oldest_call_ms=own.welcome.time_ms,
                calls=[dict(number=own.last_id + 1, key=b"0", type="probe.Look")],
                takes_deferred=takes_deferred)).results.results[0]

        with self.repeating(self.read_total, self.read_total):
            for _ in range(50):
                self.assertEqual(look(False).type, "probe.Article")
                self.assertEqual(
                    self.bank.call("article", "0", "probe.Look")["rank"], 100)
            deferred = self.eventually(
                lambda: (x := look(True)).type == "troupe.v1.Deferred" and x)
        invoke = dict(timeout_ms=30000, call=dict(
            key=b"0", type=deferred.type, payload=deferred.payload))
        self.assertEqual(other.ask("article", invoke=invoke).error.code, "forbidden")
        self.assertIn(b"Article", own.ask("article", invoke=invoke).result.payload)


if __name__ == "__main__":
    network_test.main()
