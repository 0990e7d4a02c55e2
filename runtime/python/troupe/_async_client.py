"""The client for asyncio."""

import asyncio
import contextlib
import dataclasses
import math
import os
import signal
from collections.abc import AsyncGenerator, Callable, Mapping
from typing import Any, Literal, NamedTuple, TypeVar, overload

from google.protobuf.message import Message

from troupe import _dicts
from troupe._engine import Engine, now_ms
from troupe._errors import CallError, OutcomeUnknown
from troupe._options import Credentials, Options
from troupe._protocol import ERASE, FIND, GET_SCHEMA, SCAN, UNKNOWN, Call, Reply
from troupe._schema import Schema, imported_class
from troupe._trace import Headers, Trace, trace_in
from troupe.proto import client_pb2 as wire

M = TypeVar("M", bound=Message)
Key = str | bytes
Fields = Mapping[str, Any]
Value = str | bytes | int | float

TIMEOUT = 30.0
SCHEMA_LIFETIME = 60_000


class Page(NamedTuple):
    entries: list[tuple[str, Any]]  # keys and states
    next: str  # the cursor of the next page; empty on the last page


class Item(NamedTuple):
    """After a gap, publications may be missing, and a new welcome follows."""

    kind: Literal["welcome", "publication", "gap"]
    type: str = ""  # the message's full name
    message: Any = None


def _bytes_of(key: Key) -> bytes:
    if isinstance(key, str):
        return key.encode(errors="surrogateescape")
    if not isinstance(key, bytes):
        raise TypeError(f"a key must be str or bytes, not {type(key).__name__}")
    return key


def _text_of(value: Value) -> bytes:
    if isinstance(value, bool):
        return b"true" if value else b"false"
    if isinstance(value, (int, float)):
        return repr(int(value) if isinstance(value, int) else float(value)).encode()
    if not isinstance(value, (str, bytes)):
        raise TypeError(f"an index has no values of type {type(value).__name__}")
    return _bytes_of(value)


def deadline_after(timeout: float) -> int:
    if timeout > 600:
        raise CallError("invalid_setting", "the timeout is longer than 600 seconds")
    if not timeout > 0:
        raise CallError("expired", "the timeout has passed")
    return now_ms() + math.ceil(timeout * 1000)


def _is_interrupt(error: object) -> bool:
    """asyncio.run() turns Ctrl-C into a cancellation, and only its handler for the
    signal can tell that from other cancellations."""
    if not isinstance(error, asyncio.CancelledError):
        return isinstance(error, KeyboardInterrupt)
    handler = getattr(signal.getsignal(signal.SIGINT), "func", None)
    return bool(getattr(getattr(handler, "__self__", None), "_interrupt_count", 0)
                or isinstance(error.__context__, KeyboardInterrupt))


