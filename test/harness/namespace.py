"""Moves a script into a network of its own, which has no route out."""

import fcntl
import os
import socket
import struct
import subprocess
import sys
from collections.abc import Callable

from harness import BUILD, IS_QUICK

UNSHARE = ["unshare", "-rnm"]


def enter(*preparations: Callable[[], object]) -> None:
    """Prepares outside, and starts the script again. Returns only inside."""
    if "TROUPE_IN_NAMESPACE" in os.environ:
        set_flags, up = 0x8914, 1
        with socket.socket() as any_socket:
            fcntl.ioctl(any_socket, set_flags, struct.pack("16sH22x", b"lo", up))
        return
    if subprocess.run([*UNSHARE, "true"]).returncode != 0:
        print("skipped: this machine allows no namespaces")
        sys.exit(77)
    for prepare in preparations:
        prepare()
    os.environ["TROUPE_IN_NAMESPACE"] = "1"
    os.execvp(UNSHARE[0], [*UNSHARE, sys.executable, "-B", sys.argv[0], str(BUILD),
                           *["--quick"] * IS_QUICK, *sys.argv[1:]])
