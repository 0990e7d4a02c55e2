"""Runs the core on an asyncio loop, with bytes as messages."""

import asyncio
import itertools
import os
import time
from collections import deque
from collections.abc import AsyncGenerator, Callable
from typing import Any

from troupe._core import Core
from troupe._errors import CallError, error_for
from troupe._options import Credentials, Options
from troupe._protocol import (GET_SCHEMA, KEY_BYTES_MAX, NAME_BYTES_MAX,
                              PAYLOAD_BYTES_MAX, UNKNOWN, Call, Failure, Outcome, Reply)
from troupe._socket import Socket
from troupe.proto import client_pb2 as wire

CALL_BYTES_MAX = 32 << 20


def now_ms() -> int:
    """The age of a call must include the time in which the machine has slept."""
    if hasattr(time, "CLOCK_BOOTTIME"):
        return time.clock_gettime_ns(time.CLOCK_BOOTTIME) // 1_000_000
    return time.monotonic_ns() // 1_000_000


def check_limits(call: Call) -> None:
    for code, subject, size, limit in (
            ("unknown_region", "the region", len(call.region.encode()), NAME_BYTES_MAX),
            ("unknown_type", "the type", len(call.type.encode()), NAME_BYTES_MAX),
            ("key_too_long", "the key", len(call.key), KEY_BYTES_MAX),
            ("key_too_long", "the idempotency key", len(call.idempotency_key),
             KEY_BYTES_MAX),
            ("message_too_large", "the message", len(call.payload), PAYLOAD_BYTES_MAX)):
        if size > limit:
            raise CallError(code, f"{subject} has {size} bytes, the limit is {limit}")


class Unread:
    """What the reader of a watch or subscription has not taken. An error is last."""

    def __init__(self) -> None:
        self.entries: deque[Reply | wire.Item | Failure | None] = deque()
        self.changed = asyncio.Event()

    def add(self, entry: Reply | wire.Item | Failure | None) -> None:
        self.entries.append(entry)
        self.changed.set()


