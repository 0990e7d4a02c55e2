"""Backups of running clusters, and their restore."""

import itertools
import json
import random
import shutil
import subprocess
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from harness import BUILD, ClusterCase, quick
from jetstream import Server

ACCOUNTS = [f"a{n}" for n in range(48)]


class Totals(ClusterCase):
    flags = []

    def send(self, key: str, kind: str, **fields: Any) -> int:
        if self.sample == "bank":
            fields["id"] = str(next(self.ids))
        return self.request(f"/v1/regions/{self.sample}/send?key={key}", {
            "type": f"{self.sample}.{kind}", "message": fields,
            "timeout_ms": 30000}, via=1)[0]

    def balances(self) -> list[int]:
        return [int(self.get(f"/v1/regions/{self.sample}/send?key={key}", {
            "type": f"{self.sample}.Get", "message": {}})["message"]["cents"])
            for key in ACCOUNTS]

    def transfer_until(self, stop: threading.Event) -> None:
        while not stop.is_set():
            source, target = random.sample(ACCOUNTS, 2)
            self.send(source, "Transfer", to=target, cents=random.randint(1, 99))

    def back_up_under_faults(self) -> list[str]:
        stop, complete = threading.Event(), []
        with ThreadPoolExecutor(10) as pool:
            try:
                for _ in range(8):
                    pool.submit(self.transfer_until, stop)
                self.ctl("drain", "n4")
                self.ctl("backup", "create", "moves")
                backup = pool.submit(self.try_ctl, "backup", "create", "kill", via=[1])
                self.eventually((self.folder / "kill").exists)
                self.kill(5)
                if backup.result().returncode == 0:
                    complete.append("kill")
                else:
                    self.assertIn("no backup was made", backup.result().stdout)
                    self.refuses("manifest.json is missing", "backup", "verify", "kill")
                self.ctl("backup", "create", "failover", via=[1, 2, 3, 4])
            finally:
                stop.set()
        return ["moves", "failover", *complete]

    def follow_under_faults(self) -> Any:
        def follow() -> Any:
            return self.spawn_ctl("follow", "backup", "follow", "chain", "--every=1s")

        def await_cuts(more: int) -> None:
            goal = len(list(self.folder.glob("chain/*.cut"))) + more
            self.eventually(lambda: len(list(self.folder.glob("chain/*.cut"))) >= goal)

        stop, follower = threading.Event(), follow()
        with ThreadPoolExecutor(8) as pool:
            try:
                for _ in range(8):
                    pool.submit(self.transfer_until, stop)
                await_cuts(2)
                self.ctl("backup", "create", "beside")
                self.kill(5)
                await_cuts(2)
                follower.kill()
                follower.wait()
                self.start(5)
                self.ctl("drain", "n4")
                follower = follow()
                await_cuts(3)
                follower.kill()
                follower.wait()
            finally:
                stop.set()
        listed = self.ctl("--json", "backup", "list", "chain", "--all")
        return json.loads(listed)["cuts"]

    def open_accounts(self, sample: str) -> None:
        self.sample, self.ids = sample, itertools.count()
        self.program = [str(BUILD / "samples" / sample)]
        self.found(5)
        for key in ACCOUNTS:
            self.assertEqual(self.send(key, "Deposit", cents=10_000), 200)

    def check_chain(self, sample: str) -> None:
        self.open_accounts(sample)
        cuts, seen = self.follow_under_faults(), set()
        self.assertEqual([cut["first"] for cut in cuts if cut["full"]], [1])
        if sample == "wallet":
            self.assertIn("split_finished", self.events())
        for cut in cuts:
            self.destroy()
            self.found(1)
            self.ctl("backup", "restore", "chain", "--at", cut["from"])
            self.eventually(lambda: sum(self.balances()) == 480_000)
            seen.add(tuple(self.balances()))
        self.assertGreater(len(seen), len(cuts) / 2)

    def test_every_cut_of_a_wallet_chain(self) -> None:
        self.check_chain("wallet")

    def test_every_cut_of_a_bank_chain(self) -> None:
        self.check_chain("bank")

    def check_totals(self, sample: str) -> None:
        self.open_accounts(sample)
        for backup, nodes in zip(self.back_up_under_faults(), (1, 3, 1)):
            self.destroy()
            self.found(nodes)
            self.ctl("backup", "restore", backup)
            if nodes > 1:
                self.await_health()
                self.kill(1)
            self.eventually(lambda: sum(self.balances()) == 480_000)
        self.assertGreater(len(set(self.balances())), 1)

    @quick
    def test_wallet(self) -> None:
        self.check_totals("wallet")

    def test_bank(self) -> None:
        self.check_totals("bank")

    def test_only_programs_with_entities_link_rocksdb(self) -> None:
        for sample in "wallet", "bank", "counter", "orders":
            libraries = subprocess.check_output(["ldd", BUILD / "samples" / sample])
            self.assertEqual(b"rocksdb" in libraries, sample == "wallet", sample)


