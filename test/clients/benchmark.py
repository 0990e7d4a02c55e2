"""Calls from outside the cluster, on three nodes with durable entities.

    test/python test/clients/benchmark.py BUILD_DIR [Benchmark.test_NAME]

The HTTP load needs wrk, and the dispatcher's share needs perf.
"""

import json
import re
import resource
import socket
import statistics
import subprocess
import time
import unittest
from collections import Counter
from pathlib import Path

from client_case import ClientCase, RawClient

ROUNDS, SECONDS, WATCHERS = 3, 4, 5000
THREADS = {
    "troupe.http": "`http_threads`",
    "troupe.read": "`link_threads`",
    "caf.multiplexer": "Processors",
    "troupe.link": "1",
    "troupe.log": "1",
    "troupe.store": "1",
}
DISPATCHER = re.compile(r"entity_client::(submit|on_reply)|dispatcher::")
WRK_SCRIPT = """
local requests, at = {}, 0
function init(args)
  for n = 1, 1000 do requests[n] = wrk.format("POST", args[1] .. n, {}, args[2]) end
end
function request() at = at % 1000 + 1; return requests[at] end
function done(all, latency)
  print(all.requests, latency:percentile(50), latency:percentile(99))
end
"""


def cpu_seconds_by_thread(pid):
    seconds = Counter()
    for task in Path(f"/proc/{pid}/task").iterdir():
        name = (task / "comm").read_text().strip()
        seconds[name] += int((task / "schedstat").read_text().split()[0]) / 1e9
    return seconds


class Benchmark(ClientCase):
    def wrk(self, connections, seconds=SECONDS):
        """Returns calls per second, their p50 and p99, and the p99 of the time by
        which this process oversleeps."""
        (self.folder / "wrk.lua").write_text(WRK_SCRIPT)
        load = subprocess.Popen(
            ["wrk", "-t1", f"-c{connections}", f"-d{seconds}s", "--timeout=10s",
             "-swrk.lua", f"http://{self.host}:8101", "--",
             "/v1/regions/counter/call/tally.Add?key=k", '{"by": 1}'],
            cwd=self.folder, stdout=subprocess.PIPE, text=True)
        delays = []
        while load.poll() is None:
            began = time.monotonic()
            time.sleep(0.01)
            delays.append((time.monotonic() - began - 0.01) * 1e6)
        output = load.communicate()[0]
        self.assertNotRegex(output, "Non-2xx|Socket errors")
        calls, p50, p99 = map(int, output.splitlines()[-1].split())
        return calls / seconds, p50, p99, statistics.quantiles(delays, n=100)[-1]

    def test_http(self):
        self.found(3, partitions=64)
        self.wrk(256)
        rounds = [{n: self.wrk(n) for n in (1, 16, 64, 256)} for _ in range(ROUNDS)]
        for n in rounds[0]:
            print(f"| {n} |", *(f"{statistics.median(column):,.0f} |"
                                for column in zip(*(one[n] for one in rounds))))

    def dispatcher_share(self, pid):
        """Of the process's CPU time."""
        perf = self.spawn("perf", "perf", "record", "-F200", "--call-graph=dwarf",
                          f"-p{pid}", "sleep", str(SECONDS))
        self.wrk(256)
        self.assertEqual(perf.wait(), 0, self.log("perf"))
        stacks = subprocess.check_output(
            ["perf", "script", "-Fip,sym", "--no-inline"], cwd=self.folder,
            text=True).split("\n\n")
        return sum(bool(DISPATCHER.search(stack)) for stack in stacks) / len(stacks)

    def test_threads(self):
        self.found(3, "link_threads = 2", partitions=64)
        self.wrk(256)
        pid = self.nodes[1].pid
        before = cpu_seconds_by_thread(pid)
        calls = self.wrk(256, 15)[0] * 15
        used = cpu_seconds_by_thread(pid) - before
        rows = [(f"`{name}`", count, used[name]) for name, count in THREADS.items()]
        rows.append(("The dispatcher, within the first three", "1",
                     used.total() * self.dispatcher_share(pid)))
        for name, count, seconds in rows:
            print(f"| {name} | {count} | {seconds / calls * 1e6:.1f} |",
                  f"{round(calls / seconds, -3):,.0f} |" if count == "1" else "|")

    def test_client(self):
        self.found(3, partitions=16)
        (self.folder / "inside.toml").write_text(
            "[app]\nlanes = 1024\npartitions = 16\n"
        )
        inside = self.enterContext(
            subprocess.Popen(
                [
                    *self.program,
                    "--name",
                    "inside",
                    "--data",
                    "inside",
                    "--config",
                    "inside.toml",
                    "--listen",
                    f"{self.host}:7109",
                    "--join",
                    f"{self.host}:7101",
                ],
                cwd=self.folder,
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=subprocess.DEVNULL,
                text=True,
            )
        )
        self.addCleanup(inside.kill)
        rates = {"A member of the cluster": [], "The C++ client": [],
                 "The C++ client, through one node": []}
        for i in range(ROUNDS):
            print(f"inside{i}/", SECONDS, file=inside.stdin, flush=True)
            results = [json.loads(inside.stdout.readline())]
            for way, variables in ("direct", {}), ("proxied", {"CALLER_PROXIED": "1"}):
                results.append(
                    json.load(
                        self.caller(
                            "entity", f"{way}{i}/", 1024, SECONDS, **variables
                        ).stdout
                    )
                )
            for all_rounds, counts in zip(rates.values(), results):
                self.assertEqual(
                    counts["wrong"] + counts["failed"] + counts["unknown"], 0
                )
                all_rounds.append(counts["ok"] / counts["seconds"])
        for name, all_rounds in rates.items():
            print(f"{name}: {statistics.median(all_rounds):,.0f} calls/s")

    def watch_by_events(self, key):
        connection = self.enterContext(socket.create_connection((self.host, 8101)))
        connection.sendall(
            f"GET /v1/regions/counter/watch?key={key} HTTP/1.1\r\n"
            "Host: localhost\r\n\r\n".encode()
        )
        with connection.makefile("rb") as lines:
            next(line for line in lines if line.startswith(b"data: "))

    def watch_by_client(self, key):
        raw = RawClient(self.host, 8101)
        self.addCleanup(raw.close)
        self.assertTrue(raw.ask(watch={"key": key.encode()}).HasField("state"))

    def test_watchers(self):
        """Each has its own connection and key."""
        _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
        for name, watch in (("event stream", self.watch_by_events),
                            ("client", self.watch_by_client)):
            self.found(3, partitions=16)
            before = self.resident_kib()
            for i in range(WATCHERS):
                watch(f"k{i}")
            each = (self.resident_kib() - before) / WATCHERS
            print(f"Memory of an idle watcher's {name}: {each:.1f} KiB")
            self.destroy()


if __name__ == "__main__":
    unittest.main()
