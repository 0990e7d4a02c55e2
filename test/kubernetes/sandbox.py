"""Files, processes and threads inside the namespaces that `run` creates.

Nothing here cleans up: all of it ends with those namespaces."""

import os
import shutil
import subprocess
import sys
import threading
import time
import traceback
from collections.abc import Callable
from pathlib import Path
from typing import Any

BUILD = Path(sys.argv.pop(1))
TREE = Path(__file__).resolve().parents[2]
STATE = BUILD / "kubernetes/state"
LOGS = STATE / "logs"


def enter() -> None:
    if "--inside" not in Path("/proc/1/cmdline").read_text():
        sys.exit("start this test with test/kubernetes/run")
    os.umask(0o022)
    shutil.rmtree(STATE, ignore_errors=True)
    LOGS.mkdir(parents=True)
    os.chdir(STATE)
    os.environ["KUBECONFIG"] = str(STATE / "kubeconfig")


def attempt(*command: Any, stdin: str = "") -> subprocess.CompletedProcess[str]:
    return subprocess.run([str(word) for word in command], input=stdin, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)


def run(*command: Any, stdin: str = "") -> str:
    result = attempt(*command, stdin=stdin)
    if result.returncode:
        raise AssertionError(f"{' '.join(result.args)}: {result.stdout}")
    return result.stdout


def spawn(*command: Any) -> subprocess.Popen[bytes]:
    with (LOGS / f"{Path(command[0]).name}.log").open("a") as output:
        return subprocess.Popen([str(word) for word in command], stdout=output,
                                stderr=output, start_new_session=True)


def log(text: str) -> None:
    print(time.strftime("%T", time.gmtime()), text + "\n", end="", flush=True)


def in_background(work: Callable[..., None], *arguments: Any) -> threading.Thread:
    """An exception in `work` ends the test."""
    def guarded() -> None:
        try:
            work(*arguments)
        except Exception:
            traceback.print_exc()
            os._exit(1)
    thread = threading.Thread(target=guarded, daemon=True)
    thread.start()
    return thread


def wait_until(what: str, check: Callable[[], Any]) -> None:
    deadline = time.monotonic() + 240
    while not check():
        if time.monotonic() > deadline:
            raise AssertionError(f"timed out waiting until {what}; see {LOGS}")
        time.sleep(1)
