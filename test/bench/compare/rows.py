"""What is measured: each row's title, and what its client is told."""

from dataclasses import dataclass, field

BUSY = "-busy"  # the same row beside two endless loops


@dataclass
class Row:
    title: str
    what: str = ""  # the client's role
    options: dict = field(default_factory=dict)


def one_way(title, **options):
    return Row(title, "one-way", options)


def request(title, outstanding, **options):
    return Row(title, "request", {"outstanding": outstanding, **options})


KIB = 1024
ROWS = {
    "local": Row("a message to a partition of this node"),
    "one-way": one_way("messages to 1,000 partitions of another node"),
    "one-way-16": one_way("the same to 16 partitions", partitions=16),
    "one-way-10000": one_way("the same to 10,000 partitions",
                             partitions=10_000),
    "one-way-1k": one_way("messages of 1 KiB", payload=KIB),
    "one-way-64k": one_way("messages of 64 KiB", payload=64 * KIB),
    "one-way-10-nodes": one_way(
        "messages to 1,000 partitions of nine other nodes", nodes=9),
    "request-1024": request(
        "requests to another node, 1,024 outstanding", 1024),
    "request-1": request("requests to another node, one at a time", 1),
    "request-1k": request(
        "requests and answers of 1 KiB, 1,024 outstanding", 1024, payload=KIB),
    "request-64k": request(
        "requests and answers of 64 KiB, 64 outstanding", 64,
        payload=64 * KIB),
    "request-10-nodes": request(
        "requests to nine other nodes, 1,024 outstanding", 1024, nodes=9),
    "entry": request(
        "requests through an entry node, 1,024 outstanding", 1024),
    "http": request("requests over HTTP, 64 outstanding", 64),
    "request-64": request("requests to 64 partitions", 1024, partitions=64),
    "request-1-partition": request("requests to 1 partition", 1024, partitions=1),
    "request-16384": request(
        "requests to 16,384 partitions", 1024, partitions=16_384),
    "request-hot": request("requests to one key", 1024, hot=1),
    "request-16b": request("requests and answers of 16 bytes", 1024, payload=16),
    "request-1m": request(
        "requests and answers of 1 MiB, 8 outstanding", 8, payload=KIB * KIB),
    "request-nested": request("nested messages of 100 bytes", 1024, nested=1),
    "request-durable": request(
        "requests that each store an event on three nodes", 1024, nodes=3,
        durable=1),
    "from-actors": request("asks from 64 actors", 1024, **{"from": "actors"}),
    "from-handlers": request(
        "asks that 1,024 handlers await", 1024, **{"from": "handlers"}),
    "from-all": request("ask_all, 2 outstanding", 2, **{"from": "all"}),
    "from-local": request("asks to this node", 1024, **{"from": "local"}),
    "from-client": request("asks from a C++ client", 1024, **{"from": "client"}),
    "idle": Row("memory of an idle partition, actor or process"),
    "half-load": Row("requests at half of what is possible"),
}
for name in ("one-way", "request-1024"):
    ROWS[name + BUSY] = Row(f"{name}, beside two endless loops",
                            ROWS[name].what, ROWS[name].options)

BASIC = ("one-way", "request-1024", "request-1")
LARGE = ("one-way-1k", "one-way-64k", "request-1k", "request-64k")
PARTITIONS = ("one-way-16", "one-way-10000")
NODES = ("one-way-10-nodes", "request-10-nodes")
TYPED = tuple(x for x in ROWS if x.startswith("from-")) + (
    "request-64", "request-1-partition", "request-16384", "request-hot",
    "request-16b", "request-1m", "request-nested", "request-durable")
