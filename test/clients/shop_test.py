"""The shop under kills, with its mirror in a real PostgreSQL."""

import contextlib
import json
import random
import sys
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness import BUILD, ClusterCase

import troupe

SAMPLES = Path(__file__).parents[2] / "samples"
PRODUCTS = "desk", "lamp", "rug"
CUSTOMERS = "alice", "o'); DROP TABLE order_rows; --", 'é"\\'
STOCK, CENTS = {"desk": 1500, "lamp": 1500, "rug": 40}, 10**9


class ShopLoad(ClusterCase):
    program = [str(BUILD / "samples/shop")]

    def open_shop(self):
        self.shop = self.enterContext(troupe.Client(
            ",".join(f"{self.host_of(i)}:810{i}" for i in self.nodes)))
        for name in PRODUCTS:
            self.shop.call("product", name, "shop.Product", {"cents": 30_000})
            self.shop.call("stock", name, "shop.Restock", {"count": STOCK[name]})
        for name in CUSTOMERS:
            self.shop.call("customer", name, "shop.Deposit", {"cents": CENTS})
        self.placed, self.rejections, self.answers = [], set(), 0

    def buy(self):
        key = f"'{random.getrandbits(60)}"
        items = [{"product": name, "count": random.randint(1, 2)}
                 for name in random.sample(PRODUCTS, 2)]
        try:
            self.shop.call("order", key, "shop.Checkout", {
                "customer": random.choice(CUSTOMERS), "items": items}, timeout=120)
            self.placed.append(key)
        except troupe.Rejected as rejection:
            self.rejections.add(rejection.text)

    @contextlib.contextmanager
    def repeating(self, *actions):
        def repeat(action):
            while not ended.is_set():
                action()
                self.answers += 1

        ended = threading.Event()
        with ThreadPoolExecutor(len(actions)) as pool:
            runs = [pool.submit(repeat, action) for action in actions]
            try:
                yield
            finally:
                ended.set()
                for run in runs:
                    run.result()

    def await_answers(self):
        goal = self.answers + 100
        self.eventually(lambda: self.answers > goal)

    def crash(self, node):
        self.await_answers()
        self.kill(node)
        self.await_answers()
        self.start(node)
        self.eventually(lambda: self.request("/readyz", via=node)[0] == 200)

    def audit_shop(self):
        self.eventually(
            lambda: not self.shop.find("order", "by_status", "UNPAID").entries)
        orders = dict(self.shop.scan("order"))
        self.assertCountEqual(orders, self.placed)
        paid = [one for one in orders.values() if one["status"] == "PAID"]
        self.assertTrue(0 < len(paid) < len(orders))
        for name, stock in self.shop.scan("stock"):
            sold = sum(item["count"] for one in paid for item in one["items"]
                       if item["product"] == name)
            self.assertLessEqual(sold, STOCK[name])
            self.assertEqual(stock["count"], STOCK[name] - sold)
        self.assertIn("rug is out of stock", self.rejections)
        for name, customer in self.shop.scan("customer"):
            self.assertEqual(CENTS - customer["cents"], sum(
                one["cents"] for one in paid if one["customer"] == name))


class Shop(ShopLoad):
    def start_database(self):
        sys.path.append(str(SAMPLES / "fencing"))
        import postgres
        programs = postgres.find_programs()
        if not programs or b"libpq" not in Path(self.program[0]).read_bytes():
            self.skipTest("it needs the packages postgresql and libpq-dev")
        self.folder.chmod(0o755)
        database = postgres.Postgres(programs, str(self.folder / "sql"))
        self.addCleanup(database.stop)
        database.start()
        database.create("shop", SAMPLES / "shop/schema.sql")
        return database

    def test_postgresql_ends_equal_to_an_export(self):
        database = self.start_database()
        self.found(3)
        self.open_shop()
        self.configure(postgres=database.where("shop"))
        with self.repeating(*[self.buy] * 6):
            for node in 1, 2, 3:  # a rolling upgrade adds the mirror
                self.crash(node)
            database.stop()
            self.get("/v1/regions/order", {"partitions": 20})
            self.crash(1)
            database.serve()
            self.crash(2)
        self.audit_shop()
        for key in self.placed[::7]:
            self.shop.erase("order", key)
        self.eventually(lambda: " 0 unsent" in self.ctl("views", "order", "--wait"))
        rows = database.ask("SELECT json_build_array(key, state) FROM order_rows "
                            "WHERE state IS NOT NULL", "shop")
        self.assertEqual(dict(map(json.loads, rows)), {
            line["key"]: {name: value for name, value in line["state"].items() if value}
            for line in map(json.loads, self.try_ctl(
                "export", "order", stderr=None).stdout.splitlines())})


class ReleasedMirror(Shop):
    program = [str(BUILD / "test/clients/shop_with_released_mirror")]


if __name__ == "__main__":
    unittest.main()
