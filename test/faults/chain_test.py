"""Backup chains, held restores, incomplete exports and aborted splits."""

import fcntl
import os
import random
import shutil
import signal
import subprocess
import unittest
from hashlib import sha256
from unittest import mock

from harness import quick
from wallet_case import WalletCase


class Chains(WalletCase):
    @quick
    def test_restore_to_a_time_and_prune(self) -> None:
        self.found(1)
        self.load(*({"key": f"a{n}", "state": {"cents": n}} for n in range(2000)))
        cuts = [self.add_cut(*["--full"] * (n == 2)) for n in range(5)]
        self.assertLess(cuts[1]["bytes"], cuts[0]["bytes"] / 20)
        self.assertIn("deleted 0", self.ctl("backup", "prune", "chain", "--keep", "1h"))
        self.assertIn("deleted 2", self.ctl(
            "backup", "prune", "chain", "--before", cuts[3]["time"]))
        self.refuses(f"no cut before {cuts[2]['time']}",
                     "backup", "verify", "chain", "--at", cuts[1]["time"])
        self.restore("chain", 1, "--at", cuts[3]["time"])
        self.assertEqual((self.call("k", "Get"), self.call("a7", "Get")), (4, 7))
        # The restored cluster gets a chain of its own, and prunes only that.
        self.assertEqual(self.add_cut("--keep", "1ms")["cut"], 1)
        self.add_cut("--full")
        self.add_cut("--keep", "1ms")
        rows = self.rows("chain", "--all")
        self.assertEqual([row["first"] for row in rows], [3, 4, 5, 2, 3])
        self.refuses("several clusters", "backup", "restore", "chain")
        self.restore("chain", 1, "--cluster", rows[-1]["cluster"])
        self.assertEqual(self.call("k", "Get"), 7)
        self.refuses("an earlier restore into this cluster has finished",
                     "backup", "restore", "chain", "--cluster", rows[-1]["cluster"])

    @quick
    def test_defective_files_are_refused_by_name(self) -> None:
        self.found(1)
        cuts, draw = [self.add_cut() for _ in range(3)], random.Random(1)
        for file in sorted(self.folder.glob("chain/*.cut")):
            data = file.read_bytes()
            flips = [data[:n] + bytes([data[n] ^ 4]) + data[n + 1:]
                     for n in draw.sample(range(len(data)), 6)]
            for defect in None, b"", data[:-1], data + b"\n", *flips:
                bad = shutil.copytree(self.folder / "chain", self.folder / "bad")
                (bad / file.name).unlink()
                if defect is not None:
                    (bad / file.name).write_bytes(defect)
                if defect is None and file.name == cuts[2]["file"]:  # an early copy
                    self.assertIn(f"to {cuts[1]['time']}",
                                  self.ctl("backup", "verify", "bad"))
                else:
                    for command in "verify", "restore":
                        self.refuses(f"bad/{file.name}", "backup", command, "bad")
                if file.name != cuts[0]["file"]:
                    self.ctl("backup", "verify", "bad", "--at", cuts[0]["time"])
                shutil.rmtree(bad)
        (self.folder / "chain" / cuts[1]["file"]).unlink()
        self.assertIn("full cut 4", self.ctl("backup", "follow", "chain", "--once"))
        prune = "backup", "prune", "chain", "--before"
        self.refuses("in the future", *prune, "9999-01-01T00:00:00Z")
        self.ctl(*prune, self.add_cut()["time"])
        self.ctl("backup", "verify", "chain")

    def test_a_copy_takes_the_chain_after_a_lost_disk(self) -> None:
        self.found(1)
        for cuts in 3, 1:
            for _ in range(cuts):
                self.add_cut()
            shutil.copytree(self.folder / "chain", self.folder / "copy",
                            dirs_exist_ok=True)
            shutil.rmtree(self.folder / "chain")
        self.assertEqual(self.ctl("backup", "verify", "copy").count("reaches"), 2)
        self.assertIn("2 chains", self.restore("copy", 1))
        self.assertEqual(self.call("k", "Get"), 4)

    def test_a_restore_across_a_gap_needs_confirmation(self) -> None:
        self.found(1)
        cuts = [self.add_cut(*["--full"] * (n == 2)) for n in range(3)]
        (self.folder / "chain" / cuts[1]["file"]).unlink()
        self.assertIn("after a gap", self.try_ctl("backup", "list", "chain").stdout)
        self.refuses("--accept-earlier",
                     "backup", "restore", "chain", "--at", cuts[1]["time"])
        self.restore("chain", 1, "--at", cuts[1]["time"], "--accept-earlier")
        self.assertEqual(self.call("k", "Get"), 1)

    @quick
    def test_a_follower_needs_only_its_role_and_ends_on_sigterm(self) -> None:
        self.allow(root='roles = ["admin"]', copier='roles = ["backup"]')
        self.found(1, 'http.access = "access.toml"')
        self.call("k", "Deposit", cents=1)
        with mock.patch.dict(os.environ, TROUPE_TOKEN="copier"):
            follower = self.spawn_ctl("follow", "backup", "follow", "chain")
            self.eventually(lambda: self.metric("troupe_backup_interval_seconds") == 60)
            follower.terminate()
            self.assertEqual(follower.wait(timeout=60), 0)
            self.refuses("lacks the role", "compact")
            self.refuses("lacks the role", "backup", "restore", "chain")
        self.ctl("backup", "verify", "chain")

    def test_a_restored_cluster_has_a_backup(self) -> None:
        self.found(1)
        self.add_cut()
        self.flags = [*self.flags, "--set", "backup_age_max=1h"]
        self.restore("chain", 1)
        self.await_health()

    def test_a_follower_begins_a_chain_after_a_restore(self) -> None:
        self.found(1)
        self.call("k", "Deposit", cents=1)
        self.spawn_ctl("follow", "backup", "follow", "chain", "--every", "100ms")
        self.eventually(lambda: "full cut 1" in self.log("follow"))
        self.restore("chain", 1)
        self.eventually(lambda: self.log("follow").count("full cut 1") == 2)
        self.assertEqual(len({row["cluster"] for row in self.rows("chain")}), 2)

    @quick
    def test_suspended_partitions_stop_no_backup(self) -> None:
        self.found(3)
        self.load(*({"key": f"a{n}", "state": {"cents": 1}} for n in range(320)))
        self.add_cut()
        self.load(*({"key": f"b{n}", "state": {"cents": 1}} for n in range(320)))
        for partition in range(16):
            self.ctl("suspend", "wallet", partition)
        self.kill(3)
        self.ctl("backup", "follow", "chain", "--once")
        self.restore("chain", 1)
        self.assertEqual(self.ctl("export", "wallet").count('"state"'), 641)

    def test_a_follower_continues_after_a_compaction(self) -> None:
        self.found(1)
        self.add_cut()
        self.call("k", "Deposit", cents=1)
        self.ctl("compact")
        self.assertFalse(self.add_cut()["full"])
        self.restore("chain", 3)
        self.assertEqual(self.call("k", "Get"), 3)

    @quick
    def test_a_restore_can_hold_timers(self) -> None:
        self.found(1)
        self.ctl("pending", "wallet", "--pause", "--key", "due")
        self.set_timer("due", -1, 5)
        self.set_timer("later", 3600, 5)
        self.ctl("backup", "create", "one")
        self.assertIn("1 timers and 0 effects are", self.restore("one", 1, "--hold"))
        self.assertIn("for key 'due'", self.ctl("pending", "wallet", "--count"))
        self.ctl("pending", "wallet", "--resume", "--key", "due")
        self.assertIn("2 pending", self.ctl("pending", "wallet", "--kind", "timers"))
        self.assertEqual(self.call("due", "Get"), 0)
        self.ctl("pending", "wallet", "--resume", "--kind", "timers")
        self.eventually(lambda: self.call("due", "Get") == 5)

    def test_a_follower_leaves_a_frozen_node(self) -> None:
        self.found(3)
        self.spawn_ctl("follow", "backup", "follow", "chain", "--every", "1ms")
        self.eventually(lambda: "full cut 1" in self.log("follow"))
        self.nodes.pop(1).send_signal(signal.SIGSTOP)
        self.call("k", "Deposit", cents=1)
        self.eventually(lambda: "cut 2" in self.log("follow"))

    def test_a_follower_leaves_a_node_that_freezes_after_a_cut(self) -> None:
        self.found(3)
        # A full pipe stops the follower before it tells the cluster of its cut.
        output, pipe = (self.enterContext(open(end, mode, buffering=0))
                        for end, mode in zip(os.pipe(), ("rb", "wb")))
        filler = pipe.write(bytes(fcntl.fcntl(pipe, fcntl.F_GETPIPE_SZ)))
        follower = self.enterContext(subprocess.Popen(
            self.ctl_command("backup", "follow", "chain", "--every", "1s"),
            cwd=self.folder, stdout=pipe))
        self.addCleanup(follower.kill)
        self.eventually(lambda: any(self.folder.glob("chain/*.cut")))
        frozen = self.nodes.pop(1)
        frozen.send_signal(signal.SIGSTOP)
        os.waitpid(frozen.pid, os.WUNTRACED)
        output.read(filler)
        self.call("k", "Deposit", cents=1)
        self.eventually(lambda: len(list(self.folder.glob("chain/*.cut"))) > 1)

    def test_another_state_type_needs_force(self) -> None:
        self.found(1)
        self.add_cut()
        file, = self.folder.glob("chain/*.cut")
        data = file.read_bytes()
        start = -40 - int.from_bytes(data[-40:-32], "big")
        index = data[start:-40].replace(b"wallet.", b"pocket.")
        file.unlink()
        file.write_bytes(data[:start] + index + data[-40:-32] + sha256(index).digest())
        self.destroy()
        self.found(1)
        self.refuses("has the state type pocket.", "backup", "restore", "chain")
        self.ctl("backup", "restore", "chain", "--force")
        self.assertEqual(self.call("k", "Get"), 1)


