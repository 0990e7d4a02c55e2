"""Nodes as processes on the loopback interface, and how to talk to them."""

import http.client
import json
import os
import random
import select
import shutil
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Callable, Sequence
from typing import Any

REGION = "counter"


def unwind_at_signals() -> None:
    """So that `finally` ends the nodes, which get no signal of the terminal."""
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda got, _: sys.exit(128 + got))


def begin(usage: str) -> str:
    """A script whose first argument is a build directory; returns that."""
    if any(word.startswith("-") for word in sys.argv[1:]):
        print(usage.strip())
        sys.exit(0 if sys.argv[1] in ("-h", "--help") else 2)
    unwind_at_signals()
    tree = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
    return sys.argv[1] if sys.argv[1:] else os.path.join(tree, "build", "quick")


def nats_server() -> str | None:
    """Debian's is not on everybody's path. None: there is none."""
    return shutil.which("nats-server",
                        path=os.environ.get("PATH", "") + ":/usr/sbin")


class Refused(Exception):
    """A node's answer that is no success; `code` is its error."""

    def __init__(self, status: int, body: str) -> None:
        try:
            answer = json.loads(body)
        except ValueError:
            answer = {}
        self.code = answer.get("error", f"status {status}")
        super().__init__(f"{self.code}: {answer.get('detail', body[:200])}")


class Client:
    """One kept connection to a node's HTTP interface; for one thread."""

    def __init__(self, port: int) -> None:
        self.connection = http.client.HTTPConnection("127.0.0.1", port,
                                                     timeout=20)

    def call(self, method: str, path: str, body: Any = None, once: str = "") -> str:
        # A node ends a connection that is idle for long, with the status 408.
        if (kept := self.connection.sock) and select.select([kept], [], [], 0)[0]:
            self.connection.close()
        try:
            self.connection.request(method, path,
                                    None if body is None else json.dumps(body),
                                    {"Idempotency-Key": once} if once else {})
            answer = self.connection.getresponse()
            text = answer.read().decode()
        except (OSError, http.client.HTTPException):
            self.connection.close()
            raise
        if answer.status == 408 and kept:  # just now
            self.connection.close()
            return self.call(method, path, body, once)
        if answer.status >= 300:
            raise Refused(answer.status, text)
        return text

    def get(self, path: str) -> Any:
        return json.loads(self.call("GET", path))

    def send(self, key: str, kind: str, message: Any, region: str = "",
             once: str = "") -> Any:
        """`once` is the idempotency key of a call to an entity."""
        return json.loads(self.call(
            "POST", f"/v1/regions/{region or REGION}/send?key={key}",
            {"type": kind, "message": message, "timeout_ms": 10_000}, once))

    def ping(self, key: str) -> Any:
        return json.loads(self.call(
            "POST", f"/v1/regions/{REGION}/ping?key={key}"))

    def partitions(self) -> Any:
        return self.get(f"/v1/regions/{REGION}")["partitions"]

    def events(self, since: int = 0) -> list[Any]:
        text = self.call("GET", f"/v1/events?follow=false&since={since}")
        return [json.loads(line) for line in text.splitlines()]


