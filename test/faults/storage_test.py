"""Entities on RocksDB: damage, full disks, erasure, export and import."""

import base64
import json
import os
import signal
import subprocess
import unittest
from pathlib import Path

from harness import ClusterCase, quick
from ledger_case import LedgerCase


class Storage(LedgerCase):
    def export(self) -> list[str]:
        return sorted(self.ctl("export", "account").splitlines())

    def fill(self, count: int = 3000) -> list[str]:
        """Afterwards the logs have only checkpoints."""
        (self.folder / "in").write_text("".join(
            json.dumps({"key": n, "state": {"cents": n}}) + "\n" for n in range(count)))
        self.assertIn(f"imported {count} records", self.ctl("import", "account", "in"))
        self.eventually(lambda: self.try_ctl("compact").returncode == 0)
        return self.export()

    @quick
    def test_deleted_and_corrupt_stores_are_refilled(self) -> None:
        self.found(3)
        expected = self.fill()
        self.assertEqual(len(expected), 3000)
        for i in 1, 2, 3:
            if i == 1:
                self.delete_store(i)
            else:
                self.kill(i)
                (self.delete_store if i == 2 else self.corrupt_store)(i)
                self.refuses("damaged", "raft", "inspect", f"n{i}", "--verify")
                self.start(i)
            self.eventually(lambda: "damaged or deleted" in self.log(f"n{i}"))
            self.await_health()
            self.assertEqual(self.export(), expected)
            self.assertEqual(self.metric("troupe_damaged_files_total", i), 1)
        self.kill(3)
        self.assertRegex(self.ctl("raft", "inspect", "n3", "--verify"),
                         r"(?s)last damage .*n3/entities.*all checksums match")
        self.start(3)
        self.eventually(lambda: "n3 has repaired corruption" in self.health())
        self.eventually(lambda: self.metric("troupe_damage_age_seconds", 3) > 0)

    def test_an_unknown_format_refuses_the_start(self) -> None:
        self.found(1)
        expected = self.fill(100)
        self.kill(1)
        table = next(self.folder.glob("n1/entities/1/*.sst"))
        intact = table.read_bytes()
        table.write_bytes(intact[:-12] + bytes([42]) + intact[-11:])
        self.start(1)
        self.assertNotEqual(self.nodes[1].wait(90), 0)
        self.assertIn("a format that this build of RocksDB cannot read", self.log())
        table.write_bytes(intact)
        self.start(1)
        self.await_health()
        self.assertEqual(self.export(), expected)

    def test_a_node_is_drained_while_its_store_fails(self) -> None:
        def accepts_all() -> bool:
            return all(self.send(str(key), "Write")[0] == 200 for key in range(30))
        self.found(3)
        self.eventually(accepts_all)
        store, aside = self.folder / "n2/entities", self.folder / "aside"
        self.nodes[2].send_signal(signal.SIGSTOP)
        os.waitpid(self.nodes[2].pid, os.WUNTRACED)
        store.rename(aside)
        store.symlink_to(store)  # every path into it fails, and nothing is missing
        self.nodes[2].send_signal(signal.SIGCONT)
        self.eventually(lambda: "symbolic links" in self.try_ctl("compact").stdout)
        self.eventually(lambda: accepts_all() and "keeps failing" in self.events())
        self.assertIn("entities on n2 refuse changes", self.health())
        self.assertGreater(self.metric("troupe_entity_store_errors_total", 2), 0)
        (self.folder / "link").symlink_to(aside)
        (self.folder / "link").replace(store)
        self.eventually(lambda: "store has recovered" in self.events())
        self.await_health()
        self.assertEqual(self.metric("troupe_damaged_files_total", 2), 0)

    def test_a_lost_only_store_is_reported_and_not_served_as_empty(self) -> None:
        self.found(1)
        self.fill(100)
        self.kill(1)
        self.delete_store(1)
        self.start(1)
        self.eventually(lambda: "lacks 6 partitions" in self.health()
                        and "failed to start" in self.health())
        self.assertNotEqual(self.request("/v1/regions/account/entity?key=1")[0], 200)
        self.eventually(lambda: "was damaged or deleted" in self.request(
            "/v1/regions/account/send?key=1&timeout_ms=200",
            {"type": "ledger.Get", "message": {}})[1])
        self.refuses("can be read: it is damaged", "backup", "create", "backup")

    def test_recovery_reads_the_stores_of_other_disks(self) -> None:
        self.found(3)
        expected = self.fill(100)
        self.kill(1, 2, 3)
        self.delete_store(1)
        self.assertIn("different moments", self.ctl(
            "raft", "recover", "n1", "--with", "n2", via=[1]))
        self.start(1)
        self.eventually(lambda: self.request("/readyz")[0] == 200)
        self.assertEqual(self.export(), expected)

    def test_a_full_disk_refuses_changes_and_keeps_lease_and_data(self) -> None:
        (self.folder / "n1").mkdir()
        small_disk = ["unshare", "-rm", "sh", "-c",
                      'mount -t tmpfs -o size=600m none n1 && exec "$@"', "sh"]
        if subprocess.run([*small_disk, "true"], cwd=self.folder).returncode != 0:
            self.skipTest("this machine allows no private mounts")
        self.program = small_disk + self.program
        self.found(1)
        expected = self.fill(100)
        self.assertEqual(self.send("last", "Write")[0], 200)  # not flushed yet
        ballast = Path(f"/proc/{self.nodes[1].pid}/cwd/n1/ballast")
        subprocess.run(["cp", "/dev/zero", ballast], stderr=subprocess.DEVNULL)
        self.eventually(lambda: self.send("probe", "Write")[0] == 429)
        self.refuses("erased data may remain", "compact")
        self.assertEqual(self.send("7", "Get")[0], 200)
        self.assertEqual(self.request("/readyz")[0], 200)
        ballast.unlink()
        self.eventually(lambda: self.send("probe", "Write")[0] == 200)
        self.ctl("compact")
        self.assertEqual(self.export()[:100], expected)
        self.assertEqual(len(self.export()), 102)

    def test_a_node_with_a_full_disk_hands_over_and_starts_again(self) -> None:
        disk = self.folder / "n3"
        disk.mkdir()
        if subprocess.run(["mount", "-t", "tmpfs", "-osize=600m", "none", disk],
                          stderr=subprocess.DEVNULL).returncode != 0:
            self.skipTest("this machine allows no mounts")
        self.addCleanup(subprocess.call, ["umount", "-l", disk])
        self.found(3)
        expected = self.fill(100)
        subprocess.run(["cp", "/dev/zero", disk / "ballast"], stderr=subprocess.DEVNULL)
        self.eventually(lambda: "disk full" in self.events() and all(
            self.send(f"probe{i}", "Write")[0] == 200 for i in range(40)))
        for more in "ab":  # another process takes whatever becomes free
            self.kill(3)
            subprocess.run(["cp", "/dev/zero", disk / more], stderr=subprocess.DEVNULL)
            self.start(3)
            self.eventually(lambda: self.request("/readyz", via=3)[0] == 200)
        (disk / "ballast").unlink()
        self.await_health()
        self.kill(1)
        self.assertEqual(self.export()[:100], expected)

    def test_a_node_is_ready_only_when_the_next_one_may_stop(self) -> None:
        self.found(3)
        self.kill(3)
        expected = self.fill(3000)
        self.start(3)
        self.eventually(lambda: self.request("/readyz", via=3)[0] == 200)
        for series, count in self.series("troupe_durable_partitions", via=3).items():
            self.assertEqual(count > 0, 'disks="3"' in series, series)
        self.kill(1)
        self.assertEqual(self.export(), expected)

    def test_compact_removes_erased_keys_and_deleted_regions(self) -> None:
        self.found(3)
        note = base64.b64encode(b"SECRET note").decode()
        self.send("SECRET", "Write", note=note)
        self.send("SECRET", "Get", "get")
        self.send("SECRET", "Transfer", "once", to="stays", cents=5)
        self.send("SECRET", "Transfer", to="stays", delay_ms=10**9)
        self.fill(100)
        self.send("SECRET", "Write", note=note)
        self.assertRegex(str(self.files_with("SECRET")), r"\.sst")
        self.ctl("entity", "account", "SECRET", "--erase")
        self.eventually(lambda: self.try_ctl("compact").returncode == 0)
        self.assertEqual(self.files_with("SECRET"), [])
        self.assertEqual(
            self.send("SECRET", "Transfer", "once", to="stays", cents=5)[0], 200)
        self.assertNotIn("SECRET", str(self.export()))  # it is still a duplicate
        self.kill(1, 2, 3)
        self.program = ClusterCase.program  # it has other entities
        (self.folder / "saves").touch()
        self.launch(3)
        self.eventually(
            lambda: self.try_ctl("delete-region", "account", "--force").returncode == 0)
        self.eventually(lambda: self.try_ctl("compact").returncode == 0)
        self.assertEqual(self.files_with("stays"), [])

    @quick
    def test_an_export_survives_editors_and_a_second_import(self) -> None:
        self.found(1)
        self.send("%FF%0A", "Transfer", to='"é"', cents=2**62)
        self.send("t", "Transfer", to="x", delay_ms=10**9)
        self.eventually(lambda: len(self.export()) == 5)
        lines = self.export()
        text = "\ufeff" + "\r\n \r\n".join(lines).replace("due_ms", "dueMs")
        self.destroy()
        self.found(1)
        for old, new in ("delayMs", "delay_ms"), ("delay_ms", "delayMs"):
            (self.folder / "in").write_text(text.replace(old, new))
            self.ctl("import", "account", "in")
            self.assertEqual(self.export(), lines)
        for bad, reason in (('{"key": "a", "state": {"cent": 1}}', "cent"),
                            ('{"state": {}}', "'key' is missing"), ('{"key', "")):
            (self.folder / "in").write_text(" \n" * 2500 + bad)
            self.assertRegex(self.try_ctl("import", "account", "in").stdout,
                             f"(?s)line 2501: .*{reason}.*--from-line 2001")
        self.refuses("cannot read absent", "import", "account", "absent")
        self.refuses("no entity type", "import", "absent", "in")


if __name__ == "__main__":
    unittest.main()
