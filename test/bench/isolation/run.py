"""Measures on three real nodes what one key's trouble costs the others.

    ninja -C BUILD_DIR bench_isolation
    test/python test/bench/isolation/run.py BUILD_DIR PART [options]

neighbours  p99 of healthy calls and messages in a misbehaving key's partition
memory      node memory with few and with many pending messages
expiry      p99 before and while idempotency keys expire; needs libfaketime
messages    the rate of messages between healthy entities
"""

import argparse
import glob
import os
import subprocess
import time
from pathlib import Path
from statistics import median
from typing import Any

from harness import BUILD, ClusterCase

PROGRAM = str(BUILD / "test/bench/bench_isolation")
DAY = 86400
SMALL_CACHE = f"entity_memory = {32 << 20}"


def sends(count: int, work: str, keys: int = 1) -> str:
    return f'send {{ prefix: "bad" keys: {keys} count: {count} work {{ {work} }} }}'


# The Work, the first burst of calls, and further calls a second.
TROUBLES = {
    "slow-calls": ("sleep_ms: 10", 500, 200),
    "slow-messages": (sends(100, "sleep_ms: 10"), 50, 10),
    "poisoned": (sends(100, f'fails: true ballast: "{"x" * 1000}"'), 100, 20),
    "timer-loop": ("loops: true", 1, 0),
    "mail-loop": ("multiplies: true", 1, 0),
    "fan-out": (sends(40_000, "sleep_ms: 3", keys=40_000), 1, 0),
    "hanging-effects": ("hanging_effects: 10", 100, 10),
}


class Cluster(ClusterCase):
    program = [PROGRAM]

    def __enter__(self) -> "Cluster":
        self.setUp()
        return self

    def __exit__(self, *_: Any) -> None:
        self.doCleanups()

    def load(self, text: str) -> list[float]:
        return list(map(float, subprocess.check_output(
            [PROGRAM, "load", text],
            env={**os.environ, "TROUPE_ADDR": f"{self.host}:8101"}).split()))

    def call(self, key: str, kind: str, **fields: Any) -> Any:
        return self.get(f"/v1/regions/subject/send?key={key}",
                        {"type": f"isolation.{kind}", "message": fields}).get("message")

    def await_parked(self, count: int) -> None:
        self.eventually(lambda: count <= sum(
            self.metric("troupe_entity_parked_messages", i) for i in self.nodes))

    def largest_mib(self, field: str) -> float:
        texts = (Path(f"/proc/{x.pid}/status").read_text() for x in self.nodes.values())
        return max(int(text.split(field + ":")[1].split()[0]) for text in texts) / 1024

    def set_clocks(self, ahead_s: int) -> None:
        (self.folder / "next").write_text(f"{ahead_s:+}")
        (self.folder / "next").replace(self.folder / "clock")

    def found_with_false_clocks(self) -> None:
        libraries = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")
        self.assertTrue(libraries, "libfaketime is not installed")
        self.set_clocks(0)
        self.program = [
            "env", f"LD_PRELOAD={libraries[0]}", "FAKETIME_CACHE_DURATION=1",
            f"FAKETIME_TIMESTAMP_FILE={self.folder}/clock",
            "FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME_FORCE_MONOTONIC_FIX=0", PROGRAM]
        self.launch(3, SMALL_CACHE, partitions=16)
        for node in self.nodes.values():
            for name in "faketime_shm", "sem.faketime_sem":  # a kill leaves these
                self.addCleanup(Path(f"/dev/shm/{name}_{node.pid}").unlink, True)
        self.await_health()


def neighbours(args: argparse.Namespace) -> None:
    """The healthy keys and the bad one also share one client."""
    healthy = f"seconds: {args.seconds or 4} rate: {args.rate or 250} keys: 50 pings: 1"
    for name in args.troubles:
        work, burst, rate = TROUBLES[name]
        alone, beside = [], []
        for _ in range(args.rounds):
            with Cluster() as cluster:  # a new one, because the trouble never ends
                cluster.found(3, partitions=1)
                alone.append(cluster.load(f'name: "a" {healthy}'))
                beside.append(cluster.load(f'name: "b" {healthy} trouble {{ {work} }} '
                                           f"burst: {burst} trouble_rate: {rate}"))
                assert beside[-1][2] > 0, "no call of the bad key has succeeded"
        print(f"| `{name}` |", *(f"{median(x[column] for x in loads):.0f} |"
                                 for column in (0, 1) for loads in (alone, beside)))


def memory(args: argparse.Namespace) -> None:
    step = min(args.pending[0], 10_000)
    poison = dict(prefix="bad", keys=1000, count=step, work={"fails": True})
    sent = 0
    with Cluster() as cluster:
        cluster.found(3, SMALL_CACHE, partitions=16)
        for count in args.pending:
            while sent < count:
                cluster.call(f"feeder{sent}", "Work", send=poison)
                sent += step
                cluster.await_parked(sent - 100_000)
            cluster.await_parked(sent)
            time.sleep(args.seconds or 10)
            print(f"Memory of the largest node with {sent:,} pending messages:",
                  f"{cluster.largest_mib('VmRSS'):.0f} MiB", flush=True)


def p99_of_second_load(load: str, expires: bool) -> float:
    with Cluster() as cluster:
        cluster.found_with_false_clocks()
        began = time.time()
        cluster.load(f'name: "a" {load}')
        # The cluster gets 10 s to follow, and then the first key expires.
        goal = began + (DAY if expires else DAY / 2)
        cluster.set_clocks(round(goal - 10 - time.time()))
        cluster.eventually(lambda: cluster.call("a", "Get")["nowS"] >= goal)
        return cluster.load(f'name: "b" {load}')[0]


def expiry(args: argparse.Namespace) -> None:
    """Both measured loads begin with a store of the same size."""
    load = (f"seconds: {args.seconds or 25} rate: {args.rate or 3000} keys: 10000 "
            "has_idempotency_keys: true")
    runs = [(p99_of_second_load(load, False), p99_of_second_load(load, True))
            for _ in range(args.rounds)]
    before, after = (median(x[column] for x in runs) for column in (0, 1))
    print(f"p99 while idempotency keys expire: {after:.0f} ms; otherwise {before:.0f}")


def messages(args: argparse.Namespace) -> None:
    chains, rates = 2000, []
    with Cluster() as cluster:
        cluster.found(3, partitions=16)
        for end in map(str, range(args.rounds)):
            cluster.call("start", "Work", send=dict(
                prefix="hop", keys=chains, count=chains,
                work=dict(hops=args.hops, pings=end)))
            began = time.monotonic()
            cluster.eventually(
                lambda: len(cluster.call(end, "Get").get("pingDelaysMs", [])) >= chains)
            rates.append(chains * (args.hops + 2) / (time.monotonic() - began))
    print(f"Messages between durable entities: {median(rates):,.0f}/s")


def main() -> None:
    parts = {part.__name__: part for part in (neighbours, memory, expiry, messages)}
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("part", choices=parts)
    parser.add_argument("--troubles", nargs="+", choices=TROUBLES, default=TROUBLES)
    parser.add_argument("--rounds", type=int, default=3, help="the median is reported")
    parser.add_argument("--seconds", type=int, help="of each load or rest")
    parser.add_argument("--rate", type=int, help="healthy calls a second")
    parser.add_argument("--pending", type=int, nargs=2, default=[100_000, 10_000_000])
    parser.add_argument("--hops", type=int, default=250, help="of each message chain")
    args = parser.parse_args()
    parts[args.part](args)


if __name__ == "__main__":
    main()
