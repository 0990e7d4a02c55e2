"""One run of a pod's container: a process under bubblewrap, and its probes.

In place of the image, it sees this machine's /usr and the wallet from BUILD."""

import contextlib
import http.client
import json
import os
import re
import signal
import ssl
import subprocess
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from pod_network import PodNetwork
from sandbox import BUILD, LOGS, SAMPLE, STATE, in_background

# The kubelet does not verify certificates in probes.
PROBE_TLS = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
PROBE_TLS.check_hostname = False
PROBE_TLS.verify_mode = ssl.CERT_NONE


def expand(text: str, variables: dict[str, str]) -> str:
    return re.sub(r"\$\((\w+)\)", lambda x: variables.get(x[1], x[0]), text)


def environment(pod: Any, container: Any) -> dict[str, str]:
    variables = {"PATH": "/usr/local/bin:/usr/bin"}
    for entry in container["env"]:
        if "valueFrom" in entry:
            part, field = entry["valueFrom"]["fieldRef"]["fieldPath"].split(".")
            variables[entry["name"]] = pod[part][field]
        else:
            variables[entry["name"]] = expand(entry["value"], variables)
    return variables


def command(container: Any) -> list[str]:
    [entrypoint] = re.findall(r"(?m)^ENTRYPOINT (.*)",
                              (SAMPLE / "Dockerfile").read_text())
    return [*container.get("command", json.loads(entrypoint)),
            *container.get("args", [])]


def mount_options(container: Any, volumes: dict[str, Path]) -> list[str]:
    options = ["--proc", "/proc", "--dev", "/dev", "--dir", "/etc"]
    for path in "/usr", "/lib", "/lib64", "/etc/ld.so.cache":
        options += ["--ro-bind-try", path, path]
    options += ["--ro-bind", f"{STATE}/resolv.conf", "/etc/resolv.conf",
                "--tmpfs", "/usr/local/bin",
                "--ro-bind", f"{BUILD}/samples/wallet", "/usr/local/bin/wallet"]
    for mount in container["volumeMounts"]:
        options += ["--ro-bind" if mount.get("readOnly") else "--bind",
                    str(volumes[mount["name"]]), mount["mountPath"]]
    if container["securityContext"].get("readOnlyRootFilesystem"):
        options += ["--remount-ro", "/"]
    return options


class Container:
    def __init__(self, pod: Any, network: PodNetwork, volumes: dict[str, Path]) -> None:
        [self._spec] = pod["spec"]["containers"]
        self._address = network.address
        self.is_ready = False
        self.has_failed_probe = False
        name, user = pod["metadata"]["name"], pod["spec"]["securityContext"]
        variables = environment(pod, self._spec)
        reader, writer = os.pipe()
        with (LOGS / f"{name}.log").open("a") as output:
            self._process = subprocess.Popen([
                "nsenter", f"--net=/run/netns/{network.name}",
                "bwrap", "--unshare-pid", "--as-pid-1", "--info-fd", str(writer),
                "--unshare-uts", "--hostname", name, "--chdir", "/",
                *mount_options(self._spec, volumes),
                "setpriv", f"--reuid={user['runAsUser']}",
                f"--regid={user['runAsGroup']}", f"--groups={user['fsGroup']}",
                "--inh-caps=-all", "--bounding-set=-all",
                *(expand(word, variables) for word in command(self._spec))],
                env=variables, stdout=output, stderr=output, pass_fds=[writer],
                start_new_session=True)
        os.close(writer)
        with open(reader) as info:
            self._pid = json.load(info)["child-pid"]
        in_background(self._probe_health)

    def exit_code(self) -> int | None:
        return self._process.poll()

    def send_signal(self, number: int) -> None:
        if self.exit_code() is None:
            with contextlib.suppress(ProcessLookupError):
                os.kill(self._pid, number)

    def stop(self, grace_seconds: float, catch_up: Callable[[float], None]) -> int:
        """preStop, SIGTERM, and SIGKILL after the grace period. Returns the status.

        `catch_up` is called after preStop, with its duration."""
        deadline = time.monotonic() + grace_seconds
        if hook := self._spec.get("lifecycle", {}).get("preStop"):
            seconds = min(hook["sleep"]["seconds"], grace_seconds)
            self._wait(seconds)
            catch_up(seconds)
        self.send_signal(signal.SIGTERM)
        self._wait(max(2, deadline - time.monotonic()))
        self.send_signal(signal.SIGKILL)
        return self._process.wait()

    def _wait(self, seconds: float) -> None:
        with contextlib.suppress(subprocess.TimeoutExpired):
            self._process.wait(seconds)

    def _probe_health(self) -> None:
        if next(self._verdicts("startupProbe"), False):
            in_background(self._probe_readiness)
            self.has_failed_probe = not all(self._verdicts("livenessProbe"))
        else:
            self.has_failed_probe = True

    def _probe_readiness(self) -> None:
        for verdict in self._verdicts("readinessProbe"):
            self.is_ready = verdict

    def _verdicts(self, kind: str) -> Iterator[bool]:
        """The results that have reached their threshold, until the process ends."""
        probe = self._spec[kind]
        time.sleep(probe.get("initialDelaySeconds", 0))
        last, streak = False, 0
        while self.exit_code() is None:
            due = time.monotonic() + probe["periodSeconds"]
            passed = self._get(probe["httpGet"], probe["timeoutSeconds"])
            last, streak = passed, streak + 1 if passed == last else 1
            if streak >= probe["successThreshold" if passed else "failureThreshold"]:
                yield passed
            time.sleep(max(0, due - time.monotonic()))

    def _get(self, action: Any, timeout: float) -> bool:
        ports = {x["name"]: x["containerPort"] for x in self._spec["ports"]}
        host = f"{self._address}:{ports.get(action['port'], action['port'])}"
        connection = (
            http.client.HTTPSConnection(host, timeout=timeout, context=PROBE_TLS)
            if action["scheme"] == "HTTPS"
            else http.client.HTTPConnection(host, timeout=timeout))
        try:
            connection.request("GET", action["path"])
            return 200 <= connection.getresponse().status < 400
        except (OSError, http.client.HTTPException):
            return False
        finally:
            connection.close()
