"""What an import accepts, refuses and warns of."""

import gzip
import json
import signal
import subprocess
import unittest
from typing import Any

from harness import BUILD, ClusterCase, quick

RECORDS: list[Any] = [
    {"key": key, "state": {"cents": "5"}} for key in ("a", 'b"}]', "c\\")]
TIMER = {"key": "a", "timer": "t", "due_ms": 4_000_000_000_000,
         "type": "wallet.Deposit", "value": {"cents": 1}}


def lines(*records: Any) -> bytes:
    return "".join(json.dumps(one) + "\n" for one in records).encode()


class Import(ClusterCase):
    program = [str(BUILD / "samples/wallet")]

    def setUp(self) -> None:
        super().setUp()
        self.found(1)

    def load(self, content: bytes, *flags: str) -> tuple[int, str]:
        (self.folder / "file").write_bytes(content)
        result = self.try_ctl("import", "wallet", "file", *flags)
        return result.returncode, result.stdout

    def erase(self, key: str) -> str:
        return self.ctl("entity", "wallet", key, "--erase")

    def stored(self) -> list[Any]:
        return sorted(map(json.loads, self.ctl("export", "wallet").splitlines()),
                      key=str)

    @quick
    def test_an_export_that_has_not_finished_is_refused(self) -> None:
        self.assertEqual(self.load(lines(*RECORDS))[0], 0)
        whole, saved = self.ctl("export", "wallet"), self.folder / "saved"
        command = self.ctl_command("export", "wallet")
        subprocess.run(["sh", "-ec", '"$@" >saved; "$@" >>saved', "-", *command],
                       cwd=self.folder, check=True)
        self.assertEqual(saved.read_text(), 2 * whole)
        subprocess.run(["sh", "-c", 'trap "" XFSZ; exec prlimit --fsize=80 "$@" >saved',
                        "-", *command], cwd=self.folder, capture_output=True)
        self.assertIn("has failed or was interrupted", self.load(saved.read_bytes())[1])

        self.nodes[1].send_signal(signal.SIGSTOP)
        with saved.open("w") as out, subprocess.Popen(command, stdout=out) as export:
            self.eventually(saved.read_bytes)
            export.kill()
        self.nodes[1].send_signal(signal.SIGCONT)
        self.erase("a")
        self.ctl("suspend", "wallet", 0)
        partial = self.try_ctl("--timeout", 1, "export", "wallet",
                               stderr=subprocess.DEVNULL)
        self.assertEqual(partial.returncode, 1)
        self.ctl("resume", "wallet", 0)
        for end in saved.read_bytes(), partial.stdout.encode():
            for content in (data := whole.encode() + end), gzip.compress(data):
                self.assertIn("has failed or was interrupted", self.load(content)[1])
        self.assertEqual(self.stored(), RECORDS[1:])
        piped = subprocess.run(self.ctl_command("import", "wallet", "-"), text=True,
                               input=partial.stdout, capture_output=True)
        self.assertIn("has failed or was interrupted", piped.stderr)

    @quick
    def test_each_form_of_a_file_gives_the_same_data(self) -> None:
        array = json.dumps(RECORDS, indent=2).encode()
        objects = "".join(json.dumps(x, indent=2) + "\r\n" for x in RECORDS).encode()
        for content in (lines(*RECORDS), json.dumps(RECORDS).encode(), array, objects,
                        b"".join(gzip.compress(lines(x)) for x in RECORDS),
                        gzip.compress(array + 200_000 * b" ")):
            self.assertIn("would import 3 records", self.load(content, "--dry-run")[1])
            self.assertEqual(self.stored(), [])
            self.assertEqual(self.load(content)[0], 0)
            self.assertEqual(self.stored(), RECORDS)
            for one in RECORDS:
                self.assertIn("are erased", self.erase(one["key"]))
        self.assertIn("nothing was stored", self.erase("a"))

    def test_wrong_data_is_refused_by_its_cause(self) -> None:
        for cause, content in [
            ("CSV", b"key,cents\na,5\n"),
            ("not UTF-8", lines(*RECORDS).decode().encode("utf-16")),
            ("ends unexpectedly", json.dumps(RECORDS).encode()[:-1]),
            ("unexpected end", gzip.compress(lines(*RECORDS))[:-9]),
            ("data check", gzip.compress(3000 * lines(*RECORDS))[:-8] + bytes(8)),
            ("not an intact", gzip.compress(lines(*RECORDS)) + lines(TIMER)),
            ("cents", b'{"key": "a", "state": {"cents": 1, "cents": 2}}'),
            ("key", b'{"key": "a", "key": "b", "state": {}}'),
            ("not a valid wallet.Balance", lines({"key": "a", "state_hex": "ff"})),
            ("no handler", lines({**TIMER, "type": "wallet.Balance"})),
            ("needs a name", lines({**TIMER, "timer": ""})),
            ("line 2", lines(RECORDS[0], {"key": 2000 * "k", "state": {}})),
        ]:
            for status, output in self.load(content, "--dry-run"), self.load(content):
                self.assertIn(cause, output)
                self.assertNotEqual(status, 0, output)
                self.assertEqual(self.stored(), [])

    def test_doubtful_data_is_stored_with_warnings(self) -> None:
        self.assertNotIn("warning", self.load(lines(*RECORDS, TIMER))[1])
        status, output = self.load(lines(
            *RECORDS, {"key": "a", "state": {"cents": 9}},
            {**TIMER, "due_ms": 1_800_000_000}))
        self.assertEqual(status, 0)
        self.assertRegex(output, "repeat an earlier key.*1 in all, the first in line 4")
        self.assertRegex(output, "already due.*line 5")
        self.eventually(
            lambda: self.stored()[0] == {"key": "a", "state": {"cents": "10"}})


if __name__ == "__main__":
    unittest.main()
