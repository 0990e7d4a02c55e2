"""Asks for the descriptions of regions, and holds calls until the first arrives."""

from dataclasses import dataclass, field

from troupe._links import Links, OpenRequest
from troupe._protocol import (SILENCE_MAX, TRANSIENT, UNKNOWN, Call, Failure, Layout,
                              Ports, Region, backoff, timed_out)
from troupe.proto import client_pb2 as wire


@dataclass
class Entry:
    view: Region
    held: list[Call] = field(default_factory=list)
    is_asking: bool = False
    is_doubted: bool = False
    next_ask: float = 0
    failures: int = 0
    error: str = ""


class Regions:
    def __init__(self, links: Links, out: Ports) -> None:
        self._links = links
        self._out = out
        self._entries: dict[str, Entry] = {}
        self._cluster_changes = 0

    def find(self, name: str) -> Region:
        if name not in self._entries:
            self._entries[name] = Entry(Region(name))
            self._entries = dict(sorted(self._entries.items()))
        return self._entries[name].view

    def hold(self, call: Call) -> None:
        self._entries[call.region].held.append(call)

    def doubt(self, name: str) -> None:
        """A request has failed in a way that a newer description may cure."""
        self._entries[name].is_doubted = True

    def _needs_description(self, now: int, one: Entry) -> bool:
        if one.is_asking or now < one.next_ask:
            return False
        if not one.view.is_known():
            return bool(one.held)
        return now < one.view.used_at + SILENCE_MAX and (
            one.is_doubted or one.view.map_version < self._links.newest_map_version)

    def flush(self, now: int) -> None:
        for name, one in self._entries.items():
            if self._cluster_changes != self._links.cluster_changes:
                one.view.map_version = 0
            if (self._needs_description(now, one)
                    and (link := self._links.choose(now, one.view, 0))):
                request = self._links.add_request(link, OpenRequest("describe", name))
                request.describe.SetInParent()
                one.is_asking, one.is_doubted = True, False
        self._cluster_changes = self._links.cluster_changes

    def described(self, now: int, name: str, region: wire.Region) -> list[Call]:
        """Returns the calls that have waited for the description."""
        one = self._entries[name]
        if not max(region.base, 1) <= region.count == len(region.owners):
            self.refused(now, name, Failure(UNKNOWN, "its description is malformed"))
            return []
        one.is_asking, one.failures, one.error = False, 0, ""
        one.next_ask = now + 100 + region.count / 20
        if region.map_version < one.view.map_version:
            return []
        one.view = Region(name, Layout(region.base, region.count), region.map_version,
                          list(region.owners), {x.id: x.address for x in region.hosts},
                          frozenset(region.procedures), one.view.used_at)
        held, one.held = one.held, []
        return held

    def refused(self, now: int, name: str, why: Failure,
                seed_version: int | None = None) -> bool:
        """Only a seed is believed, because another node may not host the region.
        Returns whether a known region has been deleted."""
        one = self._entries[name]
        one.is_asking, one.is_doubted, one.error = False, True, why.text
        one.failures += 1
        one.next_ask = now + backoff(one.failures)
        if seed_version is None or why.code in TRANSIENT or why.code == UNKNOWN:
            return False
        self._fail_held(one, why)
        is_deleted = (why.code == "unknown_region" and one.view.is_known()
                      and seed_version > one.view.map_version)
        if is_deleted:
            one.view = Region(name)
        return is_deleted

    def _fail_held(self, one: Entry, why: Failure) -> None:
        for call in one.held:
            self._out.finished(call, why)
        one.held = []

    def fail_all(self, why: Failure) -> None:
        for one in self._entries.values():
            self._fail_held(one, why)

    def tick(self, now: int) -> None:
        for one in self._entries.values():
            for call in one.held:
                if now >= call.deadline:
                    cause = one.error or self._links.last_error
                    self._out.finished(call, timed_out(cause))
            one.held = [call for call in one.held if now < call.deadline]
