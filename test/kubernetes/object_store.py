"""A SeaweedFS beside the cluster, and the Secret that leads to it."""

import json

from control_plane import GATEWAY, kubectl
from sandbox import STATE, attempt, spawn, wait_until

ENDPOINT, KEY_ID, SECRET = f"http://{GATEWAY}:8333", "tester", "secret"


def _put(path: str) -> bool:
    return attempt("curl", "-sf", "-m", "20", "-X", "PUT", "-u", f"{KEY_ID}:{SECRET}",
                   "--aws-sigv4", "aws:amz:us-east-1:s3", ENDPOINT + path,
                   "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD").returncode == 0


def start() -> None:
    (STATE / "weed").mkdir()
    (STATE / "s3.json").write_text(json.dumps({"identities": [{
        "name": KEY_ID, "actions": ["Admin"],
        "credentials": [{"accessKey": KEY_ID, "secretKey": SECRET}]}]}))
    spawn("weed", "server", f"-ip={GATEWAY}", "-dir=weed", "-s3", "-s3.config=s3.json",
          "-s3.port.iceberg=0", "-volume.max=32", "-volume.minFreeSpace=100MiB")
    wait_until("the bucket exists", lambda: _put("/backups"))
    kubectl("create", "secret", "generic", "backup-storage", *(
        f"--from-literal={setting}" for setting in (
            "DESTINATION=s3://backups/shop", f"AWS_ENDPOINT_URL={ENDPOINT}",
            f"AWS_ACCESS_KEY_ID={KEY_ID}", f"AWS_SECRET_ACCESS_KEY={SECRET}")))
