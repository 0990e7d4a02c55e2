"""A stand-in for the scheduler and the kubelet: runs the API server's pods."""

import signal
import threading
import time
from typing import Any

from control_plane import CORE, ApiError, ControlPlane
from pod_container import Container
from pod_network import PodNetwork
from pod_volumes import PodVolumes
from sandbox import in_background, log, wait_until
from service_routing import PROXY_LAG_SECONDS, ServiceRouting

MACHINE = "machine"


class PodWorker:
    """Takes one pod from its scheduling to its deletion."""

    network: PodNetwork
    container: Container

    def __init__(self, api: ControlPlane, routing: ServiceRouting, pod: Any,
                 exits: list[tuple[str, int]]) -> None:
        self._api = api
        self._routing = routing
        self._pod = pod
        self._exits = exits
        self._name, self._uid = pod["metadata"]["name"], pod["metadata"]["uid"]
        self._volumes = PodVolumes(api, pod)
        self._grace_seconds = pod["spec"]["terminationGracePeriodSeconds"]
        self._deleted = threading.Event()
        self._is_lost = False
        self._reported = ("Pending", False)
        in_background(self._run)

    def delete(self, grace_seconds: int) -> None:
        self._grace_seconds = grace_seconds
        self._deleted.set()

    def lose_machine(self) -> None:
        """Peers see no closed connection, and nothing restarts the container."""
        self._is_lost = True
        self.network.disconnect()
        self.container.send_signal(signal.SIGKILL)

    def _run(self) -> None:
        while not self._volumes.sync():
            if self._deleted.wait(0.5):
                return
        self._write("POST", "/binding", {
            "metadata": {"name": self._name, "uid": self._uid},
            "target": {"name": MACHINE}})
        self.network = PodNetwork()
        code, back_off = self._run_container(), 1
        while not self._deleted.wait(None if self._is_lost else back_off):
            code, back_off = self._run_container(), max(10, 2 * back_off)
        self.network.remove()
        self._report("Failed" if code else "Succeeded", False)
        self._write("DELETE", "", {"gracePeriodSeconds": 0,
                                   "preconditions": {"uid": self._uid}})
        self._await_proxy()
        self.network.forget_connections()

    def _run_container(self) -> int:
        log(f"{self._name} starts at {self.network.address}")
        container = Container(self._pod, self.network, self._volumes.paths)
        self.container = container
        while (container.exit_code() is None and not container.has_failed_probe
               and not self._deleted.wait(1)):
            self._report("Running", container.is_ready)
            self._volumes.sync()
        code = container.stop(self._grace_seconds, self._let_proxy_catch_up)
        log(f"{self._name} exited with status {code}")
        self._report("Running", False)
        self._exits.append((self._name, code))
        return code

    def _let_proxy_catch_up(self, seconds: float) -> None:
        """A busy machine must not stretch the proxy's lag beyond a longer preStop."""
        if self._deleted.is_set() and seconds > PROXY_LAG_SECONDS:
            self._await_proxy()

    def _await_proxy(self) -> None:
        wait_until(f"the Service has dropped {self._name}",
                   lambda: not self._routing.serves(self.network.address))

    def _report(self, phase: str, is_ready: bool) -> None:
        if self._reported == (phase, is_ready):
            return
        self._reported = phase, is_ready
        if is_ready:
            log(f"{self._name} is ready")
        self._write("PATCH", "/status", {"metadata": {"uid": self._uid}, "status": {
            "phase": phase, "podIP": self.network.address,
            "conditions": [{
                "type": "Ready", "status": str(is_ready),
                "lastTransitionTime": time.strftime("%FT%TZ", time.gmtime())}]}})

    def _write(self, method: str, part: str, body: Any) -> None:
        """Does nothing if the pod is gone, or another one has its name."""
        try:
            self._api.request(method, f"{CORE}/pods/{self._name}{part}", body)
        except ApiError:
            pods = self._api.objects("pods").values()
            if any(pod["metadata"]["uid"] == self._uid for pod in pods):
                raise


class Kubelet:
    def __init__(self, api: ControlPlane, routing: ServiceRouting) -> None:
        self._api = api
        self._routing = routing
        self._workers: dict[str, PodWorker] = {}
        #: The pod's name and the exit status, for each container that has ended.
        self.exits: list[tuple[str, int]] = []
        api.request("POST", "/api/v1/nodes", {"metadata": {"name": MACHINE}})
        in_background(self._follow)

    def worker(self, name: str) -> PodWorker:
        return self._workers[self._api.objects("pods")[name]["metadata"]["uid"]]

    def _follow(self) -> None:
        while True:
            pods = {pod["metadata"]["uid"]: pod
                    for pod in self._api.objects("pods").values()}
            for uid in self._workers.keys() - pods.keys():
                self._workers.pop(uid).delete(0)
            for uid, pod in pods.items():
                if uid not in self._workers:
                    self._workers[uid] = PodWorker(
                        self._api, self._routing, pod, self.exits)
                grace = pod["metadata"].get("deletionGracePeriodSeconds")
                if grace is not None:
                    self._workers[uid].delete(grace)
            time.sleep(0.5)