class Operations(WalletCase):
    def test_an_export_names_its_omissions(self) -> None:
        self.found(3)
        self.load(*({"key": f"a{n}", "state": {"cents": 1}} for n in range(320)))
        self.set_timer("bad", -1, -1)
        self.eventually(lambda: "omits 1 pending mess" in self.ctl("export", "wallet"))
        self.ctl("suspend", "wallet", 3)
        result = self.try_ctl("export", "wallet")
        self.assertEqual(result.returncode, 1)
        self.assertIn("did not answer: 3", result.stdout)
        self.assertIn(result.stdout.count('"state"'), range(280, 320))

    def test_an_aborted_split_starts_again(self) -> None:
        self.found(3)
        self.refuses("no split", "abort-split", "wallet")
        self.load(*({"key": f"a{n}", "state": {"cents": 1}} for n in range(2000)))
        self.ctl("region", "wallet", "--partitions", 32)
        self.eventually(lambda: self.try_ctl("abort-split", "wallet").returncode == 0)
        self.ctl("region", "wallet", "--wait")
        self.assertIn("split_aborted", self.events())
        self.assertEqual(len(self.get("/v1/regions/wallet")["partitions"]), 32)
        self.assertEqual(self.ctl("export", "wallet").count('"state"'), 2000)


if __name__ == "__main__":
    unittest.main()