class Engine:
    def __init__(self, options: Options, own: Credentials) -> None:
        self.loop = asyncio.get_running_loop()
        self._calls_max = options.calls_max
        self._own = own
        self._core = Core(os.urandom(16), own.seeds, own.may_dial, self)
        self._sockets: dict[int, Socket] = {}
        self._tasks: set[asyncio.Task[None]] = set()
        self._watches: dict[int, Unread] = {}
        self._watch_ids = itertools.count(1)
        self._calls: set[Call] = set()
        self._call_bytes = 0
        self._queue: deque[asyncio.Event] = deque()  # of the calls that wait for room
        self._call_ended = asyncio.Event()
        self._flush: asyncio.Handle | None = None
        self._tick: asyncio.TimerHandle | None = None
        self._is_stopped = False
        self._request_flush()

    # -- for the client --------------------------------------------------------------

    async def call(self, call: Call) -> Reply:
        check_limits(call)
        size = call.size()
        if self._queue or not self._fits(size):
            await self._await_room(size, (call.deadline - now_ms()) / 1000)
        if self._is_stopped:
            raise CallError("stopping", "the client is closed")
        self._calls.add(call)
        self._call_bytes += size
        future: asyncio.Future[Outcome] = self.loop.create_future()
        call.context = future, size
        self._core.add_call(now_ms(), call)
        self._request_flush()
        if isinstance(outcome := await future, Failure):
            raise error_for(*outcome)
        return outcome

    def _fits(self, size: int) -> bool:
        return (len(self._calls) < self._calls_max
                and self._call_bytes + size <= CALL_BYTES_MAX)

    async def _await_room(self, size: int, seconds: float) -> None:
        """Calls keep their order: only the first one in the queue is woken."""
        turn = asyncio.Event()
        self._queue.append(turn)
        end = self.loop.time() + seconds
        timer = self.loop.call_at(end, turn.set)
        try:
            while self._queue[0] is not turn or not self._fits(size):
                if self.loop.time() >= end - 0.02:  # timers may be a little early
                    raise CallError(
                        "overloaded", "too many calls of this client are waiting")
                turn.clear()
                await turn.wait()
        finally:
            timer.cancel()
            self._queue.remove(turn)
            self._note_room()

    def _note_room(self) -> None:
        self._call_ended.set()
        if self._queue:
            self._queue[0].set()

    def watch(self, region: str, key: bytes, timeout: float | None,
              on_stale: Callable[[bool], object] | None) -> AsyncGenerator[Any, None]:
        """Yields a `Reply` for each state, or None while none is stored."""
        def report(is_stale: bool) -> None:
            if on_stale:
                self.loop.call_soon(on_stale, is_stale)  # not inside the core

        check_limits(Call(region, key, "", b"", b"", 0))
        return self._read("state", timeout, lambda watch: self._core.watches.add(
            watch, region, key, report))

    def subscribe(self, region: str, request: wire.Subscribe,
                  timeout: float | None) -> AsyncGenerator[wire.Item, None]:
        check_limits(Call(region, request.key, request.type, request.payload, b"", 0))
        return self._read("item", timeout, lambda watch: self._core.watches.add(
            watch, region, request.key, subscription=request))

    async def _read(self, noun: str, timeout: float | None,
                    start: Callable[[int], None]) -> AsyncGenerator[Any, None]:
        watch = next(self._watch_ids)
        unread = self._watches[watch] = Unread()
        start(watch)
        try:
            while not self._is_stopped:
                if not unread.entries:
                    self._core.watches.resume(watch)
                    self._request_flush()
                    await self._await_change(unread, noun, timeout)
                elif isinstance(entry := unread.entries.popleft(), Failure):
                    raise error_for(*entry)
                else:
                    yield entry
        finally:
            del self._watches[watch]
            self._core.watches.remove(watch)
            self._request_flush()

    async def _await_change(self, unread: Unread, noun: str,
                            timeout: float | None) -> None:
        unread.changed.clear()
        try:
            await asyncio.wait_for(unread.changed.wait(), timeout)
        except asyncio.TimeoutError:
            raise TimeoutError(f"no new {noun} within {timeout} s") from None

    async def stop(self, wait: bool) -> None:
        """A request for a schema is not worth waiting for."""
        while wait and (self._queue or any(
                call.type != GET_SCHEMA for call in self._calls)):
            self._call_ended.clear()
            await self._call_ended.wait()
        self._is_stopped = True
        for call in list(self._calls):
            self.finished(call, Failure(
                "stopping" if call.type == GET_SCHEMA else UNKNOWN,
                "the client was closed"))
        for unread in self._watches.values():
            unread.changed.set()
        for handle in filter(None, (self._flush, self._tick)):
            handle.cancel()
        if self._sockets:  # a second `stop` finds none
            self._core.announce_close()
            await asyncio.sleep(0)  # an idle socket writes at once; none is waited for
        for link in list(self._sockets):
            self.close(link)
        await asyncio.gather(*self._tasks, return_exceptions=True)

    # -- for the core ----------------------------------------------------------------

    def _request_flush(self) -> None:
        if not self._flush and not self._is_stopped:
            self._flush = self.loop.call_soon(self._run_flush)

    def _run_flush(self) -> None:
        self._flush = None
        self._core.flush(now_ms())
        due = self.loop.time() + (0.01 if self._calls else 0.1)
        if not self._tick or due < self._tick.when():
            if self._tick:
                self._tick.cancel()
            self._tick = self.loop.call_at(due, self._run_tick)

    def _run_tick(self) -> None:
        self._tick = None
        self._core.tick(now_ms())
        self._request_flush()

    def dial(self, link: int, address: str) -> None:
        def received(frame: bytes) -> None:
            self._core.received(now_ms(), link, frame)
            self._request_flush()

        def closed(why: Failure) -> None:
            self._core.closed(now_ms(), link, why)
            self._request_flush()

        socket = self._sockets[link] = Socket(
            address, self._own, received, closed,
            lambda: self._core.heard(now_ms(), link))
        self._tasks.add(socket.task)
        socket.task.add_done_callback(self._tasks.discard)

    def send(self, link: int, frame: bytes) -> None:
        self._sockets[link].send(frame)

    def close(self, link: int) -> None:
        self._sockets.pop(link).close()

    def finished(self, call: Call, outcome: Outcome) -> None:
        if call not in self._calls:  # `stop` has ended it
            return
        future, size = call.context
        self._calls.remove(call)
        self._call_bytes -= size
        self._note_room()
        if not future.cancelled():
            future.set_result(outcome)

    def watched(self, watch: int, stored: bool, state: Outcome) -> None:
        unread = self._watches[watch]
        if isinstance(state, Reply):  # a slow watcher skips to the latest state
            unread.entries.clear()
        unread.add(state if stored or isinstance(state, Failure) else None)

    def published(self, watch: int, item: wire.Item) -> None:
        self._watches[watch].add(item)
