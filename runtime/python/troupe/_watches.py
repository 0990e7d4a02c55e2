"""A client's watches and subscriptions. Each is opened again after its link has ended,
which is a gap for a subscription."""

import heapq
from collections.abc import Callable
from dataclasses import dataclass

from troupe._links import Links, OpenRequest
from troupe._protocol import (TRANSIENT, UNKNOWN, WATCHES_MAX, Failure, Ports, Reply,
                              backoff)
from troupe._regions import Regions
from troupe.proto import client_pb2 as wire


@dataclass
class Watch:
    region: str
    key: bytes
    on_stale: Callable[[bool], None] | None
    subscription: wire.Subscribe | None
    awaits_state: bool = True  # or a welcome; since it was last opened
    owes_resume: bool = False
    is_stale: bool = False
    link: int = 0
    request: int = 0
    failures: int = 0
    last: tuple[bool, bytes] | None = None  # stored, and the state

    def set_stale(self, is_stale: bool) -> None:
        if self.is_stale != is_stale and self.on_stale:
            self.on_stale(is_stale)
        self.is_stale = is_stale


class Watches:
    def __init__(self, links: Links, regions: Regions, out: Ports) -> None:
        self._links = links
        self._regions = regions
        self._out = out
        self._watches: dict[int, Watch] = {}
        self._unsent: list[tuple[int, int]] = []  # a heap, by the time when it is due

    def add(self, watch: int, region: str, key: bytes,
            on_stale: Callable[[bool], None] | None = None,
            subscription: wire.Subscribe | None = None) -> None:
        if len(self._watches) >= WATCHES_MAX:
            why = Failure("overloaded",
                          f"a client can have {WATCHES_MAX} watches and subscriptions")
            self._out.watched(watch, False, why)
        else:
            self._watches[watch] = Watch(region, key, on_stale, subscription)
            heapq.heappush(self._unsent, (0, watch))

    def remove(self, watch: int) -> None:
        if one := self._watches.pop(watch, None):
            self._links.cancel_watch(one.link, one.request)

    def flush(self, now: int) -> None:
        while self._unsent and self._unsent[0][0] <= now:
            if one := self._watches.get(watch := self._unsent[0][1]):
                one.link = self._links.choose(now, self._regions.find(one.region), 0)
                if not one.link:
                    return
                request = self._links.add_request(
                    one.link, OpenRequest("watch", one.region, watch))
                one.request = request.id
                if one.subscription:
                    request.subscribe.CopyFrom(one.subscription)
                else:
                    request.watch.SetInParent()
                    request.watch.key = one.key
            heapq.heappop(self._unsent)

    def received(self, watch: int, state: wire.State) -> None:
        if not (one := self._watches.get(watch)):
            return
        one.failures = 0
        if one.awaits_state:
            one.awaits_state = False
            one.set_stale(False)
        self._links.resume_watch(one.link, one.request)
        # A watch that was opened again begins with a state that may be known.
        if one.last != (state.stored, state.payload):
            one.last = state.stored, state.payload
            self._out.watched(watch, state.stored, Reply(state.type, state.payload))

    def received_items(self, watch: int, items: wire.Items) -> None:
        if one := self._watches.get(watch):
            one.failures, one.owes_resume = 0, True
            for item in items.items:
                self._pass_on(watch, one, item)

    def resume(self, watch: int) -> None:
        """The subscriber has read all items."""
        if (one := self._watches.get(watch)) and one.owes_resume:
            one.owes_resume = False
            self._links.resume_watch(one.link, one.request)

    def _pass_on(self, watch: int, one: Watch, item: wire.Item) -> None:
        """Only a stream that has begun can have a gap."""
        is_gap = item.kind == wire.Item.GAP
        if not (is_gap and one.awaits_state):
            self._out.published(watch, item)
        one.awaits_state = is_gap

    def set_stale(self, link: int, requests: set[int]) -> None:
        for one in self._watches.values():
            if one.link == link and not one.awaits_state:
                one.set_stale(one.request in requests)

    def failed(self, now: int, watch: int, why: Failure) -> None:
        if not (one := self._watches.get(watch)):
            return
        if why.code in TRANSIENT or why.code == UNKNOWN:
            if one.subscription:
                self._pass_on(watch, one, wire.Item(kind=wire.Item.GAP))
            one.link, one.owes_resume = 0, False
            one.awaits_state = True
            one.set_stale(True)
            one.failures += 1
            heapq.heappush(self._unsent, (now + backoff(one.failures), watch))
        else:
            del self._watches[watch]
            self._out.watched(watch, False, why)

    def fail_all(self, why: Failure) -> None:
        for watch in self._watches:
            self._out.watched(watch, False, why)
        self._watches.clear()