class Procedures(ClusterCase):
    def test_defective_backups_and_used_clusters_are_refused(self) -> None:
        self.launch(1, 'backup_age_max = "1h"')
        self.eventually(lambda: "has no backup" in self.health())
        self.order("k")
        self.ctl("backup", "create", "good")
        self.await_health()
        self.assertIn("the last backup is 0 h", self.health())
        self.assertRegex(self.request("/metrics")[1], r"backup_age_seconds \d")
        self.refuses("not an empty directory", "backup", "create", "good")
        self.refuses("already holds data", "backup", "restore", "good")
        self.assertEqual(self.orders("k"), 1)
        self.destroy()
        self.assertIn("intact", self.ctl("backup", "verify", "good", via=[1]))
        self.found(1, partitions=5)
        self.refuses("actor with 12 partitions", "backup", "restore", "good")
        for name in "0-1.state", "manifest.json":
            data = (self.folder / "good" / name).read_bytes()
            changed = data.replace(b"actor", b"aktor").replace(b"\x18", b"\x19")
            for defect in None, data[:-3], changed:
                bad = shutil.copytree(self.folder / "good", self.folder / "bad")
                (bad / name).unlink()
                if defect:
                    (bad / name).write_bytes(defect)
                for command in "verify", "restore":
                    self.refuses(f"bad/{name}", "backup", command, "bad")
                shutil.rmtree(bad)

    def test_undoing_a_bad_release_repeats_no_output_silently(self) -> None:
        (self.folder / "saves").touch()
        nats = Server(self).add_stream("IN").add_stream("OUT", duplicate_window=10**8)
        self.found(1, nats=nats.url)
        nats.order("k", "receipt", 10)
        self.eventually(lambda: self.get("/v1/feeds")["feeds"][0].get("position") == 10)
        self.get("/v1/regions/actor", {"weights": {"3": 7}})
        self.ctl("compact")
        self.ctl("backup", "create", "before")
        epoch = int(self.read("k")["epoch"])
        (self.folder / "saves_badly").touch()
        nats.order("k", "receipt", 5)
        self.eventually(lambda: self.orders("k") == 15)
        self.ctl("compact")
        self.kill(1)
        (self.folder / "saves_badly").unlink()
        self.start(1)
        self.assertEqual(self.orders("k"), 0)  # the rollback alone does not help

        published = nats.stored("OUT")
        self.assertRegex(self.restore("before", 3, nats=nats.url),
                         "paused: messages 11 to 15 would run again.*published again")
        self.assertEqual((self.orders("k"), nats.stored("OUT")), (10, published))
        self.assertGreater(int(self.read("k")["epoch"]), epoch)
        self.assertEqual(self.get("/v1/regions/actor")["partitions"][3]["weight"], 7)
        self.ctl("feed", "resume", "actor", "IN")
        self.eventually(lambda: self.orders("k") == 15)
        self.await_health()

    @quick
    def test_a_watcher_that_outlives_a_restore_is_told(self) -> None:
        self.found(1)
        self.ctl("backup", "create", "backup")
        watcher = self.spawn_ctl("watch", "watch", "--last", "1")
        self.eventually(lambda: self.log("watch"))
        self.restore("backup", 1)  # this cluster has more events than the old one
        self.assertEqual(watcher.wait(timeout=60), 3)
        position = self.log("watch").split("resume with ")[1].split()
        self.assertIn("another cluster", self.ctl("events", *position))

    def test_a_release_keeps_a_region_that_it_does_not_host(self) -> None:
        self.found(1)
        self.order("k", region="entity")
        self.kill(1)
        (self.folder / "rolled_back").touch()
        self.start(1)
        self.eventually(lambda: "not hosted by any node" in self.health())
        self.ctl("backup", "create", "first")
        self.assertIn("no node hosts region entity", self.restore("first", 3))
        self.ctl("backup", "create", "second")
        self.kill(1, 2, 3)
        (self.folder / "rolled_back").unlink()
        for i in 1, 2, 3:
            self.start(i)
        self.assertEqual(self.orders("k", "entity"), 1)
        self.restore("second", 1)
        self.assertEqual(self.orders("k", "entity"), 1)

    def test_health_says_why_there_is_no_cut(self) -> None:
        self.found(1)
        self.order("k")
        self.ctl("suspend", "actor", 0)  # so it gets no further replicas
        self.start(2)
        self.start(3)
        self.eventually(lambda: len(self.get("/v1/status")["voters"]) == 3)
        self.kill(1)
        self.eventually(lambda: "no backup can be made: no current" in self.health())
        self.refuses("none of its replicas is up",
                     "--timeout", 1, "backup", "create", "never")
        self.start(1)
        self.ctl("backup", "create", "later")
        self.assertNotIn("no backup can be made", self.health())

    def test_an_interrupted_restore_can_be_repeated(self) -> None:
        self.found(1, partitions=300)
        self.order("k")
        self.ctl("backup", "create", "backup")
        self.destroy()
        self.found(1, partitions=300)
        restore = self.spawn_ctl("restore", "backup", "restore", "backup")
        self.eventually(lambda: self.files_with("faults.Order"))
        restore.kill()
        self.kill(1)
        self.start(1)
        self.eventually(lambda: self.request("/readyz")[0] == 200)
        if "awaits the restore" in self.health():  # otherwise it had finished
            self.refuses("awaits the restore", "resume", "actor", 0)
            self.ctl("backup", "restore", "backup")
        self.assertEqual(self.orders("k"), 1)

    def test_compact_erases_events_of_partition_actors_that_save(self) -> None:
        self.found(1)
        self.order("SECRET")
        self.order("SECRET", "erase")
        self.order("k")
        self.refuses("old events remain in actor", "compact")
        self.kill(1)
        (self.folder / "saves").touch()
        for i in 1, 2, 3:
            self.start(i)
        self.await_health()
        self.eventually(lambda: self.try_ctl("compact").returncode == 0)
        self.assertEqual((self.files_with("SECRET"), self.orders("k")), ([], 1))
        self.kill(3)
        self.eventually(lambda: "not running: n3" in self.try_ctl("compact").stdout)
        self.assertEqual(self.try_ctl("compact").returncode, 1)


if __name__ == "__main__":
    unittest.main()
