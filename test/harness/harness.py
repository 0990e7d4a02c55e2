"""A test case with its own node processes on a private loopback address.

Usage of each test script: test/python SCRIPT BUILD_DIR [--quick] [unittest arguments]
"""

import hashlib
import http.client
import json
import os
import random
import resource
import shutil
import subprocess
import sys
import tempfile
import time
import unittest
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any, TypeVar
from unittest import mock

BUILD = Path(sys.argv.pop(1)).resolve()
IS_QUICK = "--quick" in sys.argv
if IS_QUICK:
    sys.argv.remove("--quick")
COUNTER = [str(BUILD / "samples/counter"), "node"]
Case = TypeVar("Case")
resource.setrlimit(resource.RLIMIT_CORE, (0, 0))


def quick(case: Case) -> Case:
    """Marks the one case of a feature that the quick tier runs too."""
    setattr(case, "is_quick", True)
    return case


class ClusterCase(unittest.TestCase):
    program = [str(BUILD / "test/faults/faults_node")]
    flags = ["--config", "node.toml"]
    token = ""  # for `request`
    founders = 1

    def __init_subclass__(cls) -> None:
        super().__init_subclass__()
        for name, case in list(vars(cls).items()):
            if IS_QUICK and name.startswith("test") and not hasattr(case, "is_quick"):
                setattr(cls, name, unittest.skip("long tier")(case))

    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.host = "127." + ".".join(str(random.randrange(1, 250)) for _ in "abc")
        self.nodes: dict[int, subprocess.Popen[bytes]] = {}
        self.is_supervised = False  # `eventually` restarts nodes that have ended
        self.exit_codes: list[int] = []

    def host_of(self, node: int) -> str:
        return self.host

    def spawn(self, name: str, *command: str) -> subprocess.Popen[bytes]:
        with (self.folder / f"{name}.log").open("a") as log:
            process = self.enterContext(subprocess.Popen(
                command, cwd=self.folder, stdout=log, stderr=log, umask=0o022))
        self.addCleanup(process.kill)
        return process

    def configure(self, settings: str = "", **app: Any) -> None:
        (self.folder / "node.toml").write_text(f"{settings}\n[app]\n" + "".join(
            f"{name} = {json.dumps(value)}\n" for name, value in app.items()))

    def allow(self, **callers: str) -> None:
        """Writes access.toml. Each caller's token is its name, and the first one
        makes this case's requests."""
        (self.folder / "access.toml").write_text("".join(
            f'[[caller]]\nname = "{name}"\n{rights}\n'
            f'token_sha256 = "{hashlib.sha256(name.encode()).hexdigest()}"\n'
            for name, rights in callers.items()))
        self.token = next(iter(callers))
        self.enterContext(mock.patch.dict(os.environ, TROUPE_TOKEN=self.token))

    def start(self, i: int, *flags: str) -> None:
        founders = range(1, self.founders + 1)
        self.nodes[i] = self.spawn(
            f"n{i}", *self.program, "--name", f"n{i}", "--data", f"n{i}",
            "--listen", f"{self.host_of(i)}:710{i}",
            "--http", f"{self.host_of(i)}:810{i}",
            "--join", ",".join(f"{self.host_of(n)}:710{n}" for n in founders),
            *self.flags, *flags,
            *(["--expect", str(self.founders)] if i in founders else []))

    def launch(self, count: int, settings: str = "", **app: Any) -> None:
        self.founders = count
        self.configure(settings, **app)
        for i in range(1, count + 1):
            self.start(i)

    def found(self, count: int, settings: str = "", **app: Any) -> None:
        self.launch(count, settings, **app)
        self.await_health()

    def kill(self, *numbers: int) -> None:
        for process in [self.nodes.pop(i) for i in numbers]:
            process.kill()
            process.wait()

    def destroy(self) -> None:
        """Ends all nodes, and deletes their data."""
        self.kill(*self.nodes)
        for data in self.folder.glob("n[0-9]"):
            shutil.rmtree(data)

    def restore(self, backup: str, count: int, *flags: str, **app: Any) -> str:
        """The manual's procedure. Returns the output of the restore."""
        self.destroy()
        self.launch(count, "await_restore = true", **app)
        self.eventually(lambda: "awaits the restore" in self.health() and all(
            self.request("/readyz", via=i)[0] == 200 for i in self.nodes))
        self.eventually(lambda: "does not have these regions" not in self.health())
        return self.ctl("backup", "restore", backup, *flags)

    def files_with(self, text: str) -> list[str]:
        return subprocess.run(
            ["grep", "-rlsF", text, *self.folder.glob("n[0-9]")],
            stdout=subprocess.PIPE, text=True).stdout.split()

    def log(self, name: str = "n[0-9]") -> str:
        return "".join(path.read_text(errors="replace")
                       for path in sorted(self.folder.glob(f"{name}.log")))

    def eventually(self, check: Callable[[], Any]) -> Any:
        deadline = time.monotonic() + float(os.environ.get("TROUPE_TEST_WAIT", 90))
        while not (result := check()):
            if time.monotonic() > deadline:
                self.fail(f"timed out\n{self.health()}" + "\n".join(
                    self.log(f"n{i}")[-2000:] for i in self.nodes))
            for i, process in list(self.nodes.items()):
                if self.is_supervised and process.poll() is not None:
                    self.exit_codes.append(process.returncode)
                    self.start(i)
            time.sleep(0.1)
        return result

    def ctl_command(self, *words: Any, via: Iterable[int] = ()) -> list[str]:
        addresses = ",".join(f"{self.host_of(i)}:810{i}" for i in via or self.nodes)
        return [str(BUILD / "runtime/ctl/troupectl"), "--addr", addresses,
                *map(str, words)]

    def try_ctl(self, *words: Any, via: Iterable[int] = (),
                stderr: int = subprocess.STDOUT) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            self.ctl_command(*words, via=via),
            cwd=self.folder, stdout=subprocess.PIPE, stderr=stderr, text=True)

    def spawn_ctl(self, name: str, *words: str) -> subprocess.Popen[bytes]:
        return self.spawn(name, *self.ctl_command(*words))

    def ctl(self, *words: Any, via: Iterable[int] = ()) -> str:
        result = self.try_ctl(*words, via=via)
        self.assertEqual(result.returncode, 0, result.stdout)
        return result.stdout

    def refuses(self, reason: str, *words: Any) -> None:
        result = self.try_ctl(*words)
        self.assertIn(reason, result.stdout)
        self.assertNotEqual(result.returncode, 0)

    def health(self) -> str:
        return self.try_ctl("health").stdout

    def await_health(self) -> None:
        for i in list(self.nodes):
            self.eventually(lambda: self.request("/readyz", via=i)[0] == 200
                            and self.try_ctl("health", via=[i]).returncode == 0)

    def request(self, path: str, body: Any = None, via: int = 0,
                once: str = "", token: str = "") -> tuple[int, str]:
        """POSTs the body, or GETs without one. Status 0: there was no answer."""
        headers = {"Idempotency-Key": once} if once else {}
        if token := token or self.token:
            headers["Authorization"] = f"Bearer {token}"
        via = via or min(self.nodes)
        connection = http.client.HTTPConnection(
            self.host_of(via), 8100 + via, timeout=40)
        try:
            connection.request("GET" if body is None else "POST", path,
                               json.dumps(body) if body else None, headers)
            response = connection.getresponse()
            return response.status, response.read().decode()
        except (OSError, http.client.HTTPException) as error:
            return 0, str(error)
        finally:
            connection.close()

    def get(self, path: str, body: Any = None) -> Any:
        """Repeats the request until it succeeds."""
        def answer() -> Any:
            status, text = self.request(path, body)
            return status == 200 and json.loads(text)
        return self.eventually(answer)

    def series(self, name: str, via: int = 0) -> dict[str, float]:
        """One node's series of a metric. The name may include the first labels."""
        prefix = name if "{" in name else name + "{"
        lines = self.request("/metrics", via=via)[1].splitlines()
        return {series: float(value)
                for series, _, value in (line.rpartition(" ") for line in lines)
                if series == name or series.startswith(prefix)}

    def metric(self, name: str, via: int = 0) -> float:
        found = self.series(name, via)
        self.assertTrue(found, f"there is no metric {name}")
        return sum(found.values())

    def order(self, key: str, fault: str = "", region: str = "actor",
              kind: str = "Order", timeout_ms: int = 30000) -> tuple[int, str]:
        return self.request(f"/v1/regions/{region}/send?key={key}", {
            "type": f"faults.{kind}", "message": {"fault": fault},
            "timeout_ms": timeout_ms})

    def read(self, key: str, region: str = "actor") -> Any:
        return self.get(f"/v1/regions/{region}/send?key={key}",
                        {"type": "faults.Get", "message": {}})

    def orders(self, key: str, region: str = "actor") -> int:
        return int(self.read(key, region)["message"].get("orders", 0))

    def key_per_partition(self) -> list[str]:
        keys = {self.read(f"k{n}")["partition"]: f"k{n}" for n in range(80)}
        return [keys[p] for p in range(12)]

    def events(self) -> str:
        return self.ctl("--json", "events")

    def fix_the_code(self) -> None:
        (self.folder / "fixed").touch()
