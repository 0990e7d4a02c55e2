"""Runs the counter sample and asks it about itself."""

import os
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager

from harness import COUNTER, ClusterCase

# The caller's settings would appear in the tables.
for variable in [name for name in os.environ if name.startswith("TROUPE_")]:
    del os.environ[variable]


class Node(ClusterCase):
    program = COUNTER


def usage_error(*arguments: str) -> str:
    """Returns the message with which the sample rejects these arguments."""
    return subprocess.run([*COUNTER, *arguments], capture_output=True, text=True,
                          timeout=60).stderr


@contextmanager
def running(*arguments: str) -> Iterator[Node]:
    node = Node()
    node.setUp()
    try:
        node.flags = list(arguments)
        node.found(1)
        yield node
    finally:
        node.doCleanups()
