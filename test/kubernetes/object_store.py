"""A SeaweedFS beside the cluster, and the Secret that leads to it."""

import weed
from control_plane import GATEWAY, kubectl
from sandbox import STATE, attempt, spawn, wait_until

ENDPOINT = f"http://{GATEWAY}:{weed.PORT}"


def start() -> None:
    spawn("weed", *weed.prepare(STATE, GATEWAY))
    wait_until("the bucket exists", lambda: not attempt(
        *weed.CURL, "-X", "PUT", f"{ENDPOINT}/backups").returncode)
    kubectl("create", "secret", "generic", "backup-storage", *(
        f"--from-literal={setting}" for setting in (
            "DESTINATION=s3://backups/shop", f"AWS_ENDPOINT_URL={ENDPOINT}",
            f"AWS_ACCESS_KEY_ID={weed.KEY_ID}",
            f"AWS_SECRET_ACCESS_KEY={weed.SECRET}")))
