"""How each system is started and loaded. A measurement starts its processes,
and ends them."""

import json
import os
import shutil
import socket
import subprocess
import sys
import threading
import time
import urllib.error
import urllib.request

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.append(os.path.join(HERE, "..", "raft_peers"))

from process import Failure, Process, free_ports, say, wait_for  # noqa: E402
from rows import BASIC, LARGE, NODES, PARTITIONS, ROWS, TYPED


def stolen_seconds():
    """For how long the host of a virtual machine has run others in place of
    it, for each of its processors."""
    with open("/proc/stat") as stat:
        ticks = int(stat.readline().split()[8])
    return ticks / os.sysconf("SC_CLK_TCK") / os.cpu_count()


class Stage:
    """The processes of one measurement, and what they write."""

    def __init__(self, scratch, seconds, idle_partitions=200_000):
        self.log = os.path.join(scratch, "log")
        self.scratch = scratch
        self.seconds = seconds
        self.idle_partitions = idle_partitions
        self.data = os.path.join(scratch, "data")
        self.all = []

    def __enter__(self):
        os.mkdir(self.data)
        os.environ["TMPDIR"] = self.data
        return self

    def __exit__(self, *_):
        for x in reversed(self.all):
            x.end()
        del os.environ["TMPDIR"]
        shutil.rmtree(self.data, ignore_errors=True)

    def start(self, *command):
        self.all.append(Process(command, self.log))
        return self.all[-1]

    def serve(self, *command):
        """Starts one that says what its clients have to know."""
        line = self.start(*command).line(30)
        if not line.startswith("ready"):
            raise Failure(f"{command[0]}: said {line}")
        return line.split()[1:]

    def cpu(self):
        return sum(x.cpu() for x in self.all)

    def load(self, *command, during=lambda: None):
        """Runs a client; its figures, with the CPU of all processes."""
        client = self.start(*command, "--seconds", f"{float(self.seconds)}")
        return self.figures(client, during)

    def figures(self, client, during=lambda: None):
        line = client.line(60)
        before = self.cpu()
        stolen = stolen_seconds()
        if line == "begin":
            during()
            line = client.line(self.seconds + 30)
        if not line.startswith("end "):
            raise Failure(f"{client.command[0]}: said {line}")
        used = self.cpu() - before
        stolen = stolen_seconds() - stolen
        self.all.remove(client)
        client.end()
        out = json.loads(line[4:])
        if out.get("messages") == 0:
            raise Failure(f"{client.command[0]}: nothing arrived")
        if "messages" in out:
            out["cpu"] = used
            out["stolen"] = 100 * stolen / out["seconds"]
        return out


def flags(options):
    return [x for name, value in options.items()
            for x in (f"--{name}", str(value))]


class Program:
    """One with a program of this folder; it takes and gives a port."""

    packages = ""
    rows = BASIC + LARGE
    join = "--to"

    def __init__(self, build):
        self.path = f"{build}/test/bench/compare/bench_compare_{self.name}"

    def missing(self):
        return not os.path.exists(self.path)

    def options(self, row):
        """What all its processes are told."""
        return ROWS[row].options

    def serve(self, stage, options):
        """Starts those who answer; where the client finds them."""
        return stage.serve(self.path, "serve", *flags(options))[0]

    def relay(self, stage, owner, options):
        return stage.serve(self.path, "relay", *flags(options), self.join,
                           owner)[0]

    def measure(self, row, stage):
        """One system or several: figures by name."""
        if row == "idle":
            return {self.name: stage.figures(stage.start(
                self.path, "idle", "--partitions", str(stage.idle_partitions)))}
        return {self.name: self.ask(row, ROWS[row].what, stage)}

    def ask(self, row, what, stage, during=lambda: None):
        options = self.options(row)
        where = self.serve(stage, options)
        if row == "entry":
            where = self.relay(stage, where, options)
        return stage.load(self.path, what, *flags(options), self.join, where,
                          during=during)


LOCAL = {"1": "one receiver", "1000": "1,000 receivers"}


