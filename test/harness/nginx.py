"""An nginx for a test, and the manual's examples for it."""

import os
import re
import shutil
from pathlib import Path

from harness import ClusterCase

PROGRAM = shutil.which("nginx", path=os.environ["PATH"] + ":/usr/sbin")
MANUAL = Path(__file__).parents[2] / "runtime/docs/how-to/call-from-outside.md"
PROXY = 0  # as a node's number, for the port 8100


def example(language: str) -> str:
    [text] = re.findall(f"```{language}\n(.*?)```", MANUAL.read_text(), re.DOTALL)
    return str(text)


def start(test: ClusterCase, site: str) -> None:
    if not PROGRAM:
        test.skipTest("it needs the package nginx")
    folders = "".join(f"{name}_temp_path {name};" for name in (
        "client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    (test.folder / "nginx.conf").write_text(
        "daemon off; master_process off; pid nginx.pid; events {}\n"
        f"http {{ access_log off; {folders}\n{site}}}\n")
    test.spawn("nginx", PROGRAM, "-p", str(test.folder), "-c", "nginx.conf",
               "-e", "stderr")
    test.eventually(lambda: test.try_ctl("status", via=[PROXY]).returncode == 0)


def start_with_defaults(test: ClusterCase) -> None:
    start(test, f"server {{ listen {test.host}:8100; "
                f"location / {{ proxy_pass http://{test.host}:8101; }} }}")


def start_as_in_the_manual(test: ClusterCase) -> None:
    site = re.sub(r"10\.0\.0\.(\d):8101", rf"{test.host}:810\1", example("nginx"))
    start(test, site.replace("listen ", f"listen {test.host}:"))
