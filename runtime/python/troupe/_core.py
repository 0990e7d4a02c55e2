"""All decisions of a client, without I/O. It has the same parts as the C++ client in
cluster/client, and the same transcripts test both."""

from collections.abc import Callable

from google.protobuf.message import DecodeError

from troupe._channels import Channels
from troupe._links import Links, LostRequests, OpenRequest
from troupe._protocol import (FIND, GET_SCHEMA, SCAN, UNKNOWN, Call, Failure, Ports,
                              failure_of, outcome_of)
from troupe._regions import Regions
from troupe._singles import Singles
from troupe._watches import Watches
from troupe.proto import client_pb2 as wire


class Core:
    """Its owner calls `flush` after the other functions, and `tick` every 10 ms while
    calls are open."""

    def __init__(self, client_id: bytes, seeds: list[str],
                 may_dial: Callable[[str], bool], out: Ports) -> None:
        self._links = Links(client_id, seeds, may_dial, out)
        self._regions = Regions(self._links, out)
        self._singles = Singles(self._links, self._regions, out)
        self._channels = Channels(self._links, self._regions, self._singles, out)
        self.watches = Watches(self._links, self._regions, out)

    def add_call(self, now: int, call: Call) -> None:
        region = self._regions.find(call.region)
        region.used_at = now
        if not region.is_known():
            self._regions.hold(call)
        elif call.type in (SCAN, FIND, GET_SCHEMA):
            self._singles.add(now, call, "read")
        elif region.layout.base == 0:
            self._singles.add(now, call, "actor")
        elif call.type in region.procedures:
            self._singles.add(now, call, "procedure")
        else:
            self._channels.add(now, call)

    def flush(self, now: int) -> None:
        self._channels.flush(now)
        self._singles.flush(now)
        self.watches.flush(now)
        self._regions.flush(now)
        self._links.flush(now)

    def heard(self, now: int, link: int) -> None:
        self._links.heard(now, link)

    def received(self, now: int, link: int, data: bytes) -> None:
        try:
            frame = wire.NodeFrame.FromString(data)
        except (DecodeError, UnicodeDecodeError):
            self.closed(now, link, Failure("", "its frame is malformed"))
            return
        lost: LostRequests = []
        if self._links.received(now, link, frame, lost):
            seed_version = frame.map_version if link == self._links.seed else None
            for response in frame.responses:
                if request := self._links.take_request(link, response):
                    self._handle(now, request, response, seed_version)
            if frame.HasField("stale"):
                self.watches.set_stale(link, set(frame.stale.requests))
        self._fail_lost(now, lost)

    def _handle(self, now: int, request: OpenRequest, response: wire.Response,
                seed_version: int | None) -> None:
        kinds = request.kind, response.WhichOneof("kind")
        if kinds == ("batch", "results"):
            self._channels.answered(now, request.subject, response.results)
        elif kinds == ("single", "result"):
            self._singles.answered(now, request.subject, outcome_of(response.result))
        elif kinds == ("watch", "state"):
            self.watches.received(request.subject, response.state)
        elif kinds == ("watch", "items"):
            self.watches.received_items(request.subject, response.items)
        elif kinds == ("describe", "region"):
            held = self._regions.described(now, request.region, response.region)
            self._channels.tick(now)  # regroups after a split
            for call in held:
                self.add_call(now, call)
        else:
            self._fail(now, request, failure_of(response.error), seed_version)

    def _fail(self, now: int, request: OpenRequest, why: Failure,
              seed_version: int | None = None) -> None:
        if request.kind == "batch":
            self._regions.doubt(request.region)
            self._channels.failed(now, request.subject, why)
        elif request.kind == "single":
            self._singles.answered(now, request.subject, why)
        elif request.kind == "watch":
            # Another node than a seed may not host the region at all.
            is_certain = seed_version is not None or why.code in (
                "rejected", "handler_failed", "message_too_large")
            self.watches.failed(now, request.subject,
                                why if is_certain else Failure(UNKNOWN, ""))
        elif self._regions.refused(now, request.region, why, seed_version):
            self._channels.discard(request.region)

    def _fail_lost(self, now: int, lost: LostRequests) -> None:
        for request, why in lost:
            self._fail(now, request, why)
        if self._links.has_caller_changed:
            # Under another name, a call would not be recognized as a repetition.
            self._links.has_caller_changed = False
            self._fail_calls(
                Failure("unauthenticated", "the caller's name has changed"))
        if refusal := self._links.take_refusal():
            self.fail_all(refusal)

    def closed(self, now: int, link: int, why: Failure) -> None:
        """`unauthenticated` and `forbidden` mean that a retry will not help."""
        lost: LostRequests = []
        self._links.drop(now, link, why, lost)
        self._fail_lost(now, lost)

    def tick(self, now: int) -> None:
        lost: LostRequests = []
        self._links.tick(now, lost)
        self._fail_lost(now, lost)
        self._regions.tick(now)
        self._channels.tick(now)
        self._singles.tick(now)

    def announce_close(self) -> None:
        """The last input, when no call is open: releases the stored replies."""
        self._links.announce_close()

    def fail_all(self, why: Failure) -> None:
        self._regions.fail_all(why)
        self._fail_calls(why)
        self.watches.fail_all(why)

    def _fail_calls(self, why: Failure) -> None:
        self._channels.fail_all(why)
        self._singles.fail_all(why)
