"""The real etcd, API server and controller manager, and access to their API."""

import http.client
import json
import secrets
import ssl
import threading
from typing import Any

from pod_network import GATEWAY, SERVICE_RANGE
from sandbox import STATE, attempt, run, spawn, wait_until

NAMESPACE = "shop"
CORE = f"/api/v1/namespaces/{NAMESPACE}"
CONTROLLERS = ("statefulset,endpointslice,disruption,serviceaccount,pvc-protection,"
               "garbagecollector")


def kubectl(*words: Any) -> str:
    return run("kubectl", "-n", NAMESPACE, *words)


class ApiError(Exception):
    """The API server refused a request."""


class ControlPlane:
    def __init__(self) -> None:
        self._token = secrets.token_hex()
        key, certificate = STATE / "api.key", STATE / "api.pem"
        run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes",
            "-subj", "/CN=api", "-addext", f"subjectAltName=IP:{GATEWAY}",
            "-keyout", key, "-out", certificate)
        (STATE / "tokens.csv").write_text(f"{self._token},test,1,system:masters\n")
        for words in (
                f"set-cluster test --server=https://{GATEWAY}:6443 "
                f"--certificate-authority={certificate}",
                f"set-credentials test --token={self._token}",
                "set-context test --cluster=test --user=test", "use-context test"):
            run("kubectl", "config", *words.split())

        self._processes = [spawn("etcd", f"--data-dir={STATE}/etcd"), spawn(
            "kube-apiserver", "--etcd-servers=http://127.0.0.1:2379",
            f"--advertise-address={GATEWAY}", "--authorization-mode=RBAC",
            f"--tls-cert-file={certificate}", f"--tls-private-key-file={key}",
            f"--token-auth-file={STATE}/tokens.csv", "--service-account-issuer=test",
            f"--service-account-key-file={key}",
            f"--service-account-signing-key-file={key}",
            f"--service-cluster-ip-range={SERVICE_RANGE}")]
        wait_until("the API server is ready", self._is_ready)
        self._processes.append(spawn(
            "kube-controller-manager", f"--kubeconfig={STATE}/.kube/config",
            "--leader-elect=false", "--secure-port=0", f"--controllers={CONTROLLERS}"))

        self._lock = threading.Lock()
        self._connection = http.client.HTTPSConnection(
            GATEWAY, 6443, context=ssl.create_default_context(cafile=certificate))

    def request(self, method: str, path: str, body: Any = None) -> Any:
        kind = "merge-patch+json" if method == "PATCH" else "json"
        with self._lock:
            self._connection.request(method, path, body and json.dumps(body), {
                "Authorization": f"Bearer {self._token}",
                "Content-Type": f"application/{kind}"})
            response = self._connection.getresponse()
            answer = json.load(response)
        if response.status >= 300:
            raise ApiError(answer["message"])
        return answer

    def objects(self, kind: str, group: str = "") -> dict[str, Any]:
        """The objects of one kind in the test's namespace, by name."""
        prefix = f"/apis/{group}/v1/namespaces/{NAMESPACE}" if group else CORE
        return {item["metadata"]["name"]: item
                for item in self.request("GET", f"{prefix}/{kind}")["items"]}

    def _is_ready(self) -> bool:
        for process in self._processes:
            assert process.poll() is None, f"{process.args!r} has ended"
        return attempt("kubectl", "get", "--raw", "/readyz").returncode == 0
