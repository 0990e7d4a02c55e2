"""Reports memory, failover and rates with many entities of 200 bytes.

TROUPE_BENCH_KEYS sets their number. Use an optimised build."""

import glob
import os
import shutil
import subprocess
import unittest

from ledger_case import LedgerCase

KEYS, PARTITIONS = int(os.environ.get("TROUPE_BENCH_KEYS", 10_000_000)), 64


class Bench(LedgerCase):
    def report(self, label: str, *command: object) -> None:
        done = self.load(*command)
        print(f"{label}: {done['changes'] / done['seconds']:,.0f} calls/s,",
              f"{done['refused']:,} refused", flush=True)

    def failovers(self, label: str) -> None:
        times = []
        for i in 1, 2, 3:
            self.await_health()
            self.ctl("rebalance", "--wait")
            self.kill(i)
            times.append(self.load("fill", 1000, 0, 1000, 0)["seconds"])
            self.start(i)
        least, most = f"{min(times):.1f}", f"{max(times):.1f}"
        span = least if least == most else f"{least} to {most}"
        print(f"From `kill -9` until all partitions answer, {label}: {span} s",
              flush=True)
        self.await_health()
        self.ctl("rebalance", "--wait")

    def test_entities(self) -> None:
        self.delay_reads(0)
        self.found(3, partitions=PARTITIONS)
        self.start_client(PARTITIONS)
        self.load("sum")
        self.failovers("empty")
        self.report("New entities", "fill", KEYS, 0, 8192, 0)
        self.report("Updates of all keys", "write", KEYS, 20, 1024, 0)
        self.report("The same, 64 outstanding", "write", KEYS, 10, 64, 0)
        self.delay_reads(1)
        self.report("The same, if each read takes 1 ms", "write", KEYS, 10, 64, 0)
        self.delay_reads(0)
        peak = max(self.resident_mib(i, "VmHWM") for i in self.nodes)
        print(f"Peak memory of the largest node: {peak} MiB")
        self.failovers("full")

    def test_postgresql(self) -> None:
        """The same update on one server without replicas."""
        programs = max(glob.glob("/usr/lib/postgresql/*/bin"), default="")
        if not programs:
            self.skipTest("PostgreSQL is not installed")
        user = "nobody" if os.getuid() == 0 else None  # it refuses to run as root
        if user:
            shutil.chown(self.folder, user)

        def run(program: str, *arguments: str) -> str:
            return subprocess.check_output(
                [f"{programs}/{program}", *arguments], cwd=self.folder, user=user,
                env={"PGHOST": str(self.folder), "PGDATA": "data",
                     "PGDATABASE": "postgres"}, text=True)

        run("initdb")
        run("pg_ctl", "start", "-l", "log", "-o",
            f"-h '' -k {self.folder} -B 256MB -c max_wal_size=8GB")
        self.addCleanup(run, "pg_ctl", "stop", "-m", "immediate")
        run("psql", "-c", "create table account as select id, 0::bigint as changes, "
            f"repeat('x', 194) as note from generate_series(1, {KEYS}) id",
            "-c", "alter table account add primary key (id)",
            "-c", "vacuum analyze", "-c", "checkpoint")
        (self.folder / "update").write_text(
            f"\\set id random(1, {KEYS})\nupdate account set changes = changes + 1, "
            "note = repeat('x', 194) where id = :id;\n")
        report = run("pgbench", *"-n -f update -M prepared -c 64 -T 20".split())
        rate = float(report.split("tps = ")[1].split()[0])
        print(f"One PostgreSQL server, all keys, 64 outstanding: {rate:,.0f} updates/s")


if __name__ == "__main__":
    unittest.main()
