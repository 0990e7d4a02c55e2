"""A bridge in the test's network namespace, and a namespace on it for each pod."""

import itertools

from sandbox import attempt, run

GATEWAY = "10.244.0.1"
SERVICE_RANGE = "10.96.0.0/24"


def create_bridge() -> None:
    run("ip", "-batch", "-", stdin=f"""
        link set lo up
        link add name pods address 02:00:00:00:00:01 up type bridge
        address add {GATEWAY}/24 dev pods
        route add {SERVICE_RANGE} dev pods
        """)


class PodNetwork:
    """No address is used twice."""

    _numbers = itertools.count(2)

    def __init__(self) -> None:
        number = next(self._numbers)
        self.name = f"pod{number}"
        self.address = f"10.244.0.{number}"
        run("ip", "-batch", "-", stdin=f"""
            netns add {self.name}
            link add name {self.name} type veth peer name eth0 netns {self.name}
            link set {self.name} master pods up
            """)
        run("ip", "-netns", self.name, "-batch", "-", stdin=f"""
            link set lo up
            link set eth0 up
            address add {self.address}/24 dev eth0
            """)

    def disconnect(self) -> None:
        run("ip", "link", "set", self.name, "down")

    def forget_connections(self) -> None:
        """Otherwise a client that reuses a port is sent to this address again."""
        result = attempt("conntrack", "--delete", "--reply-src", self.address)
        assert "have been deleted" in result.stdout, result.stdout

    def remove(self) -> None:
        run("ip", "link", "delete", self.name)
        run("ip", "netns", "delete", self.name)
