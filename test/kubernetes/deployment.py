"""samples/kubernetes, deployed as the manual says."""

import json
import subprocess
from typing import Any

from control_plane import NAMESPACE, ControlPlane, kubectl
from depositors import CERTS, SERVICE
from kubelet import Kubelet
from pod_network import create_bridge
from sandbox import SAMPLE, attempt, run, wait_until
from service_routing import ServiceRouting


def troupectl(*words: str, pod: str = "") -> subprocess.CompletedProcess[str]:
    address = f"{pod}.wallet-nodes.{NAMESPACE}.svc:8101" if pod else SERVICE
    return attempt("env", f"TROUPE_CERT={CERTS}/admin.pem",
                   "troupectl", "--addr", f"https://{address}", *words)


def query(command: str, pod: str = "") -> Any:
    result = troupectl("--json", command, pod=pod)
    assert result.returncode == 0, result.stdout
    return json.loads(result.stdout)


class Deployment:
    def __init__(self) -> None:
        create_bridge()
        self.api = ControlPlane()
        self._routing = ServiceRouting(self.api)
        self.kubelet = Kubelet(self.api, self._routing)
        kubectl("create", "namespace", NAMESPACE)
        kubectl("label", "namespace", NAMESPACE,
                "pod-security.kubernetes.io/enforce=restricted")
        run(SAMPLE / "make-secret", NAMESPACE, CERTS)
        kubectl("apply", "--warnings-as-errors", "-k", SAMPLE)

    def add_caller(self, name: str) -> str:
        """Returns its token, which works once the nodes have read the Secret."""
        token = CERTS / f"{name}.token"
        with (CERTS / "http-access.toml").open("a") as access:
            subprocess.run(["troupectl", "token", name, "--role", "send",
                            "--file", token],
                           stdout=access, stderr=subprocess.DEVNULL, check=True)
        run(SAMPLE / "make-secret", NAMESPACE, CERTS)
        return token.read_text().strip()

    def uids(self, kind: str) -> set[str]:
        return {x["metadata"]["uid"] for x in self.api.objects(kind).values()}

    def await_health(self, replicas: int) -> None:
        """Kubernetes and every node must agree that these pods are the cluster."""
        names = [f"wallet-{i}" for i in range(replicas)]
        wait_until(f"{names} are ready", lambda: self._is_rolled_out(names))
        wait_until("DNS and the Service lead to them", self._routing.reaches_all_pods)
        for name in names:
            health = troupectl("health", "--wait", pod=name)
            assert health.returncode == 0, f"{name}: {health.stdout}"
            members = sorted((x["name"], x["status"])
                             for x in query("nodes", name)["nodes"])
            assert members == [(x, "up") for x in names], f"{name} sees {members}"

    def _is_rolled_out(self, names: list[str]) -> bool:
        wallet = self.api.objects("statefulsets", "apps")["wallet"]
        pods = self.api.objects("pods")
        status = wallet["status"]

        def is_done(pod: Any) -> bool:
            revision = pod["metadata"]["labels"]["controller-revision-hash"]
            return (revision == status["updateRevision"]
                    and "deletionTimestamp" not in pod["metadata"]
                    and any(x["type"] == "Ready" and x["status"] == "True"
                            for x in pod["status"].get("conditions", [])))
        return (status.get("observedGeneration") == wallet["metadata"]["generation"]
                and set(pods) == set(names) and all(map(is_done, pods.values())))
