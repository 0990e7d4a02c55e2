"""The data directories and backups of all releases open whole."""

import json
import subprocess
import tarfile
import unittest
from pathlib import Path

from harness import BUILD, COUNTER, ClusterCase, quick


class OldData(ClusterCase):
    founders = 3

    def unpack(self, release: str, part: str) -> None:
        with tarfile.open(Path(__file__).with_name(f"{release}.tar.xz")) as archive:
            archive.extractall(self.folder / "old")
        for one in (self.folder / "old" / part).iterdir():
            one.rename(self.folder / one.name)

    def start_nodes(self, *numbers: int) -> None:
        for i in numbers:
            self.start(i)
        for i in numbers:
            self.eventually(lambda: self.request("/readyz", via=i)[0] == 200)


class Counters(OldData):
    program = COUNTER
    flags = ["--partitions", "24"]

    def total(self, key: str) -> int:
        reply = self.get(f"/v1/regions/counter/send?key={key}",
                         {"type": "counter.Get", "message": {}})
        return int(reply["message"].get("total", 0))

    @quick
    def test_97db82d(self) -> None:
        self.unpack("97db82d", "restarted")
        self.start_nodes(1, 2, 3)
        self.assertEqual([self.total(f"key{n}") for n in range(300)],
                         list(range(1, 301)))
        status = self.get("/v1/status")
        self.assertEqual(status["map_level"], status["map_level_newest"])

    def test_600f44ab_without_one_member(self) -> None:
        self.flags = [*self.flags, "--durable"]
        self.unpack("600f44ab", "durable")
        self.start_nodes(1, 2)
        self.assertEqual([self.total(f"key{n}" + "x" * 900) for n in range(400)],
                         [30 * (n + 1) for n in range(400)])


class Wallets(OldData):
    program = [str(BUILD / "samples/wallet")]

    def await_records(self, name: str) -> None:
        def parsed(text: str) -> list[str]:
            """Without default values, which only an export has."""
            return sorted(
                json.dumps({k: v for k, v in record.items() if v}, sort_keys=True)
                for record in map(json.loads, text.splitlines()))
        expected = parsed((self.folder / name).read_text())
        self.assertGreater(len(expected), 100)
        self.eventually(lambda: parsed(self.try_ctl(
            "export", "wallet", stderr=subprocess.PIPE).stdout) == expected)

    def check(self, release: str) -> None:
        self.unpack(release, "wallet")
        self.configure()
        self.start_nodes(1, 2, 3)
        self.kill(1, 2, 3)  # while partitions convert
        self.start_nodes(1, 2, 3)
        for one in self.get("/v1/regions/wallet")["partitions"]:
            if one.get("suspended"):
                self.ctl("resume", "wallet", one["partition"])
        self.eventually(lambda: "growing" not in self.get("/v1/regions/wallet"))
        self.await_records("nodes.jsonl")
        for key in "old-parked", "new-parked":
            entity = self.get(f"/v1/regions/wallet/entity?key={key}")
            self.assertEqual(entity["parked_count"], 2)
        for backup in "backup", "chain":
            if (self.folder / backup).exists():
                self.restore(backup, 1)
                self.await_records(f"{backup}.jsonl")

    @quick
    def test_2498a174(self) -> None:
        self.check("2498a174")

    def test_d9c15c11(self) -> None:
        self.check("d9c15c11")

    def test_a0627170(self) -> None:
        self.check("a0627170")


if __name__ == "__main__":
    unittest.main()
