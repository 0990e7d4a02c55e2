"""Calls to entities. Each partition has one channel with one batch in flight, which
always starts with the calls that may have run. The partition can then deduplicate
with one cursor per client."""

from collections import deque
from collections.abc import Callable
from dataclasses import dataclass, field

from troupe._call_queue import CallQueue
from troupe._links import Links, OpenRequest
from troupe._protocol import (DEFERRED, FULL_BYTES, NEVER, NOT_RUN, UNKNOWN, Call,
                              Failure, Layout, Ports, backoff, outcome_of, timed_out)
from troupe._regions import Regions
from troupe._singles import Singles
from troupe.proto import client_pb2 as wire

BATCH_TIMEOUT = 5000


@dataclass
class Channel:
    region: str
    partition: int
    modulus: int
    waiting: CallQueue = field(default_factory=CallQueue)
    queue: deque[Call] = field(default_factory=deque)  # their numbers are fixed
    highest: int = 0  # of the numbers that the partition may have recorded
    was_full: bool = False  # the last batch
    # None stands for a call that has expired while in flight.
    flight: list[Call | None] = field(default_factory=list)
    batch: int = 0  # the id of the flight
    until: int | None = None  # the batch's timeout, or the end of a pause
    next_deadline: float = NEVER  # no call expires earlier
    failures: int = 0
    error: str = ""


