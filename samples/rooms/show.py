"""Runs the chat and the game on three nodes, until Ctrl-C. One node after another is
drained, or killed and started again."""

import argparse
import contextlib
import itertools
import sys
import tempfile
import threading
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from demo_cluster import Cluster, unwind_at_signals  # noqa: E402
from web_server import WebServer  # noqa: E402


def await_health(cluster: Cluster) -> None:
    cluster.wait("the cluster", seconds=120, pause=0.3, check=lambda: all(
        cluster.ctl("health", through=node)[0] == 0 for node in cluster.living()))


def disturb(cluster: Cluster, pause: float) -> None:
    nodes = list(cluster.nodes.values())
    for node, fault in zip(itertools.cycle(nodes), itertools.cycle(["drain", "kill"])):
        time.sleep(pause)
        print(f"{fault} {node.name}", flush=True)
        if fault == "drain":
            cluster.ctl("drain", node.name, "--wait", through=node)
            time.sleep(pause / 2)
            cluster.ctl("undrain", node.name, through=node)
        else:
            node.kill()
            time.sleep(pause / 2)
            node.start(cluster.program, cluster.folder, [one.link for one in nodes],
                       len(nodes), verb=[])
        await_health(cluster)


def main() -> None:
    parser = argparse.ArgumentParser("samples/rooms/run", description=__doc__)
    parser.add_argument("--build", type=Path, required=True,
                        help="a build directory with the programs; default: build them")
    parser.add_argument("--port", type=int, default=0, help="of the page")
    parser.add_argument("--pause", type=float, default=15,
                        help="seconds between the faults; 0: there are none")
    args = parser.parse_args()
    unwind_at_signals()
    with tempfile.TemporaryDirectory(prefix="troupe-rooms-") as folder, \
            contextlib.ExitStack() as finish, contextlib.suppress(KeyboardInterrupt):
        cluster = Cluster(str(args.build), folder)
        cluster.program, cluster.verb = str(args.build / "samples/rooms"), []
        finish.callback(cluster.stop)
        nodes = [f"127.0.0.1:{node.http_port}"
                 for node in cluster.add(["n1", "n2", "n3"], expect=3)]
        await_health(cluster)
        server = WebServer(("127.0.0.1", args.port), nodes)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        print(f"open http://127.0.0.1:{server.server_port}/ in several windows\n"
              f"the console is at http://{nodes[0]}/", flush=True)
        if args.pause > 0:
            disturb(cluster, args.pause)
        threading.Event().wait()


if __name__ == "__main__":
    main()
