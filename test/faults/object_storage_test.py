"""Backups in object storage: a scripted service, and SeaweedFS."""

import os
import random
import signal
import unittest
from unittest import mock

import namespace
import seaweedfs
from harness import IS_QUICK, quick
from scripted_s3 import Service
from wallet_case import WalletCase

CHAIN = "s3://bucket/ä b+c&d=e%/chain"


class Scripted(WalletCase):
    def issue(self, token: str) -> None:
        (self.folder / ".aws").mkdir(exist_ok=True)
        (self.folder / "next").write_text(
            "[default]\naws_access_key_id = id\naws_secret_access_key = SECRET\n"
            f"aws_session_token = {token}\n")
        (self.folder / "next").replace(self.folder / ".aws/credentials")

    @quick
    def test_a_follower_outlasts_throttling_and_its_credentials(self) -> None:
        service = Service(self)
        self.found(1)
        self.refuses("no credentials", "backup", "follow", CHAIN)
        self.issue("SECRET1")
        service.token = "SECRET1"
        service.errors = [(503, "SlowDown"), (500, "InternalError")]
        for _ in range(4):
            self.add_cut("--sse", "AES256", to=CHAIN)
        self.assertEqual(set(service.encryption.values()), {"AES256"})

        self.spawn_ctl("follow", "--timeout", "1", "backup", "follow", CHAIN,
                       "--every", "100ms")
        self.eventually(lambda: "cut 5" in self.log("follow"))
        service.token = "SECRET2"
        self.call("k", "Deposit", cents=1)
        self.eventually(lambda: "ExpiredToken" in self.log("follow"))
        self.issue("SECRET2")
        self.eventually(lambda: "cut 6" in self.log("follow"))
        self.assertNotIn("SECRET", self.log("follow"))
        self.restore(CHAIN, 1)
        self.assertEqual(self.call("k", "Get"), 5)

    def test_a_follower_warns_while_it_repeats_a_request(self) -> None:
        service = Service(self)
        self.issue("")
        self.found(1)
        service.errors = [(503, "SlowDown")] * 1000
        self.spawn_ctl("follow", "backup", "follow", CHAIN)
        self.eventually(lambda: "; trying again" in self.log("follow"))

    def test_a_follower_prunes_a_full_destination(self) -> None:
        service = Service(self)
        self.issue("")
        self.found(1)
        for _ in range(3):
            self.add_cut("--full", to=CHAIN)
        answer = service.answer
        with mock.patch.object(service, "answer", lambda request, body: (
                (507, b"") if request.command == "PUT" else answer(request, body))):
            self.spawn_ctl("follow", "backup", "follow", CHAIN, "--keep", "1ms")
            self.eventually(lambda: len(self.rows(CHAIN)) == 2)

    def test_a_cut_counts_only_at_its_destination(self) -> None:
        service = Service(self)
        self.issue("")
        self.found(1)
        answer = service.answer
        with mock.patch.object(service, "answer", lambda request, body: (
                (403, b"") if request.command == "PUT" else answer(request, body))):
            for verb in ["follow", "--once"], ["create"]:
                self.refuses("status 403", "backup", *verb, CHAIN)
        self.assertEqual(self.metric("troupe_backup_age_seconds"), -1)


class SeaweedFS(WalletCase):
    def setUp(self) -> None:
        super().setUp()
        self.server = seaweedfs.Server(self)
        self.found(1)

    def test_all_commands(self) -> None:
        self.assertIsNotNone(self.server.request("PUT", "/chain/0[0001-1100]", "x"))
        for chain in CHAIN, "s3://bucket/chain":  # its cuts are on the second page
            cuts = [self.add_cut(*["--full"] * (n == 1), to=chain) for n in range(3)]
            self.assertIn("deleted 1", self.ctl(
                "backup", "prune", chain, "--before", cuts[1]["time"]))
            self.assertEqual([row["last"] for row in self.rows(chain)], [3])
            self.ctl("backup", "verify", chain)
        self.ctl("backup", "create", "s3://bucket/one")
        with mock.patch.dict(os.environ, AWS_SECRET_ACCESS_KEY="wrong"):
            self.refuses("SignatureDoesNotMatch", "backup", "verify", chain)
        self.refuses("NoSuchBucket", "backup", "verify", "s3://missing/one")
        self.restore(chain, 1, "--at", cuts[1]["time"])
        self.assertEqual(self.call("k", "Get"), 5)
        self.restore("s3://bucket/one", 1)
        self.assertEqual(self.call("k", "Get"), 6)

    def test_outages(self) -> None:
        self.spawn_ctl("follow", "--timeout", "2", "backup", "follow", CHAIN,
                       "--every", "100ms")
        self.eventually(lambda: "full cut 1" in self.log("follow"))
        for begin, end in (self.server.kill, self.server.start), (
                lambda: self.server.process.send_signal(signal.SIGSTOP),
                lambda: self.server.process.send_signal(signal.SIGCONT)):
            warnings = self.log("follow").count("no cut was added")
            begin()
            self.call("k", "Deposit", cents=1)
            self.eventually(
                lambda: self.log("follow").count("no cut was added") > warnings)
            end()
            self.eventually(lambda: self.log("follow").endswith("partitions\n"))
        self.ctl("backup", "verify", CHAIN)
        self.restore(CHAIN, 1)
        self.assertEqual(self.call("k", "Get"), 2)

    def test_an_interrupted_upload_leaves_no_cut(self) -> None:
        draw = random.Random(1)
        for _ in range(8):  # 80 MB
            self.load(*({"key": draw.randbytes(500).hex(), "state": {"cents": 1}}
                        for _ in range(10_000)))

        def uploads() -> int:
            return (self.server.request("GET", "?uploads=") or "").count("<UploadId>")

        # Only a follower that is killed leaves its parts behind.
        for how, left in (signal.SIGTERM, 0), (signal.SIGKILL, 1):
            follower = self.spawn_ctl("follow", "backup", "follow", CHAIN)
            self.eventually(uploads)
            follower.send_signal(how)
            follower.wait()
            self.assertEqual(uploads(), left)
            self.refuses("holds no backup chain", "backup", "list", CHAIN)
        self.assertGreater(self.add_cut(to=CHAIN)["bytes"], 64 << 20)
        self.restore(CHAIN, 1)
        self.assertEqual(self.ctl("export", "wallet").count('"state"'), 80_001)


if __name__ == "__main__":
    namespace.enter(*[seaweedfs.install] * (not IS_QUICK))
    unittest.main()
