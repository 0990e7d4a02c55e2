"""The calls that do not travel in batches, and so have no cursor.

After an attempt with an unknown outcome, a read is repeated, a procedure is repeated
with the same number or idempotency key, and a call to a partition actor ends.
A deferred call has left its batch with a ticket, and waits for its result again.
"""

from dataclasses import dataclass, field
from typing import Literal, NamedTuple

from google.protobuf.message import DecodeError

from troupe._links import Links, OpenRequest
from troupe._protocol import (DEFERRED, NEVER, TRANSIENT, UNKNOWN, Call, Failure,
                              Outcome, Ports, backoff, outcome_of, timed_out)
from troupe._regions import Regions
from troupe.proto import client_pb2 as wire

Kind = Literal["read", "procedure", "actor", "deferred"]


class Single(NamedTuple):
    call: Call
    kind: Kind
    lane: tuple[str, int]


@dataclass
class Lane:
    """The calls to one partition. They change their link only while none is open, and
    so keep their order."""

    unsent: set[int] = field(default_factory=set)
    open: int = 0
    link: int = 0
    failures: int = 0
    paused_until: int = 0
    error: str = ""


class Singles:
    def __init__(self, links: Links, regions: Regions, out: Ports) -> None:
        self._links = links
        self._regions = regions
        self._out = out
        self._calls: dict[int, Single] = {}
        self._lanes: dict[tuple[str, int], Lane] = {}
        self._waiting: set[tuple[str, int]] = set()  # may have unsent calls
        self._last_number = 0
        self._next_deadline = NEVER  # no call expires earlier

    def add(self, now: int, call: Call, kind: Kind) -> None:
        self._last_number += 1
        call.number, call.made_at = self._last_number, now + self._links.clock_offset
        layout = self._regions.find(call.region).layout
        key = call.region, layout.partition_for(call.key)
        self._lanes.setdefault(key, Lane()).unsent.add(call.number)
        self._waiting.add(key)
        self._next_deadline = min(self._next_deadline, call.deadline)
        self._calls[call.number] = Single(call, kind, key)

    def flush(self, now: int) -> None:
        self._waiting = {x for x in sorted(self._waiting) if not self._send(now, x)}

    def _send(self, now: int, key: tuple[str, int]) -> bool:
        lane = self._lanes.get(key)
        if not lane or not lane.unsent:
            return True
        if now < lane.paused_until:
            return False
        region = self._regions.find(key[0])
        region.used_at = now
        if lane.open == 0:
            lane.link = self._links.choose(now, region, region.owner_of(key[1]))
        if not self._links.is_usable(lane.link):
            return False
        for number in sorted(lane.unsent):
            call, kind, _ = self._calls[number]
            request = OpenRequest("single", call.region, number, kind != "actor")
            invoke = self._links.add_request(lane.link, request).invoke
            invoke.timeout_ms = max(call.deadline - now, 1)
            if kind == "procedure" and not call.idempotency_key:
                invoke.call.number, invoke.made_at_ms = number, call.made_at
            invoke.call.key = call.key
            if kind == "deferred":
                invoke.call.type, invoke.call.payload = DEFERRED, call.ticket
                continue
            invoke.call.type = call.type
            invoke.call.payload = call.payload
            invoke.call.idempotency_key = call.idempotency_key
            invoke.call.traceparent, invoke.call.tracestate = call.trace
        lane.open += len(lane.unsent)
        lane.unsent.clear()
        return True

    def answered(self, now: int, number: int, outcome: Outcome) -> None:
        if number not in self._calls:
            return
        call, kind, key = self._calls[number]
        lane = self._lanes[key]
        if isinstance(outcome, Failure):
            is_unknown = outcome.code == UNKNOWN
            if outcome.code in TRANSIENT or (is_unknown and kind != "actor"):
                call.may_have_run |= is_unknown and kind == "procedure"
                self._retry(now, lane, number, outcome.text)
                self._waiting.add(key)
                return
            if call.may_have_run and outcome.code != "rejected":
                outcome = Failure(UNKNOWN, outcome.text)
        elif kind == "deferred":
            try:
                outcome = outcome_of(wire.Result.FromString(outcome.payload))
            except (DecodeError, UnicodeDecodeError):
                outcome = Failure(UNKNOWN, "the result is malformed")
        lane.failures = 0
        self._finish(number, outcome)

    def _retry(self, now: int, lane: Lane, number: int, error: str) -> None:
        lane.open -= 1
        lane.unsent.add(number)
        lane.error = error
        if now >= lane.paused_until:
            lane.failures += 1
            lane.paused_until = now + backoff(lane.failures)

    def _finish(self, number: int, outcome: Outcome) -> None:
        call, _, key = self._calls.pop(number)
        lane = self._lanes[key]
        lane.open -= number not in lane.unsent
        lane.unsent.discard(number)
        if not lane.open and not lane.unsent:
            del self._lanes[key]
        self._out.finished(call, outcome)

    def _give_up(self, number: int, why: Failure) -> None:
        call, kind, key = self._calls[number]
        call.may_have_run |= kind != "read" and number not in self._lanes[key].unsent
        self._finish(number, call.without_reply(why))

    def tick(self, now: int) -> None:
        if now < self._next_deadline:
            return
        for number, (call, _, key) in list(self._calls.items()):
            if now >= call.deadline:
                lane = self._lanes[key]
                cause = lane.error if lane.link else self._links.last_error
                self._give_up(number, timed_out(cause))
        self._next_deadline = min(
            (one.call.deadline for one in self._calls.values()), default=NEVER)

    def fail_all(self, why: Failure) -> None:
        for number in list(self._calls):
            self._give_up(number, why)
