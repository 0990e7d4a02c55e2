"""Nodes in network namespaces, whose packets to each other are dropped.

It also prints the longest wait of any key after each fault.
"""

import http.client
import signal
import subprocess
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

import namespace
from client_case import ROOT, ClientCase, tally
from faults_test import Loads

NODES = range(1, 6)
RING = [(a, b) for a in NODES for b in NODES if (a - b) % 5 in (2, 3)]


def shell(script):
    subprocess.run(["sh", "-ec", script], check=True)


def create_network():
    shell("""mount -t tmpfs none /run
        ip link set lo up
        ip link add name nodes address 02:00:00:00:00:01 up type bridge
        ip address add 10.9.0.100/24 dev nodes""")
    for i in NODES:
        shell(f"""ip netns add n{i}
            ip link add name n{i} type veth peer name eth0 netns n{i}
            ip link set n{i} master nodes up
            ip -n n{i} link set lo up
            ip -n n{i} link set eth0 up
            ip -n n{i} address add 10.9.0.{i}/24 dev eth0""")


def cut(ways):
    """Replaces all earlier cuts."""
    for i in NODES:
        rules = "".join(f"ip saddr 10.9.0.{a} drop;" for a, b in ways if b == i)
        shell(f"""ip netns exec n{i} nft 'flush ruleset; table ip cuts {{ chain input {{
            type filter hook input priority 0; {rules} }}; }}'""")


def around(node):
    return [way for i in NODES if i != node for way in ((i, node), (node, i))]


class Network(Loads):
    def setUp(self):
        super().setUp()
        cut([])
        self.found(5, "insecure = true")

    def host_of(self, node):
        return f"10.9.0.{node}"

    def balancer(self):
        return self.addresses()

    def start(self, i, *flags):
        self.program = ["ip", "netns", "exec", f"n{i}", *ClientCase.program]
        super().start(i, *flags)

    def through_each(self, nodes):
        return [self.client(f"10.9.0.{i}:810{i}", direct=False) for i in nodes]

    def serves_after(self, name, fault, clients):
        """Calls must succeed, each once, while the fault lasts."""
        def add(client, key):
            return client.call("counter", key, tally.Add(by=1), timeout=60).total

        def longest_wait(lane):
            waits = []
            while time.monotonic() < end:
                began = time.monotonic()
                self.assertEqual(add(*lane), len(waits) + 2)
                waits.append(time.monotonic() - began)
                time.sleep(0.2)  # paces the load
            return max(waits)

        lanes = [(client, f"{name}/{n}/{key}")
                 for n, client in enumerate(clients) for key in range(24)]
        for lane in lanes:
            add(*lane)
        fault()
        end = time.monotonic() + 4
        with ThreadPoolExecutor(len(lanes)) as pool:
            print(f"`{name}`: {max(pool.map(longest_wait, lanes)):.2f} s")

    def readiness(self, node):
        connection = http.client.HTTPConnection(self.host_of(node), 8100 + node)
        self.addCleanup(connection.close)
        connection.request("OPTIONS", "/readyz")
        return connection.getresponse().status

    def test_every_node_serves_beside_broken_links(self):
        clients = self.through_each(NODES)
        for name, ways in (("link", [(1, 2), (2, 1)]), ("one way", [(3, 4)]),
                           ("ring", RING)):
            self.serves_after(name, lambda: cut(ways), clients)
            a, b = ways[0]
            self.eventually(lambda: f"n{a} and n{b} have no direct" in self.health())
            self.eventually(lambda: self.series(f'troupe_link_detour{{peer="n{b}"', a))
            cut([])
            self.await_health()

    def test_clients_leave_a_crashed_node(self):
        self.serves_after("crash", lambda: self.kill(1),
                          [self.client(), self.client(direct=False)])

    def test_clients_leave_a_node_that_cannot_serve(self):
        for name, fault in (
                ("isolated", lambda: cut(around(1))),
                ("silent", lambda: cut([*around(1), (100, 1)]))):
            self.serves_after(name, fault, [self.client(), self.client(direct=False)])
            cut(around(1))
            self.eventually(
                lambda: list(map(self.readiness, NODES)) == [503] + [200] * 4)
            cut([])
            self.await_health()

    def test_both_clients_lose_and_repeat_nothing(self):
        self.start_loads()
        for ways in RING, around(2), RING, around(1):
            cut(ways)
            self.await_progress()
        self.finish_loads(actors_may_be_unknown=True)

    def test_a_starting_node_awaits_its_direct_links(self):
        self.nodes[2].send_signal(signal.SIGTERM)
        self.nodes[2].wait()
        cut([(2, 3)])
        self.start(2)
        self.eventually(
            lambda: "a direct link to n3" in self.request("/readyz", via=2)[1])
        self.serves_after("start", lambda: None, self.through_each([2, 3]))
        self.assertEqual([self.readiness(2), self.readiness(3)], [503, 200])
        cut([])
        self.await_health()


def main():
    namespace.enter(lambda: subprocess.run(
        [ROOT / ".ci/prepare", "iproute2", "nftables"], check=True))
    create_network()
    unittest.main()


if __name__ == "__main__":
    main()
