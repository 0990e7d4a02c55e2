"""Backups in object storage: a scripted service, and SeaweedFS."""

import os
import random
import signal
import time
import unittest
from collections.abc import Callable, Iterator
from typing import Any
from unittest import mock

import namespace
import seaweedfs
from harness import IS_QUICK, quick
from scripted_s3 import Answer, Request, Service
from wallet_case import WalletCase

CHAIN = "s3://bucket/ä b+c&d=e%/chain"


class Scripted(WalletCase):
    def issue(self, token: str, key_id: str = "id") -> None:
        (self.folder / ".aws").mkdir(exist_ok=True)
        (self.folder / "next").write_text(
            f"[default]\naws_access_key_id = {key_id}\naws_secret_access_key = SECRET\n"
            f"aws_session_token = {token}\n")
        (self.folder / "next").replace(self.folder / ".aws/credentials")

    @quick
    def test_a_follower_outlasts_throttling_and_its_credentials(self) -> None:
        service = Service(self)
        self.found(1)
        self.refuses("no credentials", "backup", "follow", CHAIN)
        self.issue("SECRET1")
        service.token = "SECRET1"
        service.errors = [(503, "SlowDown"), (500, "InternalError"),
                          (400, "ThrottlingException"), (200, "<")]
        for _ in range(4):
            self.add_cut("--sse-kms-key", "KEY", to=CHAIN)
        header = "x-amz-server-side-encryption"
        self.assertEqual(
            {(one.headers[header], one.headers[f"{header}-aws-kms-key-id"])
             for one in service.requests if one.method == "PUT"}, {("aws:kms", "KEY")})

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

    def serve(self) -> Service:
        self.issue("")
        self.found(1)
        return Service(self)

    def test_a_follower_warns_while_it_repeats_a_request(self) -> None:
        self.serve().errors = [(503, "SlowDown")] * 1000
        self.spawn_ctl("follow", "backup", "follow", CHAIN)
        self.eventually(lambda: "; trying again" in self.log("follow"))

    def test_a_follower_prunes_a_full_destination(self) -> None:
        service = self.serve()
        for _ in range(3):
            self.add_cut("--full", to=CHAIN)
        service.hook = lambda one: Answer(507) if one.method == "PUT" else None
        self.spawn_ctl("follow", "backup", "follow", CHAIN, "--keep", "1ms")
        self.eventually(lambda: len(self.rows(CHAIN)) == 2)

    @quick
    def test_a_cut_counts_only_if_the_service_confirms_it(self) -> None:
        service = self.serve()
        for status, reason in (403, "status 403"), (200, "has not confirmed"):
            service.hook = lambda one: Answer(status) if one.method == "PUT" else None
            for verb in ["follow", "--once"], ["create"]:
                self.refuses(reason, "--timeout", 1, "backup", *verb, CHAIN)
        self.assertEqual(self.metric("troupe_backup_age_seconds"), -1)

    def test_an_upload_in_parts_ends_only_with_its_result(self) -> None:
        service = self.serve()
        draw = random.Random(1)
        for _ in range(2):
            self.load(*({"key": draw.randbytes(500).hex(), "state": {"cents": 1}}
                        for _ in range(10_000)))

        def never_completes(request: Request) -> Answer | None:
            is_end = request.method == "POST" and "uploadId" in request.query
            return Answer(200, [b'<?xml version="1.0"?> ']) if is_end else None

        def completes_slowly(request: Request) -> Answer | None:
            def pieces() -> Iterator[bytes]:
                for _ in range(5):
                    time.sleep(1.5)
                    yield b" "
                yield from service.answer(request).body
            return never_completes(request) and Answer(200, pieces())

        def loses_its_answer(request: Request) -> Answer | None:
            is_first = never_completes(request) and service.parts
            return is_first and service.answer(request) and Answer(500) or None

        service.hook = never_completes
        self.refuses("has not confirmed",
                     "--timeout", 2, "backup", "follow", CHAIN, "--once")
        self.assertEqual(self.metric("troupe_backup_age_seconds"), -1)
        for service.hook in completes_slowly, loses_its_answer:
            self.ctl("--timeout", 3, "backup", "follow", CHAIN, "--once", "--full")
        self.assertEqual(len(service.files), 2)
        self.ctl("backup", "verify", CHAIN)

    def test_credentials_may_be_renewed_in_steps(self) -> None:
        service = self.serve()
        steps: list[Callable[[], object]] = [
            lambda: self.issue("", "half-written"),
            lambda: (self.folder / ".aws/credentials").write_text("[defau")]

        def renew(_: Request) -> None:
            if steps:
                steps.pop(0)()

        service.hook = renew
        self.assertIn("the earlier credentials", self.ctl("backup", "create", CHAIN))
        self.issue("")
        self.ctl("backup", "verify", CHAIN)

    @quick
    def test_a_follower_builds_on_no_missing_cut(self) -> None:
        service = self.serve()
        self.spawn_ctl("follow", "backup", "follow", CHAIN, "--every", "100ms")
        for cuts, lost in (1, 0), (3, -1):
            self.eventually(lambda: f"cut {cuts} " in self.log("follow"))
            del service.files[sorted(service.files)[lost]]
            self.call("k", "Deposit", cents=1)
            self.eventually(lambda: f"full cut {cuts + 1} " in self.log("follow"))
            self.call("k", "Deposit", cents=1)

    def test_a_follower_continues_a_long_chain_from_its_end(self) -> None:
        service = self.serve()
        service.page_size = 20
        keys = [f"k{n}" for n in range(40)]
        self.call("unchanged", "Deposit", cents=1)
        self.add_cut(to=CHAIN)
        for key in keys[:5]:  # only early increments have these
            self.call(key, "Deposit", cents=1)
        follower = self.spawn_ctl("follow", "backup", "follow", CHAIN, "--every", "1ms")
        while len(service.files) < 700:
            self.call("k", "Deposit", cents=1)
        follower.terminate()
        follower.wait()
        for key in keys[3:]:
            self.call(key, "Deposit", cents=1)
        service.requests.clear()
        self.assertFalse(self.add_cut(to=CHAIN)["full"])
        self.assertLess(sum(bool(one.key) for one in service.requests), 530)
        self.assertEqual(len(self.rows(CHAIN, "--all")), len(service.files))
        expected = sorted(self.ctl("export", "wallet").splitlines())
        last = max(service.files).rpartition("/")[2]

        early = sorted(service.files)[3]
        intact, service.files[early] = service.files[early], b"damaged"
        follower = self.spawn_ctl("again", "backup", "follow", CHAIN, "--every", "50ms")
        self.eventually(lambda: "full cut" in self.log("again"))
        follower.terminate()
        follower.wait()
        service.files[early] = intact
        self.restore(CHAIN, 1, "--cut", last)
        self.assertEqual(sorted(self.ctl("export", "wallet").splitlines()), expected)

    def test_archives_and_old_versions_are_named(self) -> None:
        service = self.serve()
        cuts = [self.add_cut("--full", to=CHAIN) for _ in range(2)]
        service.archived = set(service.files)
        self.assertIn("archived in GLACIER", self.ctl("backup", "list", CHAIN))
        self.refuses("restore-object", "backup", "verify", CHAIN)
        service.archived = set()
        service.hook = lambda one: (Answer(headers={"x-amz-delete-marker": "true"})
                                    if one.method == "DELETE" else None)
        self.assertIn("NoncurrentVersionExpiration",
                      self.ctl("backup", "prune", CHAIN, "--before", cuts[1]["time"]))


