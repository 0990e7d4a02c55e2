"""samples/kubernetes, deployed as the manual says."""

import json
import os
import re
import shutil
import subprocess
from pathlib import Path
from typing import Any

from control_plane import NAMESPACE, kubectl, objects
from depositors import CERTS, SERVICE
from sandbox import STATE, TREE, attempt, run, wait_until

SAMPLE = TREE / "samples/kubernetes"
MANIFESTS = STATE / "manifests"


def address_of(pod: str) -> str:
    return f"{pod}.wallet-nodes.{NAMESPACE}.svc:8101"


def troupectl(*words: str, pod: str = "") -> subprocess.CompletedProcess[str]:
    return attempt("env", f"TROUPE_CERT={CERTS}/admin.pem", "troupectl", "--addr",
                   f"https://{address_of(pod) if pod else SERVICE}", *words)


def query(command: str, pod: str = "") -> Any:
    result = troupectl("--json", command, pod=pod)
    assert result.returncode == 0, result.stdout
    return json.loads(result.stdout)


def deploy() -> None:
    kubectl("create", "namespace", NAMESPACE)
    kubectl("label", "namespace", NAMESPACE,
            "pod-security.kubernetes.io/enforce=restricted",
            "pod-security.kubernetes.io/warn=restricted")
    run(SAMPLE / "make-secret", NAMESPACE, CERTS)
    apply()


def apply(*components: str, tag: str = "1", survivor: str = "SURVIVOR") -> None:
    """Applies a copy of the manifests, with the edits that the manual names."""
    def edit(file: str, pattern: str, replacement: str) -> None:
        path = MANIFESTS / file
        path.write_text(re.sub(pattern, replacement, path.read_text()))
    shutil.copytree(SAMPLE, MANIFESTS, dirs_exist_ok=True)
    for name in components:
        edit("kustomization.yaml", f"# - {name}", f"- {name}")
    edit("kustomization.yaml", 'newTag: "1"', f'newTag: "{tag}"')
    edit("recover/job.yaml", "SURVIVOR", survivor)
    kubectl("apply", "--warnings-as-errors", "-k", MANIFESTS)


def run_job(name: str) -> str:
    """Starts a suspended job, and returns its output."""
    kubectl("patch", f"job/{name}", "-p", '{"spec": {"suspend": false}}')
    wait_until(f"the job {name} has ended",
               lambda: {"succeeded", "failed"} & set(objects("jobs")[name]["status"]))
    output = kubectl("logs", f"job/{name}")
    assert "succeeded" in objects("jobs")[name]["status"], output
    kubectl("delete", f"job/{name}")
    return output


def add_token(name: str, role: str) -> str:
    """Returns it. It works once the nodes have read the Secret."""
    token = STATE / f"{name}.token"
    with (CERTS / "http-access.toml").open("a") as access:
        subprocess.run(["troupectl", "token", name, "--role", role, "--file", token],
                       stdout=access, stderr=subprocess.DEVNULL, check=True)
    run(SAMPLE / "make-secret", NAMESPACE, CERTS)
    return token.read_text().strip()


def machines_of_pods() -> dict[str, str]:
    return {name: pod["spec"].get("nodeName", "")
            for name, pod in objects("pods", "app=wallet").items()}


def signal_pod(name: str, number: int) -> None:
    """Signals the node's process from outside, where even process 1 obeys."""
    for variables in Path("/proc").glob("[0-9]*/environ"):
        try:
            if f"\0TROUPE_NAME={name}\0".encode() in variables.read_bytes():
                return os.kill(int(variables.parent.name), number)
        except OSError:
            pass  # it has just ended
    raise AssertionError(f"{name} has no process")


def await_rollout(replicas: int) -> list[str]:
    names = [f"wallet-{i}" for i in range(replicas)]
    wait_until(f"the pods {names} are ready", lambda: _is_rolled_out(names))
    return names


def await_health(replicas: int) -> None:
    """Kubernetes and every node must agree that these pods are the cluster."""
    names = await_rollout(replicas)
    for name in names:
        wait_until(f"{name} is healthy",  # DNS may still have its old address
                   lambda: troupectl("health", pod=name).returncode == 0)
        members = sorted((x["name"], x["status"])
                         for x in query("nodes", name)["nodes"])
        assert members == [(x, "up") for x in names], f"{name} sees {members}"


def _is_rolled_out(names: list[str]) -> bool:
    wallet = objects("statefulsets")["wallet"]
    pods = objects("pods", "app=wallet")
    status = wallet["status"]

    def is_done(pod: Any) -> bool:
        revision = pod["metadata"]["labels"]["controller-revision-hash"]
        return (revision == status["updateRevision"]
                and "deletionTimestamp" not in pod["metadata"]
                and any(x["type"] == "Ready" and x["status"] == "True"
                        for x in pod["status"].get("conditions", [])))
    return (status.get("observedGeneration") == wallet["metadata"]["generation"]
            and set(pods) == set(names) and all(map(is_done, pods.values())))
