"""The constants and plain types of the protocol. Times are in milliseconds."""

from dataclasses import dataclass, field
from typing import Any, NamedTuple, Protocol

from troupe._hash import key_hash
from troupe._trace import NO_TRACE, Trace
from troupe.proto import client_pb2 as wire

PATH = "/v1/connect"
SUBPROTOCOL = "troupe.v1"
ERASE, SCAN, GET_SCHEMA = "troupe.v1.Erase", "troupe.v1.Scan", "troupe.v1.GetSchema"
FIND, DEFERRED = "troupe.v1.Find", "troupe.v1.Deferred"

NAME_BYTES_MAX = 255
KEY_BYTES_MAX = 1024
PAYLOAD_BYTES_MAX = 1 << 20
NODE_FRAME_BYTES_MAX = 32 << 20
FULL_BYTES = 256 << 10  # of a batch or a frame
OVERHEAD_BYTES = 160  # added to the size of each call and request
WATCHES_MAX = 16384
SILENCE_MAX = 10_000
NEVER = float("inf")

UNKNOWN = "outcome_unknown"
# The request may succeed at another node, or a moment later.
TRANSIENT = frozenset({"stopping", "wrong_state", "no_quorum"})
# As the error of a whole batch, these promise that none of its calls has run.
NOT_RUN = TRANSIENT | {"unknown_region", "partition_out_of_range", "overloaded",
                       "expired", "no_owner", "quarantined"}
CODES = NOT_RUN | {
    "malformed_message", "unknown_type", "key_too_long", "message_too_large",
    "conflict", "handler_failed", "invalid_setting", "rejected", "unauthenticated",
    "forbidden", "hop_limit", "not_owner", "deadlock"}


class Failure(NamedTuple):
    code: str
    text: str


class Reply(NamedTuple):
    type: str
    payload: bytes


Outcome = Reply | Failure


def failure_of(error: wire.Error) -> Failure:
    return Failure(error.code if error.code in CODES else UNKNOWN, error.text)


def outcome_of(result: wire.Result) -> Outcome:
    if result.HasField("error"):
        return failure_of(result.error)
    return Reply(result.type, result.payload)


def backoff(failures: int, first: int = 5, last: int = 500) -> int:
    return min(first << min(failures, 20) - 1, last)


@dataclass(slots=True, eq=False)
class Call:
    region: str
    key: bytes
    type: str
    payload: bytes
    idempotency_key: bytes
    deadline: int
    context: Any = None  # for the owner of the core
    number: int = 0
    made_at: int = 0  # by the nodes' clocks, because they expire its cursor
    may_have_run: bool = False  # an attempt has had an unknown outcome
    trace: Trace = NO_TRACE
    ticket: bytes = b""  # once it is deferred
    timeout: int = 0  # from when it entered its channel

    def size(self) -> int:
        scoped_key = len(self.idempotency_key) + bool(self.idempotency_key)
        trace = len(self.trace.parent) + len(self.trace.state)
        return len(self.key) + len(self.payload) + scoped_key + trace + OVERHEAD_BYTES

    def without_reply(self, why: Failure) -> Failure:
        if not self.may_have_run:
            return why
        return Failure(UNKNOWN, why.text + "; the call may have taken effect")


def timed_out(cause: str) -> Failure:
    return Failure("expired", "no reply before the timeout" + (cause and f" ({cause})"))


class Layout(NamedTuple):
    """Linear hashing: partition p has the keys whose hash is p modulo its modulus."""

    base: int = 0  # the initial count; 0: partition actors, which are never split
    partitions: int = 0  # 0: the region is not described yet

    def _round_modulus(self) -> int:
        if self.base == 0:
            return self.partitions
        return self.base << (self.partitions // self.base).bit_length() - 1

    def modulus_of(self, partition: int) -> int:
        lower = self._round_modulus()
        return lower if self.partitions - lower <= partition < lower else 2 * lower

    def partition_for(self, key: bytes) -> int:
        lower = self._round_modulus()
        partition = key_hash(key) % (2 * lower)
        return partition if partition < self.partitions else partition - lower


@dataclass
class Region:
    name: str
    layout: Layout = Layout()
    map_version: int = 0
    owners: list[int] = field(default_factory=list)
    hosts: dict[int, str] = field(default_factory=dict)  # addresses by node id
    procedures: frozenset[str] = frozenset()
    used_at: int = 0

    def is_known(self) -> bool:
        return self.layout.partitions > 0

    def owner_of(self, partition: int) -> int:
        return self.owners[partition] if partition < len(self.owners) else 0


class Ports(Protocol):
    """The effects of the core. None of them may call the core."""

    def dial(self, link: int, address: str) -> None: ...
    def send(self, link: int, frame: bytes) -> None: ...
    def close(self, link: int) -> None: ...
    def finished(self, call: Call, outcome: Outcome) -> None: ...
    def watched(self, watch: int, stored: bool, state: Outcome) -> None: ...
    def published(self, watch: int, item: wire.Item) -> None: ...
