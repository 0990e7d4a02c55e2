"""The systems of one server: PostgreSQL and Redis. Each comes with a program
that loads it."""

import contextlib
import glob
import os
import re
import signal
import subprocess
import time

from peers import WARM_UP_S, install, run, unpack
from process import Failure, Process, wait_for


class Database:
    name = ""

    def __init__(self, build):
        self.aside = f"{build}/durable_peers"  # for programs
        self.folder = None                     # of a run
        self.processes = []

    def load(self, seconds):
        """The command of a load that lasts longer than that."""
        raise NotImplementedError

    def count(self):
        """What the server has carried out so far."""
        raise NotImplementedError

    def events(self, seconds):
        idle = self.count() + 100
        load = self.process(self.load(seconds + 60))
        wait_for(lambda: self.count() > idle, 30, f"{self.name}: the load")
        time.sleep(WARM_UP_S)
        begun, before, cpu = time.monotonic(), self.count(), load.cpu()
        time.sleep(seconds)
        done, cpu = self.count() - before, load.cpu() - cpu
        took = time.monotonic() - begun
        if load.child.poll() is not None:
            raise Failure(f"{self.name}: the load ended: {load.last_words()}")
        return {"rate": done / took, "failed": 0, "load_cores": cpu / took}

    def process(self, command):
        self.processes.append(
            Process(command, f"{self.folder}/{len(self.processes)}.log"))
        return self.processes[-1]

    def wait_up(self, command):
        wait_for(lambda: subprocess.run(
            command, capture_output=True).returncode == 0, 30, self.name)

    def end(self):
        for x in self.processes:
            x.end()
        self.processes = []


class PostgreSQL(Database):
    name = "postgresql"
    clients = 64
    settings = {
        "listen_addresses": "", "fsync": "on", "synchronous_commit": "on",
        "wal_level": "minimal", "max_wal_senders": 0, "max_wal_size": "8GB",
        "shared_buffers": "512MB", "autovacuum": "off", "port": 5432}
    servers = ()

    def prepare(self):
        """Only unpacks a missing server: its package would start a service."""
        root = ""
        if not glob.glob("/usr/lib/postgresql/*/bin/postgres"):
            version = re.search(r"postgresql-(\d+)", run(
                ["apt-cache", "depends", "postgresql"]))[1]
            packages = [f"postgresql-{version}", f"postgresql-client-{version}"]
            install(re.findall(r" Depends: (lib\S+)", run(
                ["apt-cache", "depends"] + packages)))
            root = f"{self.aside}/postgresql"
            unpack(packages, root)
        self.programs = max(glob.glob(f"{root}/usr/lib/postgresql/*/bin"))

    def start(self, folder):
        self.folder = folder
        other = self.as_user = []  # it refuses to run as root
        if os.geteuid() == 0:
            other += ["setpriv", "--reuid", "nobody", "--regid", "nogroup",
                      "--clear-groups"]
            run(["chown", "nobody:nogroup", folder])
        data = f"{folder}/data"
        run(other + [f"{self.programs}/initdb", "-U", "postgres", "-A", "trust",
                     "-D", data], cwd=folder)
        self.servers = []
        self.serve(data)
        self.to = ["-h", folder, "-U", "postgres", "-p", str(self.settings["port"])]
        self.wait_up([f"{self.programs}/pg_isready"] + self.to)
        self.ask("create table events (key int, body text)")
        with open(f"{folder}/insert.sql", "w") as out:
            out.write("\\set key random(1, 1000)\n"
                      f"insert into events values (:key, '{'x' * 96}');\n")

    def add_standby(self, port):
        """Commits wait for it from now on. `port` leads to this server."""
        data = f"{self.folder}/standby"
        run(self.as_user + [f"{self.programs}/pg_basebackup", "-h", "127.0.0.1",
                            "-p", str(port), "-U", "postgres", "-cfast", "-RD", data],
            cwd=self.folder)
        self.serve(data, listen_addresses="", port=port)
        self.ask("alter system set synchronous_standby_names = '*'")
        self.ask("select pg_reload_conf()")
        wait_for(lambda: self.ask("select sync_state from pg_stat_replication")
                 == "sync\n", 30, "the standby")

    def serve(self, data, **settings):
        words = [f"--{key}={x}" for key, x in (self.settings | settings).items()]
        self.servers.append(self.process(self.as_user + [
            f"{self.programs}/postgres", "-D", data, "-k", self.folder] + words))

    def ask(self, what):
        return run([f"{self.programs}/psql"] + self.to + ["-Atc", what])

    def load(self, seconds):
        return [f"{self.programs}/pgbench"] + self.to + [
            "-n", "-M", "prepared", "-f", f"{self.folder}/insert.sql", "-c",
            self.clients, "-j", 2, "-T", seconds, "postgres"]

    def rate(self, script, clients, seconds):
        """How often per second `pgbench` runs the script."""
        report = run([f"{self.programs}/pgbench", *self.to, "-n", "-Mprepared", "-j2",
                      f"-T{seconds}", f"-c{clients}", f"-f{script}", "postgres"])
        return float(re.findall(r"tps = (\d+)", report)[0])

    def count(self):
        return int(self.ask("select count(*) from events"))

    def end(self):
        """SIGQUIT ends all processes of the server, and at once."""
        for server in self.servers:
            server.child.send_signal(signal.SIGQUIT)
            with contextlib.suppress(subprocess.TimeoutExpired):
                server.child.wait(10)
        super().end()


class Redis(Database):
    name = "redis"
    clients = 1024
    most = 1_000_000  # a second; redis-benchmark takes a count, not a time

    def prepare(self):
        """Debian's server is a link to a program of redis-tools, in a package
        that would start a service."""
        install(["redis-tools"])
        self.program = f"{self.aside}/redis-server"
        os.makedirs(self.aside, exist_ok=True)
        if not os.path.lexists(self.program):
            os.symlink("/usr/bin/redis-check-rdb", self.program)

    def start(self, folder):
        self.folder = folder
        self.to = ["-s", f"{folder}/socket"]
        self.process([
            self.program, "--port", 0, "--unixsocket", self.to[1], "--dir",
            folder, "--appendonly", "yes", "--appendfsync", "always", "--save",
            "", "--auto-aof-rewrite-percentage", 0, "--maxclients", 2048])
        self.wait_up(["redis-cli"] + self.to + ["ping"])

    def load(self, seconds):
        return ["redis-benchmark"] + self.to + [
            "-c", self.clients, "-P", 1, "-t", "set", "-d", 100, "-n",
            self.most * seconds, "-q"]

    def count(self):
        said = run(["redis-cli"] + self.to + ["info", "stats"])
        return int(re.search(r"total_commands_processed:(\d+)", said)[1])