class Node:
    """A node's process."""

    def __init__(self, name: str, link_port: int, http_port: int) -> None:
        self.name = name
        self.link_port = link_port
        self.link = f"127.0.0.1:{link_port}"
        self.http_host = "127.0.0.1"
        self.http_port = http_port
        self.process: subprocess.Popen[bytes] | None = None
        self.ending = False  # somebody asked it to
        self.client = Client(http_port)

    def start(self, program: str, folder: str, join: Sequence[str], expect: int = 0,
              flags: Sequence[str] = (), verb: Sequence[str] = ("node",)) -> None:
        self.log = os.path.join(folder, self.name + ".log")
        command = [program, *verb, "--name", self.name, "--listen", self.link,
                   "--http", f"{self.http_host}:{self.http_port}",
                   "--data", os.path.join(folder, self.name),
                   "--join", ",".join(join), "--expect", str(expect), *flags]
        with open(self.log, "w") as log:
            # A session of its own: ctrl-C is for the show, which ends it.
            self.process = subprocess.Popen(command, stdout=log, stderr=log,
                                            stdin=subprocess.DEVNULL,
                                            start_new_session=True)

    def alive(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def leave(self) -> int:
        """As ctrl-C would; its exit code."""
        self.ending = True
        assert self.process
        self.process.terminate()
        return self.process.wait(timeout=60)

    def kill(self) -> None:
        self.ending = True
        if self.process is not None:
            self.process.kill()
            self.process.wait()

    def last_words(self) -> str:
        with open(self.log, errors="replace") as log:
            return "".join(log.readlines()[-3:]).strip()


class Nats:
    """A nats-server of its own."""

    def __init__(self, program: str, folder: str) -> None:
        self.port = free_ports(1)[0]
        host = "127.0.0.2"  # nobody else takes the port there while it is away
        self.address = host, self.port
        self.url = f"nats://{host}:{self.port}"
        self.command = [program, "-a", host, "-p", str(self.port), "-js",
                        "-sd", os.path.join(folder, "nats")]
        self.log = os.path.join(folder, "nats.log")
        self.start()

    def start(self) -> None:
        with open(self.log, "a") as log:
            self.process = subprocess.Popen(self.command, stdout=log, stderr=log)

    def listens(self) -> bool:
        with socket.socket() as line:
            return line.connect_ex(self.address) == 0

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()


class Cluster:
    """The nodes that were started, by name, in order."""

    def __init__(self, build: str, folder: str, flags: Sequence[str] = ()) -> None:
        self.flags = flags  # of every node
        self.program = os.path.join(build, "samples", "counter")
        self.verb = ["node"]  # the subcommand that runs a node, if there is one
        self.troupectl = os.path.join(build, "runtime", "ctl", "troupectl")
        self.folder = folder
        self.nodes: dict[str, Node] = {}

    def add(self, names: Sequence[str], expect: int = 0) -> list[Node]:
        return self.start(make_nodes(names), expect)

    def start(self, made: list[Node], expect: int) -> list[Node]:
        self.nodes.update({node.name: node for node in made})
        join = [node.link for node in self.nodes.values()]
        for node in made:
            node.start(self.program, self.folder, join, expect, self.flags, self.verb)
        return made

    def living(self) -> list[Node]:
        return [node for node in self.nodes.values() if node.alive()]

    def any(self) -> Client:
        return self.living()[0].client

    def stop(self) -> None:
        for node in self.nodes.values():
            node.kill()

    def ctl(self, *args: str, through: Node) -> tuple[int, str]:
        """Runs troupectl; its exit code and what it said."""
        done = subprocess.run(
            [self.troupectl, "--addr", f"127.0.0.1:{through.http_port}", *args],
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        return done.returncode, done.stdout

    def condition(self) -> str:
        """What each node says of the cluster, and logged last."""
        out = ""
        for node in self.living():
            code, nodes = self.ctl("--timeout", "2", "nodes", through=node)
            out += f"\n{node.name}:\n{nodes}{node.last_words()}\n"
        return out

    def wait(self, what: str, check: Callable[[], Any], seconds: float = 30,
             pause: float = 0.02) -> Any:
        """Asks until `check` says something true, and returns that."""
        end = time.monotonic() + seconds
        while True:
            try:
                if found := check():
                    return found
            except (OSError, http.client.HTTPException, Refused):
                pass  # not yet up, or not yet a member
            for node in self.nodes.values():
                if node.process and not node.alive() and not node.ending:
                    raise SystemExit(f"{node.name} exited unexpectedly, with "
                                     f"{node.process.returncode}:\n"
                                     + node.last_words())
            if time.monotonic() > end:
                raise SystemExit(f"timed out after {seconds} s waiting for {what}; the "
                                 f"load of this machine is "
                                 f"{os.getloadavg()[0]:.0f}\n"
                                 + self.condition())
            time.sleep(pause)


def make_nodes(names: Sequence[str]) -> list[Node]:
    ports = free_ports(2 * len(names))
    return [Node(name, ports[2 * i], ports[2 * i + 1]) for i, name in enumerate(names)]


def free_ports(count: int) -> list[int]:
    """Below those that the system gives to clients: none is in the way when a
    node comes back."""
    held: list[socket.socket] = []
    while len(held) < count:
        try:
            port = random.randrange(15000, 32000)
            held.append(socket.create_server(("127.0.0.1", port)))
        except OSError:
            pass
    ports = [one.getsockname()[1] for one in held]
    for one in held:
        one.close()
    return ports
