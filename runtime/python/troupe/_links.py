"""A client's connections: one to a seed, which is an address that the user has
given, and one to each owner that is needed and reachable."""

from collections import defaultdict
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any, Literal, NamedTuple

from troupe._protocol import (FULL_BYTES, OVERHEAD_BYTES, SILENCE_MAX, UNKNOWN, Failure,
                              Ports, Region, backoff)
from troupe.proto import client_pb2 as wire

DIAL_TIME_MAX = 5000
FIRST_DIAL_TIME_MAX = 2000  # while other seeds have not had their turn
OWN_PAUSE = 500  # after a longer gap between ticks, frames may be waiting to be read
SILENT = Failure("", "the node does not respond")
STABLE_TIME = 1000  # a link that ends sooner counts as a failed attempt


class OpenRequest(NamedTuple):
    kind: Literal["describe", "batch", "single", "watch"]
    region: str
    subject: int = 0  # the id of the batch, call or watch
    is_repeatable: bool = True  # after an unknown outcome


LostRequests = list[tuple[OpenRequest, Failure]]


@dataclass
class Link:
    address: str
    node: int  # of a seed: 0 until its welcome
    dialed_at: int
    heard_at: int
    stage: Literal["dialing", "open", "leaving"] = "dialing"
    patience: int = 0  # from its welcome; 0: none
    idle_at: int = 0  # the last time that no response was due
    watches: int = 0  # among the open requests
    has_sent_id: bool = False
    open: dict[int, OpenRequest] = field(default_factory=dict)
    resume: list[int] = field(default_factory=list)
    cancel: list[int] = field(default_factory=list)
    frame: wire.ClientFrame | None = None
    frame_bytes: int = 0  # without its last request


@dataclass
class Attempts:
    failures: int = 0
    next_at: int = 0


