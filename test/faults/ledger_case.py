"""A cluster of ledger/main.cpp, and a client node that puts load on it."""

import json
import math
import shutil
import subprocess
import sys
from typing import Any

from harness import BUILD, ClusterCase


class LedgerCase(ClusterCase):
    program = [str(BUILD / "test/faults/ledger_node")]

    def send(self, key: str, kind: str, once: str = "",
             **fields: Any) -> tuple[int, str]:
        return self.request(f"/v1/regions/account/send?key={key}", {
            "type": f"ledger.{kind}", "message": fields, "timeout_ms": 30000},
            once=once)

    def start_client(self, partitions: int = 6) -> None:
        (self.folder / "client.toml").write_text(
            f"[app]\nclient = true\npartitions = {partitions}\n")
        shutil.rmtree(self.folder / "client", ignore_errors=True)
        with (self.folder / "client.log").open("a") as log:
            self.client = self.enterContext(subprocess.Popen(
                [*self.program, "--name", "client", "--data", "client",
                 "--config", "client.toml", "--listen", f"{self.host}:7109",
                 "--http", f"{self.host}:8109", "--join", f"{self.host}:7101"],
                cwd=self.folder, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                stderr=log, text=True))
        self.addCleanup(self.client.kill)

    def begin(self, *words: Any) -> None:
        print(*words, file=self.client.stdin, flush=True)

    def result(self) -> Any:
        assert self.client.stdout
        line = self.client.stdout.readline()
        self.assertTrue(line, self.log("client")[-2000:])
        return json.loads(line)

    def load(self, *words: Any) -> Any:
        self.begin(*words)
        return self.result()

    def stop_load(self) -> Any:
        (self.folder / "stop").touch()
        return self.result()

    def partitions(self) -> int:
        return len(self.get("/v1/regions/account")["partitions"])

    def imbalance(self) -> float:
        """The busiest node's load, relative to the best assignment's."""
        busy = [row["busy"] for row in self.get("/v1/load?limit=9999")["partitions"]]
        nodes = [row["busy"] for row in self.get("/v1/load")["nodes"]]
        best = max([sum(busy) / len(self.nodes), *busy])  # a lower bound
        return float(max(nodes) / best) if best else math.inf

    def delay_reads(self, milliseconds: int, of: str = ".sst") -> None:
        """Of files with `of` in their path. Nodes take that from the last call
        before their start."""
        path = self.folder / "delay"
        path.touch()
        with path.open("r+b") as file:
            file.write(milliseconds.to_bytes(8, sys.byteorder))
        self.program = [
            "env", f"LD_PRELOAD={BUILD}/test/chaos/harness/libchaos_slow_disk.so",
            f"SLOW_DISK={path}", f"SLOW_DISK_OF={of}", "SLOW_DISK_READS=1",
            *type(self).program]

    def delete_store(self, i: int) -> None:
        shutil.rmtree(self.folder / f"n{i}/entities", ignore_errors=True)

    def corrupt_store(self, i: int) -> None:
        for path in self.folder.glob(f"n{i}/entities/*/*.sst"):
            with path.open("r+b") as file:
                file.seek(path.stat().st_size // 2)
                file.write(b"damage")

    def resident_mib(self, i: int, field: str = "VmRSS") -> int:
        with open(f"/proc/{self.nodes[i].pid}/status") as status:
            return next(int(x.split()[1]) >> 10 for x in status if field in x)