class Troupe(Program):
    name = "troupe"
    rows = BASIC + LARGE + PARTITIONS + NODES + ("local", "entry", "http",
                                                 "idle", "half-load")
    join = "--join"

    def prepare(self, stage):
        """Before anything of it starts."""

    def measure(self, row, stage):
        if row == "local":
            out = {}
            for count, label in LOCAL.items():
                found = stage.load(self.path, "local", "--partitions", count)
                out |= {f"{x}, {label}": y for x, y in found.items()}
            return out
        if row == "half-load":
            return self.half_load(stage)
        if row == "http":
            return self.http(stage)
        return super().measure(row, stage)

    def options(self, row):
        more = {"region": "entry"} if row == "entry" else {}
        return super().options(row) | more

    def serve(self, stage, options):
        first, http = stage.serve(self.path, "serve", "--http", 1,
                                  *flags(options))
        count = options.get("nodes", 1)
        for _ in range(count - 1):
            stage.serve(self.path, "serve", self.join, first, *flags(options))
        if count > 1:
            wait_for(lambda: is_spread(http, count), 60, "an even spread")
        return first

    def http(self, stage):
        """Its client is a program of its own."""
        options = flags(self.options("http"))
        _, http = stage.serve(self.path, "serve", "--http", 1)
        client = self.path.removesuffix(self.name) + "http"
        return {self.name: stage.load(client, "request", *options, "--to",
                                      http)}

    def half_load(self, stage):
        first = stage.serve(self.path, "serve", "--name", "a", "--http", "1")
        stage.serve(self.path, "serve", "--name", "b", "--join", first[0])
        moves = Moves(first[1])
        all_of = stage.load(self.path, "request", "--outstanding", "1024",
                            "--join", first[0])
        rate = all_of["messages"] / all_of["seconds"] / 2
        paced = [self.path, "paced", "--rate", f"{rate:.0f}",
                 "--join", first[0]]
        quiet = stage.load(*paced)
        moved = stage.load(*paced, during=moves.begin)
        moved["moves"] = moves.end()
        return {"troupe": quiet, "troupe, while partitions move": moved}


class Encrypted(Troupe):
    """The same over TLS."""

    name = "troupe-tls"
    rows = BASIC + ("entry",)

    def __init__(self, build):
        self.path = f"{build}/test/bench/compare/bench_compare_troupe"
        self.certifier = self.path

    def measure(self, row, stage):
        self.prepare(stage)
        return super().measure(row, stage)

    def prepare(self, stage):
        self.certs = {"certs": stage.scratch}
        subprocess.run([self.certifier, "certs", "--to", stage.scratch], check=True)

    def options(self, row):
        return super().options(row) | self.certs


def ask_http(http, path, post=False):
    asked = urllib.request.Request(f"http://{http}{path}",
                                   data=b"{}" if post else None)
    with urllib.request.urlopen(asked, timeout=10) as answer:
        return answer.read().decode()


def is_spread(http, count):
    """Whether so many nodes have about as many partitions each."""
    has = [x["partitions"].get("bench", 0)
           for x in json.loads(ask_http(http, "/v1/nodes"))["nodes"]]
    return len(has) == count and min(has) > 0.9 * sum(has) / count


class Moves:
    """Drains one node and balances again, over and over."""

    def __init__(self, http):
        self.http = http
        self.over = False
        self.thread = threading.Thread(target=self.run)
        self.begun = 0.0
        self.seen = 0
        self.done = 0

    def begin(self):
        self.count()
        self.done = 0
        self.begun = time.monotonic()
        self.thread.start()

    def end(self):
        """How many partitions were started elsewhere, a second."""
        self.over = True
        self.thread.join()
        return self.done / (time.monotonic() - self.begun)

    def count(self):
        for line in ask_http(
                self.http,
                f"/v1/events?follow=false&since={self.seen}").splitlines():
            event = json.loads(line)
            self.seen = max(self.seen, event.get("seq", 0))
            self.done += event["event"] == "partition_started"

    def run(self):
        while not self.over:
            for path in ("/v1/nodes/b/drain", "/v1/nodes/b/undrain",
                         "/v1/rebalance"):
                try:
                    ask_http(self.http, path, post=True)
                except urllib.error.HTTPError:
                    pass  # not yet: the next round asks again
                time.sleep(0.2)
                self.count()


class Asio(Program):
    name = "asio"
    rows = Program.rows + PARTITIONS + ("entry",)


class Typed(Troupe):
    name = "typed"
    rows = BASIC + LARGE + NODES + TYPED + ("http",)

    def measure(self, row, stage):
        options = flags(self.options(row))
        if row == "from-local":
            return {self.name: stage.load(self.path, "request", *options)}
        if row == "from-client":
            _, http = stage.serve(self.path, "serve", "--http", 1)
            return {self.name: stage.load(self.path, "request", *options,
                                          self.join, http)}
        return super().measure(row, stage)


class TypedEncrypted(Encrypted):
    name = "typed-tls"
    rows = BASIC

    def __init__(self, build):
        super().__init__(build)
        self.path = self.path.removesuffix("troupe") + "typed"


