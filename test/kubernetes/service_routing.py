"""Stand-ins for cluster DNS and kube-proxy, which follow the EndpointSlices late."""

import signal
import time
from collections import deque
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from control_plane import NAMESPACE, ControlPlane
from pod_network import GATEWAY, SERVICE_RANGE
from sandbox import STATE, in_background, run, spawn

DNS_LAG_SECONDS = 30  # the stock cache of CoreDNS
PROXY_LAG_SECONDS = 2
DOMAIN = f"{NAMESPACE}.svc.cluster.local"


class Delayed:
    """Applies each change of a text after a delay."""

    def __init__(self, seconds: float, apply: Callable[[str], Any]) -> None:
        self._seconds = seconds
        self._apply = apply
        self._latest = self.applied = ""
        self._pending: deque[tuple[float, str]] = deque()

    def update(self, text: str) -> None:
        if text != self._latest:
            self._latest = text
            self._pending.append((time.monotonic() + self._seconds, text))
        while self._pending and self._pending[0][0] <= time.monotonic():
            self._apply(self._pending[0][1])
            _, self.applied = self._pending.popleft()


def ready_endpoints(service: str, slices: Any) -> Iterator[tuple[Any, dict[str, int]]]:
    """Each endpoint with its ports by name."""
    for part in slices.values():
        if part["metadata"]["labels"]["kubernetes.io/service-name"] == service:
            for endpoint in part["endpoints"] or []:
                if endpoint["conditions"]["ready"]:
                    yield endpoint, {x["name"]: x["port"] for x in part["ports"]}


def hosts_file(services: Any, slices: Any) -> str:
    lines = []
    for name, service in services.items():
        if (address := service["spec"]["clusterIP"]) != "None":
            lines.append(f"{address} {name}.{DOMAIN}\n")
            continue
        for endpoint, _ in ready_endpoints(name, slices):
            address = endpoint["addresses"][0]
            lines.append(f"{address} {name}.{DOMAIN}\n")
            if "hostname" in endpoint:
                lines.append(f"{address} {endpoint['hostname']}.{name}.{DOMAIN}\n")
    return "".join(sorted(lines))


def nat_rules(services: Any, slices: Any) -> str:
    """As with kube-proxy, a connection stays with its pod and is not retried."""
    lines = ["add table services", "flush table services",
             "add chain services out { type nat hook output priority -100; }"]
    for name, service in services.items():
        address = service["spec"]["clusterIP"]
        for port in service["spec"]["ports"] if address != "None" else []:
            targets = sorted(f"{endpoint['addresses'][0]}:{ports[port['name']]}"
                             for endpoint, ports in ready_endpoints(name, slices))
            lines += [
                f"add rule services out ip daddr {address} tcp dport {port['port']} "
                f"numgen inc mod {len(targets) - i} 0 dnat to {target}"
                for i, target in enumerate(targets)]
    lines += ["add chain services unserved { type filter hook output priority 0; }",
              f"add rule services unserved ip daddr {SERVICE_RANGE} "
              "ct state new reject with tcp reset\n"]
    return "\n".join(lines)


class ServiceRouting:
    def __init__(self, api: ControlPlane) -> None:
        self._api = api
        (STATE / "hosts").touch()
        (STATE / "resolv.conf").write_text(
            f"nameserver {GATEWAY}\noptions ndots:5\n"
            f"search {DOMAIN} svc.cluster.local cluster.local\n")
        # systemd-resolved links the file into /run, which is empty here.
        target = Path("/etc/resolv.conf").resolve()
        if target.is_relative_to(STATE):
            target.parent.mkdir(parents=True, exist_ok=True)
            target.touch()
        run("mount", "--bind", STATE / "resolv.conf", target)
        self._dnsmasq = spawn(
            "dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--no-resolv",
            "--no-hosts", f"--addn-hosts={STATE}/hosts", "--local=/#/")
        self._dns = Delayed(DNS_LAG_SECONDS, self._publish_names)
        self._proxy = Delayed(PROXY_LAG_SECONDS,
                              lambda rules: run("nft", "-f", "-", stdin=rules))
        in_background(self._follow)

    def reaches_all_pods(self) -> bool:
        addresses = [x["status"]["podIP"] for x in self._api.objects("pods").values()]
        return all(f"{x} " in self._dns.applied and self.serves(x) for x in addresses)

    def serves(self, address: str) -> bool:
        return f"{address}:" in self._proxy.applied

    def _follow(self) -> None:
        while True:
            services = self._api.objects("services")
            slices = self._api.objects("endpointslices", "discovery.k8s.io")
            self._dns.update(hosts_file(services, slices))
            self._proxy.update(nat_rules(services, slices))
            time.sleep(0.5)

    def _publish_names(self, hosts: str) -> None:
        (STATE / "hosts.new").write_text(hosts)
        (STATE / "hosts.new").replace(STATE / "hosts")
        self._dnsmasq.send_signal(signal.SIGHUP)
