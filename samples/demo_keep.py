"""samples/demo --keep: a cluster of wallets under a light load, for the console."""

import contextlib
import http.client
import itertools
import math
import os
import random
import sys
import tempfile
import threading
import time

from demo_cluster import Client, Cluster, Node, Refused, make_nodes, unwind_at_signals

LIFETIME_S = 3600
JOIN_AFTER_S = 15
PARTITIONS = 64
# In the development container: the command that runs another one beside us.
CONTAINER_EXEC = os.environ.get("CONTAINER_EXEC", "")
CALLS_PER_SECOND = 40  # through each node, on average
WALLETS = ["alice", "bob", *(f"user-{number}" for number in range(500))]
# A Zipf distribution, so that there are hot keys.
POPULARITY = list(itertools.accumulate(1 / (i + 1) for i in range(len(WALLETS))))


def call_a_wallet(client: Client, funded: set[str]) -> None:
    key, other = random.choices(WALLETS, cum_weights=POPULARITY, k=2)
    if key not in funded:
        client.send(key, "wallet.Deposit", {"cents": 100_000}, "wallet")
        funded.add(key)
    elif random.random() < 0.3:
        transfer = {"to": other, "cents": random.randint(1, 500)}
        client.send(key, "wallet.Transfer", transfer, "wallet")
    else:
        client.send(key, "wallet.Get", {}, "wallet")


def run_client(node: Node) -> None:
    client = Client(node.http_port)
    funded: set[str] = set()
    while node.alive():
        # The user may stop nodes. The console shows the resulting errors.
        with contextlib.suppress(OSError, http.client.HTTPException, Refused):
            call_a_wallet(client, funded)
        wave = 1 + 0.4 * math.sin(time.monotonic() / 15)
        time.sleep(1 / (CALLS_PER_SECOND * wave))


def start_client(node: Node) -> None:
    threading.Thread(target=run_client, args=[node], daemon=True).start()


def start_cluster(cluster: Cluster, port: int) -> None:
    nodes = make_nodes(["n1", "n2", "n3"])
    if port:
        nodes[0] = Node("n1", nodes[0].link_port, port)
    if port and CONTAINER_EXEC:  # a published port does not lead to our loopback
        nodes[0].http_host, cluster.flags = "0.0.0.0", ["--set", "insecure=true"]
    for node in cluster.start(nodes, expect=3):
        cluster.wait(f"{node.name} to serve",
                     lambda: node.client.send("alice", "wallet.Get", {}, "wallet"), 90)
        start_client(node)
    cluster.wait("the region to grow", lambda: cluster.any().call(
        "POST", "/v1/regions/wallet", {"partitions": PARTITIONS}))


def print_guide(cluster: Cluster) -> None:
    address = f"127.0.0.1:{cluster.nodes['n1'].http_port}"
    victim = cluster.nodes["n3"].process
    assert victim
    there = CONTAINER_EXEC and CONTAINER_EXEC + " "
    print(f"""
    Console: http://{address}/

Things to try:
  - Open Rebalancing: the region is splitting into {PARTITIONS} partitions,
    and a fourth node joins in {JOIN_AFTER_S} seconds.
  - Drain a node in the Overview, then undrain it.
  - Look up alice under Entities, and send a wallet.Deposit.
  - Crash n3: {there}kill -9 {victim.pid}
  - {there}{cluster.troupectl} --addr {address} top

Logs and data are in {cluster.folder}
Ctrl-C stops the cluster and deletes them. That also happens after one hour.""",
          flush=True)


def main(build: str, port: int) -> None:
    unwind_at_signals()
    with tempfile.TemporaryDirectory(prefix="troupe-demo-") as folder:
        cluster = Cluster(build, folder)
        cluster.program, cluster.verb = os.path.join(build, "samples", "wallet"), []
        try:
            print("Starting three nodes of samples/wallet, with clients.", flush=True)
            start_cluster(cluster, port)
            print_guide(cluster)
            time.sleep(JOIN_AFTER_S)
            start_client(*cluster.add(["n4"]))
            time.sleep(LIFETIME_S - JOIN_AFTER_S)
        except KeyboardInterrupt:
            print()
        except OSError as error:
            sys.exit(f"demo: {error}")
        finally:
            cluster.stop()
    print("The cluster is stopped and its data is deleted.")


if __name__ == "__main__":
    main(sys.argv[1], int(sys.argv[2]) if sys.argv[2:] else 0)