class Settings(WalletCase):
    KEYS = "aws_access_key_id = id\naws_secret_access_key = SECRET\n"

    def setUp(self) -> None:
        super().setUp()
        self.other, self.service = Service(self, 8334), Service(self)
        del os.environ["AWS_ENDPOINT_URL"]
        (self.folder / ".aws").mkdir()

    def list_with(self, config: str, credentials: str, **variables: str) -> str:
        self.service.requests.clear()
        for name, text in ("config", config), ("credentials", credentials):
            (self.folder / ".aws" / name).write_bytes(text.encode())
        with mock.patch.dict(os.environ, variables):
            result = self.try_ctl("--timeout", 1, "backup", "list", CHAIN, via=[1])
        self.assertEqual(self.other.requests, [])
        self.assertNotIn("SECRET", result.stdout)
        return result.stdout

    @quick
    def test_the_shared_files_are_read_as_by_the_aws_cli(self) -> None:
        right, wrong = (f"endpoint_url = {one.url}\n"
                        for one in (self.service, self.other))
        own, keys = "region = here\n" + right, "[default]\n" + self.KEYS
        name = "a long name " * 9 + "end"
        self.service.token = "t" * 5000
        token = f"aws_session_token = {self.service.token}\n"
        variables: Any
        for config, credentials, variables in (
                (f"\ufeff# a\r\n[default]\r{own}", keys, {}),
                (f"[profile default]\n{own}s3 =\n  a = 1\n\n  b = 2\n", keys, {}),
                (f"[default]\n  REGION: here\n  {right}", keys, {}),
                (f"[DEFAULT]\n{own}[default]\n[other]\na = b\n  c\n", keys, {}),
                (f"[default]\n{own}s3 =\n  addressing_style = virtual\n", keys, {}),
                (f"[default]\nregion = there\n{wrong}", keys + own, {}),
                (f"[default]\nregion = here\n{wrong}services = a\n[services a]\n"
                 f"sqs =\n  {wrong}s3 =\n  {right}", keys, {}),
                (f"[default]\n{wrong}[profile '{name}']\n{own}",
                 f"[{name}]\n{self.KEYS}", {"AWS_PROFILE": name}),
                (f"[default]\n{wrong}", keys,
                 {"AWS_ENDPOINT_URL_S3": self.service.url, "AWS_REGION": "here"})):
            with self.subTest(config):
                self.assertIn("holds no backup chain",
                              self.list_with(config, credentials + token, **variables))
                self.assertEqual(self.service.requests[0].region, "here")

    @quick
    def test_what_is_not_understood_is_refused(self) -> None:
        start = f"[default]\nendpoint_url = {self.other.url}\n"
        keys, host = "[default]\n" + self.KEYS, self.other.url.removeprefix("http://")
        variables: Any
        for reason, config, credentials, variables in (
                ("https://HOST", start, keys, {"AWS_ENDPOINT_URL": host}),
                ("https://HOST", start, keys, {"AWS_ENDPOINT_URL": f"http://a@{host}"}),
                ("region is not a name", start, keys, {"AWS_REGION": "a.example/"}),
                ("does not exist", start, keys, {"AWS_PROFILE": "typo"}),
                ("does not exist", start + "services = typo\n", keys, {}),
                ("role_arn", start + "role_arn = arn\n", keys, {}),
                ("addressing_style",
                 start + "s3 =\n  addressing_style = x\n", keys, {}),
                ("within its setting s3",
                 f"[default]\ns3 =\n  endpoint_url = {self.other.url}\n", keys, {}),
                ("line 3", start + "endpoint_url = again\n", keys, {}),
                ("line 3",
                 f"[default]\nendpoint_url =\n  {self.other.url}\n", keys, {}),
                ("has both", start + "[profile default]\n", keys, {}),
                ("not expanded", start, keys, {"AWS_CONFIG_FILE": "$HOME/config"}),
                ("line 1", start, self.KEYS, {}),
                ("has quotes", start, keys.replace("SECRET", '"SECRET"'), {}),
                ("a comment", start, keys.replace("SECRET", "SECRET # mine"), {})):
            with self.subTest(reason):
                self.assertIn(reason, self.list_with(config, credentials, **variables))

    @quick
    def test_the_bucket_can_be_part_of_the_host(self) -> None:
        self.list_with("[default]\ns3 =\n  addressing_style = virtual\n"
                       "endpoint_url = http://storage.test\n",
                       "[default]\n" + self.KEYS, http_proxy=self.service.url)
        self.assertEqual(self.service.requests[0].host, "bucket.storage.test")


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
