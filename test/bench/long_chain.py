"""Measures a day's backup chain behind a slow stand-in for object storage.

    ninja -C BUILD_DIR wallet troupectl
    test/python test/bench/long_chain.py BUILD_DIR
"""

import sys
import threading
import time
import unittest
from pathlib import Path

import namespace

sys.path.append(str(Path(__file__).parents[1] / "faults"))
from scripted_s3 import Service  # noqa: E402
from wallet_case import WalletCase  # noqa: E402

CHAIN, INCREMENTS, DELAY = "s3://bucket/chain", 17_000, 0.1


class Measure(WalletCase):
    def make_chain(self) -> None:
        stop = threading.Event()

        def pay() -> None:
            while not stop.is_set():
                self.call(f"k{time.monotonic_ns() % 1000}", "Deposit", cents=1)

        payer = threading.Thread(target=pay)
        payer.start()
        follower = self.spawn_ctl("follow", "backup", "follow", "chain", "--every=1ms")
        while follower.poll() is None and self.log("follow").count("\n") <= INCREMENTS:
            time.sleep(0.2)
        follower.terminate()
        follower.wait()
        stop.set()
        payer.join()

    def test_chain(self) -> None:
        self.found(1)
        self.make_chain()
        service = Service(self)
        service.files = {f"chain/{path.name}": path.read_bytes()
                         for path in self.folder.glob("chain/*.cut")}
        service.page_size, service.delay = 1000, DELAY
        (self.folder / ".aws").mkdir()
        (self.folder / ".aws/credentials").write_text(
            "[default]\naws_access_key_id = id\naws_secret_access_key = SECRET\n")
        began = time.monotonic()
        self.assertFalse(self.add_cut(to=CHAIN)["full"])
        print(f"A follower's first cut after {len(service.files) - 2:,} increments: "
              f"{time.monotonic() - began:.1f} s")
        expected = sorted(self.ctl("export", "wallet").splitlines())
        began = time.monotonic()
        self.restore(CHAIN, 1)
        print(f"Their restore: {time.monotonic() - began:.0f} s; one request after "
              f"another would wait {len(service.files) * DELAY:,.0f} s")
        self.assertEqual(sorted(self.ctl("export", "wallet").splitlines()), expected)


if __name__ == "__main__":
    namespace.enter()
    unittest.main()
