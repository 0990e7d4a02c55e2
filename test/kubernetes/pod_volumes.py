"""A pod's claims and Secrets, as directories."""

import base64
import os
from pathlib import Path
from typing import Any

from control_plane import ControlPlane
from sandbox import STATE


class PodVolumes:
    def __init__(self, api: ControlPlane, pod: Any) -> None:
        self._api = api
        self._pod = pod
        self._group = pod["spec"]["securityContext"].get("fsGroup", 0)
        self.paths: dict[str, Path] = {}

    def sync(self) -> bool:
        """Creates the volumes and updates Secrets. False if a source is missing."""
        for volume in self._pod["spec"]["volumes"]:
            name = volume["name"]
            if "secret" in volume:
                path = self._secret(name, volume["secret"])
            else:
                path = self.paths.get(name) or self._claim(
                    volume["persistentVolumeClaim"]["claimName"])
            if not path:
                return False
            self.paths[name] = path
        return True

    def _claim(self, name: str) -> Path | None:
        claim = self._api.objects("persistentvolumeclaims").get(name)
        if not claim or "deletionTimestamp" in claim["metadata"]:
            return None
        path = Path(STATE, "claims", claim["metadata"]["uid"])
        (path / "lost+found").mkdir(0o700, parents=True, exist_ok=True)
        os.chown(path, 0, self._group)
        path.chmod(0o2775)
        return path

    def _secret(self, name: str, source: Any) -> Path | None:
        """Like the kubelet, replaces all files at once by swapping a link."""
        secret = self._api.objects("secrets").get(source["secretName"])
        if not secret:
            return None
        path = Path(STATE, "secrets", self._pod["metadata"]["uid"], name)
        version = path / f"..{secret['metadata']['resourceVersion']}"
        if version.exists():
            return path
        version.mkdir(parents=True)
        for file, content in secret["data"].items():
            (version / file).write_bytes(base64.b64decode(content))
            (version / file).chmod(source["defaultMode"])
            os.chown(version / file, 0, self._group)
            if not (path / file).is_symlink():
                (path / file).symlink_to(f"..data/{file}")
        (path / "..next").symlink_to(version.name)
        (path / "..next").replace(path / "..data")
        return path
