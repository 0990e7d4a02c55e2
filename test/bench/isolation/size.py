"""Measures copies, splits and backups of much data on real nodes.

    ninja -C BUILD_DIR bench_isolation
    test/python test/bench/isolation/size.py BUILD_DIR PART [options]

memory     peak memory while one partition is copied, backed up and restored
splits     p99 before and during splits
backup     the rate of a full backup, idle and beside calls
increment  the size of an increment, and the bytes logged
object_storage  a full cut to SeaweedFS beside rclone, and the memory of troupectl
"""

import argparse
import json
import os
import shutil
import subprocess
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from statistics import median

import namespace
import seaweedfs
from harness import BUILD
from run import Cluster

CPU_TIME = "process_cpu_seconds_total"
SETTINGS = f"entity_memory = {128 << 20}"


def busy_seconds_in(cluster: Cluster, seconds: int) -> float:
    def used() -> float:
        return sum(cluster.metric(CPU_TIME, i) for i in cluster.nodes)

    before = used()
    time.sleep(seconds)
    return used() - before


def fill(cluster: Cluster, args: argparse.Namespace) -> None:
    step = min(20_000, (32 << 20) // args.state_bytes)
    for n in range(-(-(args.mib << 20) // (args.state_bytes * step))):
        cluster.call(f"feeder{n}", "Work", send=dict(
            prefix=f"{n:04}-", keys=step, count=step,
            work={"state_bytes": args.state_bytes}))
        cluster.eventually(
            lambda: int(cluster.call(f"{n:04}-{step - 1}", "Get").get("handled", 0)))
    while busy_seconds_in(cluster, 6) > 0.6:  # each applier has a round in that time
        pass
    os.sync()


def calls(cluster: Cluster, args: argparse.Namespace) -> float:
    return cluster.load(f"seconds: {args.seconds} rate: {args.rate} keys: 10000")[0]


def memory(cluster: Cluster, args: argparse.Namespace) -> None:
    @contextmanager
    def measured(name: str) -> Iterator[None]:
        for node in cluster.nodes.values():
            Path(f"/proc/{node.pid}/clear_refs").write_text("5")  # resets the peak
        began = time.monotonic()
        yield
        peak = cluster.largest_mib("VmHWM")
        print(f"{name}: {time.monotonic() - began:.0f} s, peak {peak:.0f} MiB")

    cluster.found(1, SETTINGS, partitions=1)
    fill(cluster, args)
    print(f"A node with one partition of {args.mib:,} MiB:",
          f"{cluster.largest_mib('VmRSS'):.0f} MiB resident")
    with measured("Its copy and move"):
        cluster.start(2)
        cluster.eventually(lambda: len(cluster.get("/v1/regions/subject")["hosts"]) > 1)
        cluster.ctl("--timeout", 900, "move", "subject", 0, "--to", "n2", "--wait")
    with measured("Its backup"):
        cluster.ctl("backup", "create", "backup")
    cluster.destroy()
    cluster.found(1, SETTINGS, partitions=1)
    with measured("Its restore"):
        cluster.ctl("backup", "restore", "backup")
        assert cluster.call("0000-0", "Get")["handled"] == "1"


def splits(cluster: Cluster, args: argparse.Namespace) -> None:
    cluster.found(3, SETTINGS, partitions=2)
    fill(cluster, args)
    before, during = [calls(cluster, args) for _ in range(3)], []
    cluster.ctl("region", "subject", "--partitions", 4)
    while "growing" in cluster.get("/v1/regions/subject"):
        during.append(calls(cluster, args))
    print(f"p99 of calls during splits: {median(during):.0f} ms;",
          f"before them {median(before):.0f}")


def backup(cluster: Cluster, args: argparse.Namespace) -> None:
    def rate() -> int:
        began = time.monotonic()
        size = json.loads(cluster.ctl("--json", "backup", "create", "backup"))["bytes"]
        took = time.monotonic() - began
        shutil.rmtree(cluster.folder / "backup")
        return int(size / took / 1e6)

    cluster.found(3, SETTINGS, partitions=9)
    fill(cluster, args)
    print(f"A full backup: {median(rate() for _ in range(3))} MB/s")
    with ThreadPoolExecutor() as pool:
        p99 = pool.submit(calls, cluster, args)
        time.sleep(1)
        print(f"The same beside calls: {rate()} MB/s, p99 {p99.result():.0f} ms")


def increment(cluster: Cluster, args: argparse.Namespace) -> None:
    def add_cut() -> tuple[int, float]:
        cut = json.loads(cluster.ctl("--json", "backup", "follow", "chain", "--once"))
        return cut["bytes"], cluster.metric("troupe_durable_bytes_total")

    cluster.found(3, SETTINGS, partitions=64)
    before = add_cut()[1]
    calls(cluster, args)
    size, after = add_cut()
    print(f"An increment: {size / (after - before):.2f} times the bytes logged")


def object_storage(cluster: Cluster, args: argparse.Namespace) -> None:
    def run(*command: str) -> list[float]:
        """The seconds, and the peak memory in KiB."""
        subprocess.run(["time", "-f", "%e %M", "-o", "cost", *command],
                       cwd=cluster.folder, stdout=subprocess.DEVNULL, check=True)
        return list(map(float, (cluster.folder / "cost").read_text().split()))

    server = seaweedfs.Server(cluster)
    ctl = str(BUILD / "runtime/ctl/troupectl"), "--addr", f"{cluster.host}:8101"
    rclone = "rclone", "-q", "--s3-env-auth", "--s3-endpoint", server.url
    cluster.found(3, SETTINGS, partitions=9)
    fill(cluster, args)
    cluster.ctl("backup", "follow", "chain", "--once")
    ours, theirs = [], []
    for n in range(3):
        ours.append(run(*ctl, "backup", "follow", f"s3://bucket/{n}", "--once"))
        theirs.append(run(*rclone, "copy", "chain", f":s3:bucket/copy{n}"))
    took, peer = (median(seconds for seconds, _ in runs) for runs in (ours, theirs))
    check = run(*ctl, "backup", "verify", "s3://bucket/0")
    print(f"A full cut of {args.mib:,} MiB to object storage: {took:.1f} s, rclone",
          f"{peer:.1f} s; peak {max(kib for _, kib in ours) / 1024:.0f} MiB,",
          f"to verify it {check[1] / 1024:.0f}")


def main() -> None:
    parts = {part.__name__: part
             for part in (memory, splits, backup, increment, object_storage)}
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("part", choices=parts)
    parser.add_argument("--mib", type=int, default=100, help="of all states")
    parser.add_argument("--state-bytes", type=int, default=200)
    parser.add_argument("--seconds", type=int, default=5, help="of each load")
    parser.add_argument("--rate", type=int, default=2000, help="calls a second")
    args = parser.parse_args()
    if args.part == "object_storage":
        namespace.enter(seaweedfs.install)
    with Cluster() as cluster:
        parts[args.part](cluster, args)


if __name__ == "__main__":
    main()
