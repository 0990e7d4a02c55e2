"""Real nodes whose wall clocks are set through libfaketime."""

import glob
import re
import unittest
from pathlib import Path

from harness import quick
from ledger_case import LedgerCase

LIBRARIES = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")
TWO_DAYS = 2 * 86400


@unittest.skipUnless(LIBRARIES, "libfaketime is not installed")
class Clocks(LedgerCase):
    def set_clock(self, i: int, ahead_s: int) -> None:
        (self.folder / "next").write_text(f"{ahead_s:+}")
        (self.folder / "next").replace(self.folder / f"clock{i}")

    def start(self, i: int, *flags: str) -> None:
        self.program = [
            "env", f"LD_PRELOAD={LIBRARIES[0]}", "FAKETIME_CACHE_DURATION=1",
            f"FAKETIME_TIMESTAMP_FILE={self.folder}/clock{i}",
            "FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME_FORCE_MONOTONIC_FIX=0",
            *LedgerCase.program]
        super().start(i, *flags)
        for name in "faketime_shm", "sem.faketime_sem":  # a kill leaves these
            self.addCleanup(Path(f"/dev/shm/{name}_{self.nodes[i].pid}").unlink, True)

    def order_transfers(self) -> None:
        """Each key sets a timer for tomorrow, once."""
        for key in range(30):
            self.eventually(lambda: self.send(
                str(key), "Transfer", "once", to="x", delay_ms=86400_000)[0] == 200)

    def changes(self) -> set[str]:
        read = {"type": "ledger.Get", "message": {}}
        return {self.get(f"/v1/regions/account/send?key={n}", read)["message"][
            "changes"] for n in range(30)}

    @quick
    def test_one_clock_is_reported_and_a_majority_is_followed(self) -> None:
        for i in 1, 2, 3:
            self.set_clock(i, 0)
        self.found(3)
        self.order_transfers()
        self.set_clock(2, TWO_DAYS)
        self.eventually(lambda: re.search(r"n2 is 172\d{3} s ahead", self.health()))
        self.assertAlmostEqual(
            self.metric("troupe_clock_skew_seconds", 2), TWO_DAYS, delta=10)
        self.order_transfers()
        self.kill(2)
        self.start(2)
        self.eventually(lambda: self.request("/readyz", via=2)[0] == 200)
        self.order_transfers()
        self.assertEqual(self.changes(), {"1"})

        self.set_clock(3, TWO_DAYS)
        self.eventually(lambda: self.changes() == {"2"})
        self.eventually(lambda: re.search(r"n1 is 172\d{3} s behind", self.health()))
        self.set_clock(1, TWO_DAYS)
        self.await_health()
        self.assertIn("has jumped forward", self.log())

    def test_a_restart_with_two_clocks_trusts_neither_blindly(self) -> None:
        for i in 1, 2, 3:
            self.set_clock(i, 0)
        self.found(3)
        self.eventually(lambda: len(list(self.folder.glob("n?/last-time"))) == 3)
        for error, word in (-TWO_DAYS, "behind"), (TWO_DAYS, "ahead"):
            self.kill(*self.nodes)
            self.set_clock(2, error)
            self.start(1)
            self.start(2)
            self.eventually(lambda: re.search(f"n2 is [0-9]+ s {word}", self.health()))

    def test_a_start_in_the_past_is_reported(self) -> None:
        self.set_clock(1, 0)
        self.found(1)
        self.eventually((self.folder / "n1/last-time").exists)
        self.kill(1)
        self.set_clock(1, -TWO_DAYS)
        self.start(1)
        self.eventually(lambda: "has jumped back" in self.health())


if __name__ == "__main__":
    unittest.main()
