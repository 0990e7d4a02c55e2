"""Records how the nodes' containers end."""

import json
import subprocess

from control_plane import NAMESPACE
from sandbox import in_background, log


class ExitWatch:
    def __init__(self) -> None:
        #: The pod's name and the exit status, for each container that has ended.
        self.exits: list[tuple[str, int]] = []
        self._seen: set[str] = set()
        in_background(self._watch)

    def _watch(self) -> None:
        path = (f"/api/v1/namespaces/{NAMESPACE}/pods"
                "?watch=1&resourceVersion=0&labelSelector=app=wallet"
                "&timeoutSeconds=86400")
        watch = subprocess.Popen(["kubectl", "get", "--raw", path],
                                 stdout=subprocess.PIPE)
        for line in watch.stdout or []:
            pod = json.loads(line)["object"]
            for container in pod["status"].get("containerStatuses", []):
                for state in container["lastState"], container["state"]:
                    end = state.get("terminated", {})
                    if "containerID" in end and end["containerID"] not in self._seen:
                        self._seen.add(end["containerID"])
                        self.exits.append((pod["metadata"]["name"], end["exitCode"]))
                        log("%s exited with status %d" % self.exits[-1])
        raise AssertionError("the watch of the pods has ended")