class AsyncClient:
    """Calls a cluster. One client serves a whole event loop.

    It takes `Options`, or addresses and any other options as keywords. Without
    either, it reads the environment. It connects on first use, and again whenever
    that is necessary. Failures raise `CallError`.
    """

    def __init__(self, addresses: str | Options | None = None, **options: Any) -> None:
        base = (Options.from_environment() if addresses is None
                else Options(addresses) if isinstance(addresses, str) else addresses)
        self.options = dataclasses.replace(base, **options)
        self._credentials = Credentials(self.options)
        self._started: tuple[Engine, int] | None = None  # and the process id
        self._calls: set[asyncio.Future[None]] = set()  # each may need several requests
        self._is_closed = False
        self._schemas: dict[str, tuple[Schema, int]] = {}  # and when it was read
        self._reading: dict[str, asyncio.Task[Schema]] = {}

    async def __aenter__(self) -> "AsyncClient":
        return self

    async def __aexit__(self, kind: object, error: object, traceback: object) -> None:
        await self.close(wait=not _is_interrupt(error))

    async def close(self, *, wait: bool = True) -> None:
        """Ends the watches, and waits until all calls have finished or timed out.
        Without `wait`, open calls fail at once, and may or may not take effect."""
        while wait and self._calls:
            await asyncio.wait(self._calls)
        if self._started and not self._is_closed:
            await self._engine().stop(wait)
        self._is_closed = True

    # -- calls -----------------------------------------------------------------------

    @overload
    async def call(self, region: str, key: Key, message: Message | str,
                   fields: Fields | None = None, *, reply: type[M],
                   idempotency_key: Key = "", timeout: float = TIMEOUT,
                   trace: Headers | None = None) -> M: ...

    @overload
    async def call(self, region: str, key: Key, message: Message | str,
                   fields: Fields | None = None, *, reply: None = None,
                   idempotency_key: Key = "", timeout: float = TIMEOUT,
                   trace: Headers | None = None) -> Any: ...

    async def call(self, region: str, key: Key, message: Message | str,
                   fields: Fields | None = None, *, reply: type[Message] | None = None,
                   idempotency_key: Key = "", timeout: float = TIMEOUT,
                   trace: Headers | None = None) -> Any:
        """Sends a protobuf message, or the name of a type with a dict of fields.

        The reply has the same form, unless `reply` names its class. It is None if
        the handler returns nothing. Cancelling the task does not withdraw the call.
        `trace` holds the headers `traceparent` and `tracestate`; others are ignored.
        """
        deadline = deadline_after(timeout)
        return await self._call(region, key, message, fields, reply,
                                isinstance(message, str), idempotency_key, deadline,
                                trace_in(trace))

    async def erase(self, region: str, key: Key, *, timeout: float = TIMEOUT) -> None:
        """Deletes the state, maps and timers of one entity."""
        await self._engine().call(
            Call(region, _bytes_of(key), ERASE, b"", b"", deadline_after(timeout)))

    async def scan(self, region: str, prefix: Key = "", *,
                   state: type[Message] | None = None, timeout: float = TIMEOUT,
                   ) -> AsyncGenerator[tuple[str, Any], None]:
        """Yields the stored keys with their states: dicts, unless `state` names their
        class, or None if they are objects. The timeout applies to each page."""
        schema = await self._schema(region, deadline_after(timeout))
        request = wire.Scan(prefix=_bytes_of(prefix), keys_only=schema.has_objects)
        while True:
            page = await self._page(region, SCAN, request, state, timeout)
            for entry in page.entries:
                yield entry
            if not page.next:
                return
            request.cursor = page.next.encode()

    async def find(self, region: str, index: str, *values: Value,
                   at_least: Value | None = None, below: Value | None = None,
                   prefix: Key | None = None, descending: bool = False,
                   limit: int = 100, cursor: str = "",
                   state: type[Message] | None = None,
                   timeout: float = TIMEOUT) -> Page:
        """Returns one page of the entities whose leading indexed fields have these
        values. `at_least`, `below` and `prefix` restrict the next field. An enum's
        value is its name or number."""
        request = wire.Find(index=index, equal=[_text_of(x) for x in values],
                            descending=descending, limit=limit, cursor=cursor.encode())
        for name, bound in ("at_least", at_least), ("below", below), ("prefix", prefix):
            if bound is not None:
                setattr(request, name, _text_of(bound))
        return await self._page(region, FIND, request, state, timeout)

    async def watch(self, region: str, key: Key, *, state: type[Message] | None = None,
                    timeout: float | None = None,
                    on_stale: Callable[[bool], object] | None = None,
                    ) -> AsyncGenerator[Any, None]:
        """Yields the entity's committed state, and then the latest one after changes:
        a dict, unless `state` names its class, or None while no state is stored.

        Raises TimeoutError if it has waited for `timeout` seconds. `on_stale` gets
        True when an outage may hide changes, and False when it has ended.
        """
        states = self._engine().watch(region, _bytes_of(key), timeout, on_stale)
        async with contextlib.aclosing(states):
            async for one in states:
                yield one and await self._decode(region, one, state, as_dict=True)

    async def subscribe(self, region: str, key: Key, message: Message | str,
                        fields: Fields | None = None, *, timeout: float | None = None,
                        ) -> AsyncGenerator[Item, None]:
        """Sends a request as `call` does. Yields its welcome, and then each of the
        key's publications, once and in order; or else a gap and a new welcome.

        Raises TimeoutError if it has waited for `timeout` seconds.
        """
        request = await self._build(region, message, fields, deadline_after(TIMEOUT))
        items = self._engine().subscribe(region, wire.Subscribe(
            key=_bytes_of(key), type=request.DESCRIPTOR.full_name,
            payload=request.SerializeToString()), timeout)
        async with contextlib.aclosing(items):
            async for one in items:
                if one.kind == wire.Item.GAP:
                    yield Item("gap")
                    continue
                decoded = await self._decode(region, Reply(one.type, one.payload), None,
                                             as_dict=isinstance(message, str))
                is_welcome = one.kind == wire.Item.WELCOME
                yield Item("welcome" if is_welcome else "publication", one.type,
                           decoded)

    # -- messages --------------------------------------------------------------------

    def _engine(self) -> Engine:
        if self._is_closed:
            raise CallError("stopping", "the client is closed")
        if not self._started:
            self._started = Engine(self.options, self._credentials), os.getpid()
        engine, process = self._started
        # Two processes with one client id would get each other's replies.
        if process != os.getpid() or engine.loop is not asyncio.get_running_loop():
            raise RuntimeError("a client belongs to the process and the event loop "
                               "that first used it: create another one")
        return engine

    async def _call(self, region: str, key: Key, message: Message | str,
                    fields: Fields | None, reply: type[Message] | None, as_dict: bool,
                    idempotency_key: Key, deadline: int, trace: Trace) -> Any:
        self._calls.add(ended := self._engine().loop.create_future())
        try:
            request = await self._build(region, message, fields, deadline)
            return await self._send(
                region, key, request, reply, as_dict, idempotency_key, deadline, trace)
        finally:
            self._calls.remove(ended)
            ended.set_result(None)

    async def _page(self, region: str, kind: str, request: Message,
                    state: type[Message] | None, timeout: float) -> Page:
        deadline = deadline_after(timeout)
        answer = await self._engine().call(
            Call(region, b"", kind, request.SerializeToString(), b"", deadline))
        page = wire.Page.FromString(answer.payload)
        name = (await self._schema(region, deadline)).state_type
        return Page([
            (key.decode(errors="surrogateescape"),
             await self._decode(region, Reply(name, page.states[i]), state,
                                as_dict=True) if page.states else None)
            for i, key in enumerate(page.keys)], page.next.decode())

    async def _send(self, region: str, key: Key, request: Message,
                    reply: type[Message] | None, as_dict: bool, idempotency_key: Key,
                    deadline: int, trace: Trace) -> Any:
        if not request.IsInitialized():
            raise CallError(
                "malformed_message", f"{request.DESCRIPTOR.full_name} lacks "
                + ", ".join(request.FindInitializationErrors()))
        answer = await self._engine().call(Call(
            region, _bytes_of(key), request.DESCRIPTOR.full_name,
            request.SerializeToString(), _bytes_of(idempotency_key), deadline,
            trace=trace))
        if not answer.type and not reply:
            return None
        try:
            return await self._decode(region, answer, reply, as_dict)
        except Exception as error:
            raise OutcomeUnknown(
                UNKNOWN, f"the reply cannot be read: {error}") from None

    async def _build(self, region: str, message: Message | str, fields: Fields | None,
                     deadline: int) -> Message:
        if isinstance(message, Message) and fields is None:
            return message
        if not isinstance(message, str):
            raise TypeError("give a protobuf message, or the name of a type and a dict")
        for age_max in SCHEMA_LIFETIME, 1000:  # a new release may have the name
            schema = await self._schema(region, deadline, age_max)
            try:
                if not (kind := schema.find(message)):
                    raise schema.unknown_type(message)
                _dicts.fill(request := kind(), {} if fields is None else fields)
                break
            except CallError:
                if age_max != SCHEMA_LIFETIME:
                    raise
        return request

    async def _decode(self, region: str, encoded: Reply, kind: type[Message] | None,
                      as_dict: bool) -> Any:
        if kind:
            if kind.DESCRIPTOR.full_name != encoded.type:
                raise CallError("unknown_type", f"its type is {encoded.type!r}, not "
                                + kind.DESCRIPTOR.full_name)
            return kind.FromString(encoded.payload)
        kind = None if as_dict else imported_class(encoded.type)
        for age_max in SCHEMA_LIFETIME, 1000:
            kind = kind or (await self._schema(
                region, deadline_after(TIMEOUT), age_max)).find(encoded.type)
        if not kind:
            raise CallError("unknown_type", f"no schema has the type {encoded.type}")
        message = kind.FromString(encoded.payload)
        return _dicts.to_dict(message) if as_dict else message

    async def _schema(self, region: str, deadline: int,
                      age_max: int = SCHEMA_LIFETIME) -> Schema:
        """An old schema is replaced in the background, so calls do not wait for it."""
        known, read_at = self._schemas.get(region, (None, 0))
        if known and now_ms() - read_at < age_max:
            return known
        while True:
            if not (reading := self._reading.get(region)):
                reading = asyncio.create_task(self._read_schema(region, deadline))
                reading.add_done_callback(lambda x: x.cancelled() or x.exception())
                self._reading[region] = reading
            if known and age_max == SCHEMA_LIFETIME:
                return known
            try:  # a little longer, so that the request's own error arrives
                return await asyncio.wait_for(
                    asyncio.shield(reading), (deadline - now_ms()) / 1000 + 0.1)
            except asyncio.TimeoutError:
                raise CallError("expired", "no schema before the timeout") from None
            except CallError as error:  # another call may have had less time
                if error.code != "expired" or now_ms() >= deadline:
                    raise

    async def _read_schema(self, region: str, deadline: int) -> Schema:
        try:
            answer = await self._engine().call(
                Call(region, b"", GET_SCHEMA, b"", b"", deadline))
            self._schemas[region] = Schema(region, answer.payload), now_ms()
            return self._schemas[region][0]
        finally:
            del self._reading[region]