class Channels:
    def __init__(self, links: Links, regions: Regions, singles: Singles,
                 out: Ports) -> None:
        self._singles = singles
        self._links = links
        self._regions = regions
        self._out = out
        self._channels: dict[tuple[str, int], Channel] = {}
        self._layouts: dict[str, Layout] = {}
        self._ready: set[tuple[str, int]] = set()
        self._in_flight: dict[int, Channel] = {}
        self._last_number = 0
        self._last_batch = 0

    def add(self, now: int, call: Call) -> None:
        self._last_number += 1
        call.number, call.made_at = self._last_number, now + self._links.clock_offset
        call.timeout = max(0, call.deadline - now)
        self._push(call)

    def _push(self, call: Call) -> None:
        if call.region not in self._layouts:
            self._layouts[call.region] = self._regions.find(call.region).layout
        layout = self._layouts[call.region]
        key = call.region, layout.partition_for(call.key)
        if key not in self._channels:
            self._channels[key] = Channel(*key, layout.modulus_of(key[1]))
        channel = self._channels[key]
        if call.may_have_run:
            channel.highest = call.number
            channel.queue.append(call)
        else:
            channel.waiting.push(call)
        channel.next_deadline = min(channel.next_deadline, call.deadline)
        self._ready.add(key)

    # -- batches ---------------------------------------------------------------------

    def flush(self, now: int) -> None:
        ready, self._ready = self._ready, set()
        for key in sorted(ready):
            channel = self._channels.get(key)
            if channel and (channel.queue or channel.waiting) and channel.until is None:
                self._send(now, channel)

    def _add_waiting(self, channel: Channel, room: int) -> None:
        for call in channel.waiting.take(room):
            if call.number <= channel.highest:  # it was overtaken
                self._last_number += 1
                call.number = self._last_number
            channel.highest = call.number
            channel.queue.append(call)

    def _send(self, now: int, channel: Channel) -> None:
        self._add_waiting(channel, FULL_BYTES - sum(x.size() for x in channel.queue))
        calls, size = [], 0
        while channel.queue and size < FULL_BYTES:
            calls.append(channel.queue.popleft())
            size += calls[-1].size()
        channel.was_full = size >= FULL_BYTES
        self._last_batch += 1
        channel.flight, channel.batch = list(calls), self._last_batch
        channel.until = now + BATCH_TIMEOUT
        self._in_flight[channel.batch] = channel
        region = self._regions.find(channel.region)
        region.used_at = now
        link = self._links.choose(now, region, region.owner_of(channel.partition))
        if not link:
            self.failed(now, channel.batch, Failure("no_owner", self._links.last_error))
            return
        batch = self._links.add_request(
            link, OpenRequest("batch", region.name, channel.batch)).batch
        batch.partition, batch.modulus = channel.partition, channel.modulus
        batch.takes_deferred = True
        batch.oldest_call_ms = min(
            now + self._links.clock_offset, *(call.made_at for call in calls))
        for call in calls:
            batch.calls.add(number=call.number, key=call.key, type=call.type,
                            payload=call.payload, idempotency_key=call.idempotency_key,
                            traceparent=call.trace.parent, tracestate=call.trace.state,
                            timeout_ms=call.timeout,
                            left_ms=max(0, call.deadline - now))

    def answered(self, now: int, batch: int, results: wire.Results) -> None:
        channel = self._in_flight.get(batch)
        if not channel:
            return
        if not 0 < len(results.results) <= len(channel.flight):
            self.failed(now, batch, Failure(UNKNOWN, "the reply is malformed"))
            return
        obstacle, keys = None, []
        for index, (call, result) in enumerate(zip(channel.flight, results.results)):
            if not call:
                continue
            outcome = outcome_of(result)
            if call.may_have_run and result.not_run and isinstance(outcome, Failure):
                obstacle = outcome
            else:
                channel.flight[index] = None
                keys.append(call.key)
                if result.type == DEFERRED:
                    call.ticket, call.may_have_run = result.payload, True
                    self._singles.add(now, call, "deferred")
                else:
                    self._out.finished(call, outcome)
        self._end_flight(channel, may_have_run=False)
        if obstacle:
            self._pause(now, channel, obstacle)
        else:
            channel.failures = 0
            if keys:
                self._share_turns(channel, keys)

    def _share_turns(self, channel: Channel, answered: list[bytes]) -> None:
        """The partition stops at the call that has used up its time. The calls after
        it have not run, so others may overtake them."""
        key = answered[-1]
        is_busy = bool(channel.queue) or (
            channel.was_full and 16 * answered.count(key) > len(answered))
        while channel.queue and not channel.queue[-1].may_have_run:
            channel.highest = channel.queue[-1].number - 1
            channel.waiting.give_back(channel.queue.pop())
        channel.waiting.end_batch(key if is_busy else None)

    def failed(self, now: int, batch: int, why: Failure) -> None:
        if channel := self._in_flight.get(batch):
            self._end_flight(channel, may_have_run=why.code not in NOT_RUN)
            self._pause(now, channel, why)

    def _end_flight(self, channel: Channel, may_have_run: bool) -> None:
        for call in filter(None, reversed(channel.flight)):
            call.may_have_run |= may_have_run
            channel.queue.appendleft(call)
        self._in_flight.pop(channel.batch, None)
        channel.flight, channel.until = [], None
        self._ready.add((channel.region, channel.partition))

    def _pause(self, now: int, channel: Channel, why: Failure) -> None:
        channel.failures += 1
        channel.error = f"{why.code}: {why.text}"
        channel.until = now + backoff(channel.failures)

    # -- time and splits -------------------------------------------------------------

    def tick(self, now: int) -> None:
        for name, layout in self._layouts.items():
            newest = self._regions.find(name).layout
            if newest.base > 0 and newest != layout:
                self._regroup(name, newest)
        for key, channel in self._channels.items():
            if channel.until is not None and now >= channel.until:
                if channel.flight:
                    self.failed(now, channel.batch,
                                Failure(UNKNOWN, "the partition does not reply"))
                else:
                    channel.until = None
                    self._ready.add(key)
            if now >= channel.next_deadline:
                self._expire(now, channel)

    def _expire(self, now: int, channel: Channel) -> None:
        why = timed_out(channel.error if channel.failures else "")
        for index, call in enumerate(channel.flight):
            if call and now >= call.deadline:
                channel.flight[index], call.may_have_run = None, True
                self._out.finished(call, call.without_reply(why))
        for call in *channel.queue, *channel.waiting:
            if call and now >= call.deadline:
                self._out.finished(call, call.without_reply(why))
        channel.queue = deque(x for x in channel.queue if now < x.deadline)
        channel.waiting.drop_expired(now)
        rest = *channel.flight, *channel.queue, *channel.waiting
        channel.next_deadline = min((x.deadline for x in rest if x), default=NEVER)

    def _take(self, which: Callable[[Channel], bool]) -> list[Call]:
        """Removes these channels, and returns their calls in the order of sending."""
        calls: list[Call] = []
        for key, channel in list(self._channels.items()):
            if which(channel):
                self._end_flight(channel, may_have_run=True)
                while channel.waiting:
                    self._add_waiting(channel, FULL_BYTES)
                calls += self._channels.pop(key).queue
        return sorted(calls, key=lambda call: call.number)

    def _regroup(self, name: str, layout: Layout) -> None:
        self._layouts[name] = layout
        for call in self._take(lambda x: x.region == name and (
                x.partition >= layout.partitions
                or x.modulus != layout.modulus_of(x.partition))):
            self._push(call)

    def discard(self, name: str) -> None:
        """The region was deleted, and with it the effects of the calls."""
        why = Failure("unknown_region", "the region was deleted")
        for call in self._take(lambda channel: channel.region == name):
            self._out.finished(call, why)

    def fail_all(self, why: Failure) -> None:
        for call in self._take(lambda channel: True):
            self._out.finished(call, call.without_reply(why))
