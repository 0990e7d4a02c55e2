"""Another build, such as one for another processor, takes over this build's data.

Usage: test/python other_build_test.py BUILD OTHER_BUILD"""

import subprocess
import sys
import unittest
from pathlib import Path

from wallet_case import WalletCase

OTHER = Path(sys.argv.pop(1)).resolve()
KEYS = [f"käy{number}" for number in range(200)]


class OtherBuild(WalletCase):
    def balances(self) -> list[str]:
        return sorted(self.ctl("export", "wallet").splitlines())

    def test_it_opens_the_data_and_joins_the_cluster(self) -> None:
        self.found(3)
        self.load(*({"key": key, "state": {"cents": 2**40}} for key in KEYS))
        self.ctl("compact")  # these are in RocksDB, and later ones in the log
        self.add_cut()
        self.add_cut()
        written = self.balances()
        self.assertEqual(len(written), len(KEYS) + 1)

        own, self.program = self.program, [str(OTHER / "samples/wallet")]
        self.kill(1, 2, 3)
        self.found(3)
        self.assertEqual(self.balances(), written)

        self.program = own
        self.kill(1)
        self.start(1)
        self.await_health()
        self.assertEqual(self.call("k", "Deposit", cents=1), 3)

        self.program = [str(OTHER / "samples/wallet")]
        subprocess.run([OTHER / "runtime/ctl/troupectl", "backup", "verify", "chain"],
                       cwd=self.folder, check=True)
        self.restore("chain", 1)
        self.assertEqual(self.balances(), written)


if __name__ == "__main__":
    unittest.main()
