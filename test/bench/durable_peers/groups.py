"""The systems of three nodes: troupe, etcd and NATS JetStream."""

import ctypes.util
import json
import os
import re
import subprocess
import sys

import peers
from peers import System, run, unpack
from process import Failure, Process, free_ports

HERE = os.path.dirname(os.path.abspath(__file__))
HOST = "127.0.83.1"
OUTSTANDING = 1024


class Troupe:
    """All three nodes and the load are one process, which starts anew for each
    load."""

    name = "troupe"
    command = ["bench_durable", "3"]

    def __init__(self, build):
        self.program = f"{build}/test/bench/{self.command[0]}"
        self.folder = None

    def prepare(self):
        if not os.access(self.program, os.X_OK):
            raise Failure(f"there is no {self.program}")

    def start(self, folder):
        self.folder = folder

    def load(self, outstanding, seconds):
        allocator = {"LD_PRELOAD": ctypes.util.find_library("jemalloc") or ""}
        return run([self.program, *self.command[1:], str(seconds),
                    str(outstanding)],
                   env={**allocator, **os.environ, "TMPDIR": self.folder},
                   timeout=seconds + 60)

    def events(self, seconds):
        said = self.load(OUTSTANDING, seconds)
        rate, cpu, failed = re.search(
            r"(\d+) events/s, (\S+) us each, (\d+) failed", said).groups()
        one = re.search(r"p50 (\S+) us, p99 (\S+) us", self.load(1, seconds))
        return {"rate": float(rate), "cpu_us": float(cpu),
                "failed": int(failed), "one_p50_us": float(one[1]),
                "one_p99_us": float(one[2])}

    def end(self):
        pass


class Least(Troupe):
    """The same actors, sockets and disks without troupe."""

    name = "least"
    command = ["bench_least_copies"]


class Group(System):
    """Servers, and a process that loads the one that leads."""

    host = HOST

    def events(self, seconds):
        load = self.leader()
        before = load.cpu()
        out = self.measure("write", OUTSTANDING, seconds)
        share = (load.cpu() - before) / (seconds + peers.WARM_UP_S)
        return {"rate": out["rate"], "cpu_us": out["cpu_us"],
                "failed": int(out["failed"]), "load_cores": share}


class Etcd(Group, peers.Etcd):
    value_bytes = 96  # and a key of 4


class JetStream(Group):
    name = "jetstream"

    def prepare(self):
        folder = f"{self.build}/durable_peers/nats"
        os.makedirs(os.path.dirname(folder), exist_ok=True)
        unpack(["nats-server"], folder)
        self.server = f"{folder}/usr/sbin/nats-server"

    def start(self, scratch):
        self.ports = free_ports(6, HOST)
        self.asked = None
        super().start(scratch)

    def command(self, number, directory, ports):
        os.makedirs(directory)
        client, link = self.ports[2 * number:][:2]
        routes = [f"nats://{HOST}:{x}" for x in self.ports[1::2]]
        settings = {
            "server_name": f"n{number}", "listen": f"{HOST}:{client}",
            "jetstream": {"store_dir": directory, "sync_interval": "always"},
            "cluster": {"name": "bench", "listen": f"{HOST}:{link}",
                        "routes": routes}}
        file = f"{directory}.conf"
        self.write(file, settings)
        if subprocess.run([self.server, "-t", "-c", file],
                          capture_output=True).returncode != 0:
            # Before 2.10 it cannot sync before it answers. The file system can:
            # with this attribute each write to a file below is a synced one.
            del settings["jetstream"]["sync_interval"]
            self.write(file, settings)
            log = f"{directory}/jetstream/$SYS/_js_"
            os.makedirs(log)
            run(["chattr", "+S", log])
        return [self.server, "-c", file]

    @staticmethod
    def write(file, settings):
        with open(file, "w") as out:
            json.dump(settings, out)

    def wait_up(self):
        pass  # leader() waits

    def find_leader(self):
        """A load that drives the server whose copy of the stream leads."""
        if not self.asked:
            self.asked = self.connect(0)
        leader = self.asked.ask("leader", 30)
        if leader == "?":
            return None
        if leader != "n0" and len(self.helpers) == 1:
            self.asked = self.connect(int(leader[1:]))
        return self.helpers[-1]

    def connect(self, number):
        load = Process([sys.executable, "-B", f"{HERE}/jetstream_load.py",
                        HOST, self.ports[2 * number]],
                       f"{self.commands[number][1]}.load")
        self.helpers.append(load)
        load.line(30)
        return load
