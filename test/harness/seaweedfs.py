"""A SeaweedFS for a test, with authentication. Use it only after namespace.enter."""

import json
import os
import shutil
import subprocess
from unittest import mock

from harness import BUILD, ClusterCase

PROGRAM = BUILD / "seaweedfs/bin/weed"
KEY_ID, SECRET = "tester", "a/secret+key"


def install() -> None:
    if not PROGRAM.exists() and shutil.which("micromamba"):
        subprocess.run(["micromamba", "create", "-y", "-q", "-p", PROGRAM.parents[1],
                        "-c", "conda-forge", "seaweedfs"], check=True)


def use_service(test: ClusterCase, endpoint: str, **variables: str) -> None:
    """Replaces all settings that an S3 client could take from this machine."""
    kept = {name: value for name, value in os.environ.items()
            if not name.startswith("AWS_") and not name.lower().endswith("_proxy")}
    test.enterContext(mock.patch.dict(
        os.environ, kept, clear=True, HOME=str(test.folder),
        AWS_ENDPOINT_URL=endpoint, **variables))


class Server:
    """It has the bucket `bucket`."""

    def __init__(self, test: ClusterCase) -> None:
        if not PROGRAM.exists():
            test.skipTest("it needs micromamba")
        self.test, self.url = test, f"http://{test.host}:8333"
        (test.folder / "weed").mkdir()
        (test.folder / "s3.json").write_text(json.dumps({"identities": [{
            "name": KEY_ID, "actions": ["Admin"],
            "credentials": [{"accessKey": KEY_ID, "secretKey": SECRET}]}]}))
        use_service(test, self.url, AWS_ACCESS_KEY_ID=KEY_ID,
                    AWS_SECRET_ACCESS_KEY=SECRET)
        self.start()

    def start(self) -> None:
        self.process = self.test.spawn(
            "weed", str(PROGRAM), "server", f"-ip={self.test.host}", "-dir=weed",
            "-s3", "-s3.config=s3.json", "-s3.port.iceberg=0", "-volume.max=32",
            "-volume.minFreeSpace=100MiB", "-master.electionTimeout=1s")
        self.test.eventually(lambda: self.request("PUT", "") is not None
                             or self.request("GET", "") is not None)
        self.test.eventually(lambda: self.request("PUT", "/ready", "x") is not None)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def request(self, method: str, path: str, body: str = "") -> str | None:
        """The path may have a range, as in /file[1-9]. None: it has failed."""
        result = subprocess.run(
            ["curl", "-sf", "-m", "20", "-X", method, "--aws-sigv4",
             "aws:amz:us-east-1:s3", "--user", f"{KEY_ID}:{SECRET}",
             "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD",
             *(["-H", "Content-Type: text/plain", "-d", body] if body else []),
             f"{self.url}/bucket{path}"], stdout=subprocess.PIPE, text=True)
        return result.stdout if result.returncode == 0 else None
