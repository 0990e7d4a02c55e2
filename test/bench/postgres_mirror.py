"""Measures the PostgreSQL mirror of three real nodes.

    ninja -C BUILD_DIR postgres_node
    test/python test/bench/postgres_mirror.py BUILD_DIR [Measure.test_PART]

load      rows per second of a load, in alternating rounds with COPY
failover  the time until rows arrive again
loss      the time until health reports an emptied table, without any change
refused   the lag of a healthy row, without and with 10,000 refused ones
"""

import time
import unittest
from collections import defaultdict
from collections.abc import Callable
from statistics import median, quantiles

from postgresql import MirrorCase

ROWS, ROUNDS = 500_000, 3
# The owner's row stays. Its loss would start a second load.
EMPTY_TABLE = """CREATE TEMP TABLE kept AS SELECT * FROM copy WHERE state IS NULL;
    TRUNCATE copy; INSERT INTO copy TABLE kept; DROP TABLE kept; CHECKPOINT"""
TEXT = "x" * 100


def seconds_of(work: Callable[[], object]) -> float:
    began = time.monotonic()
    work()
    return time.monotonic() - began


class Measure(MirrorCase):
    def await_load(self) -> None:
        while (view := self.status())["unsent"] > 0 or view["visited"] < ROWS:
            time.sleep(0.05)

    def test_load(self) -> None:
        self.found(3, postgres=self.where, partitions=16)
        self.load(map(str, range(ROWS)), text=TEXT, count=7, cents=12345)
        self.eventually(lambda: len(self.rows()) == ROWS)
        dump = f"{self.server.folder}/dump"
        self.sql(f"COPY (SELECT * FROM copy WHERE state IS NOT NULL) TO '{dump}'")

        def mirror() -> None:
            self.ctl("views", "row", "--rebuild", "copy")
            self.await_load()

        works = {"the mirror": mirror,
                 "`COPY`": lambda: self.sql(f"COPY copy FROM '{dump}'")}
        rates: dict[str, list[float]] = {name: [] for name in works}
        for name in [*works] * ROUNDS:
            self.ctl("views", "row", "--wait")
            self.sql(EMPTY_TABLE)
            rates[name].append(ROWS / seconds_of(works[name]))
            self.assertEqual(self.sql("SELECT count(state) FROM copy"), [str(ROWS)])
        for name, values in rates.items():
            print(f"First load by {name}: {median(values):,.0f} rows/s")

    def fail_over(self, fault: str) -> None:
        standby = self.add_standby()
        self.found(3, postgres=self.where, partitions=16)
        keys = [str(n) for n in range(1000)]
        self.load(keys, text="before")
        self.eventually(lambda: len(self.rows()) == len(keys))
        if fault == "freeze":
            self.enterContext(self.frozen())
        else:
            self.make_read_only()
        self.load(keys, text="after")
        self.promote(standby)
        expected = dict.fromkeys(keys, {"text": "after"})
        seconds = seconds_of(lambda: self.eventually(lambda: self.rows() == expected))
        print(f"Until all rows arrive after a {fault}: {seconds:.1f} s")

    def test_failover_planned(self) -> None:
        self.fail_over("switchover")

    def test_failover_frozen(self) -> None:
        self.fail_over("freeze")

    def test_loss(self) -> None:
        self.found(3, postgres=self.where, partitions=16)
        times = []
        for number in range(ROUNDS):  # each begins just after a batch, the worst case
            self.load(map(str, range(20_000)), count=number)
            self.ctl("views", "row", "--wait")
            self.sql("TRUNCATE copy")
            times.append(seconds_of(
                lambda: self.eventually(lambda: "is stale" in self.health())))
            self.await_health()
        print(f"Until health reports a loss: at most {max(times):.0f} s")

    def lags_ms(self) -> list[float]:
        """From the start of a call until the server inserts its row."""
        rows, began = len(self.rows()), time.time()
        for _ in range(200):
            self.put(f"at {time.time()}", text=TEXT)
            time.sleep(0.005)
        self.eventually(lambda: len(self.rows()) == rows + 200)
        return list(map(float, self.sql(
            "SELECT 1000 * (extract(epoch FROM arrived) - substr(key, 4)::numeric) "
            f"FROM copy WHERE key LIKE 'at %' AND key >= 'at {began}'")))

    def test_refused(self) -> None:
        self.found(3, postgres=self.where, partitions=16)
        self.put("first", text="")
        self.eventually(self.rows)
        self.sql("ALTER TABLE copy ADD CHECK (key NOT LIKE 'bad%'), "
                 "ADD arrived timestamptz DEFAULT clock_timestamp()")
        lags: dict[str, list[float]] = defaultdict(list)
        for number in range(ROUNDS):
            lags["without refused rows"] += self.lags_ms()
            self.load((f"bad{n}" for n in range(10_000)), text=TEXT, count=number)
            lags["while 10,000 refused rows are being found"] += self.lags_ms()
            self.eventually(lambda: self.status().get("refused") == 10_000)
            lags["beside 10,000 refused rows"] += self.lags_ms()
            self.ctl("views", "row", "--skip", "copy")
        for name, values in lags.items():
            print(f"Lag {name}: p50 {median(values):.1f} ms, "
                  f"p90 {quantiles(values, n=10)[-1]:.0f} ms")


if __name__ == "__main__":
    unittest.main()