class Links:
    def __init__(self, client_id: bytes, seeds: list[str],
                 may_dial: Callable[[str], bool], out: Ports) -> None:
        self.newest_map_version = 0
        self.clock_offset = 0  # to the clock of the node that was heard last
        self.cluster_changes = 0
        self.has_caller_changed = False  # the core resets it
        self.seed = 0  # the link that is dialing or open
        self.last_error = "no node has answered yet"
        self._client_id = client_id
        self._seeds = seeds
        self._may_dial = may_dial
        self._out = out
        self._links: dict[int, Link] = {}
        self._by_node: dict[int, int] = {}
        self._attempts: defaultdict[int, Attempts] = defaultdict(Attempts)  # 0: seeds
        self._seeds_dialed = 0
        self._ticked_at = 0
        self._departures = Attempts()  # from silent nodes; `next_at` ends the series
        self._last_link = 0
        self._last_request = 0
        self._identity: tuple[str, bytes] | None = None  # the cluster and the caller
        self._refusal: Failure | None = None

    # -- choosing --------------------------------------------------------------------

    def is_usable(self, link: int) -> bool:
        return link in self._links and self._links[link].stage == "open"

    def choose(self, now: int, region: Region, owner: int) -> int:
        """The link to the owner, or else the best other one; 0: there is none."""
        if self.is_usable(direct := self._by_node.get(owner, 0)):
            return direct
        self._dial_host(now, region, owner)
        if self.is_usable(self.seed):
            return self.seed
        for node, link in sorted(self._by_node.items()):
            if self.is_usable(link) and (not region.is_known() or node in region.hosts):
                return link
        for node in sorted(region.hosts):
            self._dial_host(now, region, node)
        return 0

    def _dial(self, now: int, address: str, node: int) -> int:
        self._last_link += 1
        self._links[self._last_link] = Link(address, node, now, now)
        self._out.dial(self._last_link, address)
        return self._last_link

    def _dial_host(self, now: int, region: Region, node: int) -> None:
        if (node in region.hosts and node not in self._by_node
                and self._may_dial(region.hosts[node])
                and now >= self._attempts[node].next_at):
            self._by_node[node] = self._dial(now, region.hosts[node], node)

    # -- sending ---------------------------------------------------------------------

    def _frame_of(self, to: Link) -> wire.ClientFrame:
        if to.frame is None:
            to.frame = wire.ClientFrame(
                client_id=b"" if to.has_sent_id else self._client_id)
            to.has_sent_id = True
        return to.frame

    def _send_frame(self, link: int, to: Link) -> None:
        if to.frame is not None:
            self._out.send(link, to.frame.SerializeToString())
        to.frame, to.frame_bytes = None, 0

    def add_request(self, link: int, request: OpenRequest) -> Any:
        """Adds a wire.Request to the next frame. The caller fills in its kind."""
        to = self._links[link]
        if to.frame is not None:
            to.frame_bytes += to.frame.requests[-1].ByteSize() + OVERHEAD_BYTES
            if to.frame_bytes >= FULL_BYTES:
                self._send_frame(link, to)
        self._last_request += 1
        to.open[self._last_request] = request
        to.watches += request.kind == "watch"
        return self._frame_of(to).requests.add(
            id=self._last_request, region=request.region)

    def resume_watch(self, link: int, request: int) -> None:
        if self.is_usable(link):
            self._links[link].resume.append(request)

    def cancel_watch(self, link: int, request: int) -> None:
        if self.is_usable(link) and request in self._links[link].open:
            del self._links[link].open[request]
            self._links[link].cancel.append(request)
            self._links[link].watches -= 1

    def flush(self, now: int) -> None:
        for link, one in list(self._links.items()):
            if one.resume or one.cancel:
                self._frame_of(one).resume.extend(one.resume)
                self._frame_of(one).cancel.extend(one.cancel)
                one.resume, one.cancel = [], []
            self._send_frame(link, one)
            if one.stage == "leaving" and not one.open:
                self._out.close(link)
                del self._links[link]
        if not self.seed and now >= self._attempts[0].next_at:
            address = self._seeds[self._seeds_dialed % len(self._seeds)]
            self._seeds_dialed += 1
            self.seed = self._dial(now, address, 0)

    def announce_close(self) -> None:
        for link, one in self._links.items():
            if one.stage == "open" and one.has_sent_id:
                self._frame_of(one).closing = True
                self._send_frame(link, one)

    # -- receiving -------------------------------------------------------------------

    def heard(self, now: int, link: int) -> None:
        """A slow download is no silence."""
        if (one := self._links.get(link)) and one.stage != "dialing":
            one.heard_at = now

    def received(self, now: int, link: int, frame: wire.NodeFrame,
                 lost: LostRequests) -> bool:
        """Reads all but the responses. False if the frame must be ignored."""
        one = self._links.get(link)
        if not one or (one.stage == "dialing"
                       and not self._welcome(now, link, frame.welcome, lost)):
            return False
        one.heard_at = now
        self.clock_offset = min(max(frame.time_ms, 0), 1 << 42) - now
        self.newest_map_version = max(self.newest_map_version, frame.map_version)
        if frame.HasField("goodbye"):
            why = Failure("stopping", frame.goodbye.error.text)
            if one.stage != "leaving":
                self._retire(now, link, why)
            for number, request in list(one.open.items()):
                if number > frame.goodbye.last_request or request.kind == "watch":
                    lost.append((one.open.pop(number), why))
        return True

    def _welcome(self, now: int, link: int, hello: wire.Welcome,
                 lost: LostRequests) -> bool:
        # An advertised address may lead to another process than it does for nodes.
        one = self._links[link]
        identity = hello.cluster_id, hello.caller
        is_expected = (identity, hello.node_id) == (self._identity, one.node)
        if not hello.node_id or not (link == self.seed or is_expected):
            self.drop(now, link, Failure("", "it is not the expected node"), lost)
            return False
        if self._identity and self._identity != identity:
            why = Failure("", "the cluster or the caller has changed")
            for other in sorted(self._links.keys() - {link}):
                self.drop(now, other, why, lost)
            self.has_caller_changed = hello.caller != self._identity[1]
            self._attempts = defaultdict(Attempts, {0: self._attempts[0]})
            self.newest_map_version = 0
            self.cluster_changes += 1
        self._identity = identity
        one.stage, one.node, one.patience = "open", hello.node_id, hello.patience_ms
        self._by_node.setdefault(one.node, link)
        if link == self.seed:
            self._refusal = None
        return True

    def take_request(self, link: int, response: wire.Response) -> OpenRequest | None:
        """A watch stays open after a state or items."""
        request = self._links[link].open.get(response.id)
        continues = response.WhichOneof("kind") in ("state", "items")
        if request and not (request.kind == "watch" and continues):
            del self._links[link].open[response.id]
            self._links[link].watches -= request.kind == "watch"
        return request

    # -- ending ----------------------------------------------------------------------

    def _retire(self, now: int, link: int, why: Failure) -> None:
        """The link takes no new requests, and another one may replace it."""
        one, is_seed = self._links[link], link == self.seed
        was_stable = one.stage == "open" and now - one.dialed_at >= STABLE_TIME
        one.stage, one.resume, one.cancel = "leaving", [], []
        if self._by_node.get(one.node) == link:
            del self._by_node[one.node]
        tried = self._attempts[0 if is_seed else one.node]
        tried.failures = 1 if was_stable else tried.failures + 1
        first, last = (5, 1000) if is_seed else (250, 30_000)
        tried.next_at = now + backoff(tried.failures, first, last)
        if is_seed:
            self.seed = 0
            self.last_error = f"{one.address}: {why.text}"
            if why.code in ("unauthenticated", "forbidden"):
                self._refusal = Failure(why.code, self.last_error)

    def drop(self, now: int, link: int, why: Failure, lost: LostRequests) -> None:
        if not (one := self._links.get(link)):
            return
        if one.stage != "leaving":
            self._retire(now, link, why)
        unknown = Failure(UNKNOWN, f"{one.address}: {why.text}")
        lost += [(request, unknown) for request in one.open.values()]
        del self._links[link]
        self._out.close(link)

    def _is_overdue(self, now: int, one: Link) -> bool:
        """The patience doubles with each departure: the network may only be slow."""
        limit = backoff(self._departures.failures + 1, one.patience, SILENCE_MAX)
        return one.stage == "open" and 0 < limit <= now - max(one.heard_at, one.idle_at)

    def _leave_silent(self, now: int, link: int, lost: LostRequests) -> None:
        """The link stays for the requests that cannot be repeated."""
        self._retire(now, link, SILENT)
        one = self._links[link]
        unknown = Failure(UNKNOWN, f"{one.address}: {SILENT.text}")
        lost += [(one.open.pop(number), unknown)
                 for number, request in list(one.open.items()) if request.is_repeatable]
        self._departures.failures += 1
        self._departures.next_at = now + 2 * SILENCE_MAX

    def tick(self, now: int, lost: LostRequests) -> None:
        has_paused, self._ticked_at = now - self._ticked_at > OWN_PAUSE, now
        if now >= self._departures.next_at:
            self._departures.failures = 0
        for link, one in list(self._links.items()):
            if has_paused or len(one.open) == one.watches:
                one.idle_at = now
            has_other_seeds = (link == self.seed and not has_paused
                               and self._attempts[0].failures + 1 < len(self._seeds))
            limit = (SILENCE_MAX if one.stage != "dialing"
                     else FIRST_DIAL_TIME_MAX if has_other_seeds else DIAL_TIME_MAX)
            if now - one.heard_at >= limit:
                self.drop(now, link, SILENT, lost)
            elif self._is_overdue(now, one):
                self._leave_silent(now, link, lost)

    def take_refusal(self) -> Failure | None:
        """No link is usable, all seeds have had their turn, and retries won't help."""
        if (not self._refusal or self._attempts[0].failures < len(self._seeds)
                or any(map(self.is_usable, self._by_node.values()))):
            return None
        refusal, self._refusal = self._refusal, None
        return refusal