class Entities(Program):
    name = "entities"
    rows = BASIC + ("idle",)
    join = "--join"


class Least(Program):
    name = "least"
    rows = BASIC + PARTITIONS


class Grpc(Program):
    name = "grpc"
    packages = "libgrpc++-dev protobuf-compiler-grpc"
    rows = Program.rows + ("entry", "http")

    def measure(self, row, stage):
        if ROWS[row].what == "one-way":
            return {"grpc, stream": self.ask(row, "one-way", stage)}
        out = {"grpc, unary": self.ask(row, "request", stage)}
        if row not in ("entry", "http"):
            out["grpc, stream"] = self.ask(row, "stream", stage)
        return out


class Caf(Program):
    name = "caf"
    packages = "libcaf-dev"
    rows = Program.rows + ("idle",)


def listens(port):
    with socket.socket() as x:
        return x.connect_ex(("127.0.0.1", int(port))) == 0


class Broker(Program):
    """All of its processes are clients of a server."""

    server = ""

    def missing(self):
        return super().missing() or not self.server

    def command(self, port, stage):
        raise NotImplementedError

    def serve(self, stage, options):
        port = str(free_ports(1)[0])
        stage.start(*self.command(port, stage))
        wait_for(lambda: listens(port), 10, f"{self.name}: the server")
        for i in range(options.get("nodes", 1)):
            stage.serve(self.path, "serve", "--number", i, *flags(options),
                        "--to", port)
        return port


class Nats(Broker):
    name = "nats"
    packages = "nats-server libnats-dev"
    rows = Program.rows + PARTITIONS + NODES

    # Debian's servers are not on everybody's path.
    server = shutil.which("nats-server",
                          path=os.environ.get("PATH", "") + ":/usr/sbin")

    def command(self, port, _):
        return self.server, "-a", "127.0.0.1", "-p", port


class Redis(Broker):
    """The package redis-server would start a service. Its server is a program
    of redis-tools by another name."""

    name = "redis"
    packages = "redis-tools libhiredis-dev"
    server = shutil.which("redis-check-rdb")

    def command(self, port, stage):
        program = f"{stage.scratch}/redis-server"
        if not os.path.lexists(program):
            os.symlink(self.server, program)
        return (program, "--bind", "127.0.0.1", "--port", port, "--save", "",
                "--dir", stage.scratch,
                "--client-output-buffer-limit", "pubsub 0 0 0")


class Zeromq(Program):
    name = "zeromq"
    packages = "libzmq3-dev"

    def serve(self, stage, options):
        port = free_ports(1)[0]
        stage.serve(self.path, "serve", "--to", port, *flags(options))
        return port


class Nanomsg(Zeromq):
    name = "nanomsg"
    packages = "libnanomsg-dev"


class Erlang:
    name = "erlang"
    packages = "erlang-base"
    rows = Program.rows + ("idle",)

    def __init__(self, _):
        pass

    def missing(self):
        return not shutil.which("erlc")

    def command(self, stage, name, port, *run):
        """Without the port mapper: the one who listens has a known port."""
        return ["erl", "-noinput", "-pa", stage.scratch, "-setcookie", "bench",
                "+zdbbl", "65536", "-sname", f"{name}@localhost",
                "-start_epmd", "false", "-erl_epmd_port", port,
                "-kernel", "inet_dist_use_interface", "{127,0,0,1}",
                *([] if name == "troupe_owner" else ["-dist_listen", "false"]),
                "-run", "erlang_peer", *run]

    def measure(self, row, stage):
        subprocess.run(["erlc", "-o", stage.scratch, f"{HERE}/erlang_peer.erl"],
                       check=True)
        if row == "idle":
            return {self.name: stage.figures(stage.start(
                "erl", "-noinput", "-pa", stage.scratch, "-run", "erlang_peer",
                "idle"))}
        port = str(free_ports(1)[0])
        stage.serve(*self.command(stage, "troupe_owner", port, "serve"))
        options = ROWS[row].options
        client = stage.start(*self.command(
            stage, "troupe_client", port, "ask", "troupe_owner@localhost",
            ROWS[row].what, options.get("outstanding", 1),
            options.get("payload", 100), f"{float(stage.seconds)}"))
        return {self.name: stage.figures(client)}


SYSTEMS = [Troupe, Encrypted, Typed, TypedEncrypted, Entities, Asio, Least, Grpc,
           Nats, Redis, Zeromq, Nanomsg, Caf, Erlang]
