"""A SeaweedFS for a test, with authentication. Use it only after namespace.enter."""

import os
import shutil
import subprocess
from unittest import mock

import weed
from harness import BUILD, ClusterCase

PROGRAM = BUILD / "seaweedfs/bin/weed"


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
        self.test, self.url = test, f"http://{test.host}:{weed.PORT}"
        self.arguments = weed.prepare(test.folder, test.host)
        use_service(test, self.url, AWS_ACCESS_KEY_ID=weed.KEY_ID,
                    AWS_SECRET_ACCESS_KEY=weed.SECRET)
        self.start()

    def start(self) -> None:
        self.process = self.test.spawn("weed", str(PROGRAM), *self.arguments)
        self.test.eventually(lambda: self.request("PUT", "") is not None
                             or self.request("GET", "") is not None)
        self.test.eventually(lambda: self.request("PUT", "/ready", "x") is not None)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def request(self, method: str, path: str, body: str = "") -> str | None:
        """The path may have a range, as in /file[1-9]. None: it has failed."""
        result = subprocess.run(
            [*weed.CURL, "-X", method,
             *(["-H", "Content-Type: text/plain", "-d", body] if body else []),
             f"{self.url}/bucket{path}"], stdout=subprocess.PIPE, text=True)
        return result.stdout if result.returncode == 0 else None
