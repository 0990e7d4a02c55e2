"""Calls from outside the cluster, on three nodes with durable entities.

    test/python test/clients/benchmark.py BUILD_DIR [Benchmark.test_NAME]

OLD_COUNTER names the program samples/counter of an earlier release, for comparison.
The HTTP load needs wrk. Each ratio comes from interleaved rounds.
"""

import json
import os
import re
import resource
import shutil
import socket
import statistics
import subprocess
import unittest

from client_case import ClientCase, RawClient

ROUNDS, SECONDS, WATCHERS = 5, 4, 5000
WRK_SCRIPT = """
local requests, at = {}, 0
function init(args)
  for n = 1, 1000 do requests[n] = wrk.format("POST", args[1] .. n, {}, args[2]) end
end
function request() at = at % 1000 + 1; return requests[at] end
"""


def report(rates):
    base = next(iter(rates.values()))
    for name, all_rounds in rates.items():
        ratios = sorted(x / y for x, y in zip(all_rounds, base))
        print(
            f"\n{name}: {statistics.median(all_rounds):,.0f} calls/s, "
            f"{statistics.median(ratios):.2f} times "
            f"({ratios[0]:.2f} to {ratios[-1]:.2f})"
        )


class Benchmark(ClientCase):
    def wrk(self, path, body):
        (self.folder / "wrk.lua").write_text(WRK_SCRIPT)
        for seconds in 2, SECONDS:  # the first run warms up
            output = subprocess.check_output(
                [
                    "wrk",
                    "-t1",
                    "-c256",
                    f"-d{seconds}s",
                    "--timeout=10s",
                    "-swrk.lua",
                    f"http://{self.host}:8101",
                    "--",
                    path,
                    json.dumps(body),
                ],
                cwd=self.folder,
                text=True,
            )
        self.assertNotRegex(output, "Non-2xx|Socket errors")
        return float(re.search(r"Requests/sec: *(\S+)", output)[1])

    @unittest.skipUnless(shutil.which("wrk"), "wrk is not installed")
    def test_http(self):
        rates, path = {}, "/v1/regions/counter/"
        for _ in range(ROUNDS):
            if old := os.environ.get("OLD_COUNTER"):
                self.program, self.flags = [old, "node", "--durable"], []
                self.found(3)
                rates.setdefault("earlier release", []).append(
                    self.wrk(
                        path + "send?key=k",
                        {"type": "counter.Add", "message": {"by": 1}},
                    )
                )
                self.destroy()
                del self.program, self.flags
            self.found(3, partitions=16)
            rates.setdefault("send", []).append(
                self.wrk(
                    path + "send?key=k", {"type": "tally.Add", "message": {"by": 1}}
                )
            )
            rates.setdefault("call", []).append(
                self.wrk(path + "call/tally.Add?key=k", {"by": 1})
            )
            self.destroy()
        report(rates)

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
        rates = {"inside the cluster": [], "client": [], "client through one node": []}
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
        report(rates)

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
        for watch in self.watch_by_events, self.watch_by_client:
            self.found(3, partitions=16)
            before = self.resident_kib()
            for i in range(WATCHERS):
                watch(f"k{i}")
            each = (self.resident_kib() - before) / WATCHERS
            print(f"\n{watch.__name__}: {each:.1f} KiB")
            self.destroy()


if __name__ == "__main__":
    unittest.main()
