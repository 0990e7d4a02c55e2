"""The command lines of a SeaweedFS with authentication, and of its requests."""

import json
from pathlib import Path

KEY_ID, SECRET, PORT = "tester", "a/secret+key", 8333
CURL = ("curl", "-sf", "-m", "20", "--aws-sigv4", "aws:amz:us-east-1:s3",
        "--user", f"{KEY_ID}:{SECRET}", "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD")


def prepare(folder: Path, host: str) -> list[str]:
    """Returns the arguments of `weed`, which must run in that folder."""
    (folder / "weed").mkdir()
    (folder / "s3.json").write_text(json.dumps({"identities": [{
        "name": KEY_ID, "actions": ["Admin"],
        "credentials": [{"accessKey": KEY_ID, "secretKey": SECRET}]}]}))
    return ["server", f"-ip={host}", "-dir=weed", "-s3", "-s3.config=s3.json",
            "-s3.port.iceberg=0", "-volume.max=32", "-volume.minFreeSpace=100MiB",
            "-master.electionTimeout=1s"]
