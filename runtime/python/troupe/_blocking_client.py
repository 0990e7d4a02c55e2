"""The blocking client, which runs an `AsyncClient` on a thread of its own."""

import asyncio
import atexit
import contextlib
import os
import sys
import threading
from collections.abc import AsyncGenerator, Callable, Coroutine, Generator
from concurrent.futures import Future
from typing import Any, TypeVar, overload

from google.protobuf.message import Message

from troupe._async_client import (TIMEOUT, AsyncClient, Fields, Item, Key, M, Page,
                                  Value, deadline_after)
from troupe._engine import now_ms
from troupe._errors import CallError
from troupe._options import Options
from troupe._trace import Headers, trace_in

T = TypeVar("T")


class Client:
    """Has the arguments and functions of `AsyncClient`, and may be shared by threads.

    Its thread starts on first use, so a process may fork before that.
    """

    def __init__(self, addresses: str | Options | None = None, **options: Any) -> None:
        self._client = AsyncClient(addresses, **options)
        self._room = threading.Semaphore(self._client.options.calls_max)
        self._lock = threading.RLock()  # for the rest; a finalizer may enter again
        self._running: tuple[asyncio.AbstractEventLoop, threading.Thread] | None = None
        self._process = 0
        self._is_closed = False

    def __enter__(self) -> "Client":
        return self

    def __exit__(self, kind: object, error: object, traceback: object) -> None:
        self.close(wait=not isinstance(error, KeyboardInterrupt))

    def _close_at_exit(self) -> None:
        self.__exit__(None, getattr(sys, "last_value", None), None)

    def close(self, *, wait: bool = True) -> None:
        """Ends the watches, and waits until all calls have finished or timed out.
        Without `wait`, open calls fail at once, and may or may not take effect."""
        self._check_thread()
        with self._lock:
            running, self._running, self._is_closed = self._running, None, True
        atexit.unregister(self._close_at_exit)
        if running and self._process == os.getpid():
            loop, thread = running
            asyncio.run_coroutine_threadsafe(self._finish(wait), loop).result()
            loop.call_soon_threadsafe(loop.stop)
            thread.join()
            loop.close()

    @overload
    def call(self, region: str, key: Key, message: Message | str,
             fields: Fields | None = None, *, reply: type[M],
             idempotency_key: Key = "", timeout: float = TIMEOUT,
             trace: Headers | None = None) -> M: ...

    @overload
    def call(self, region: str, key: Key, message: Message | str,
             fields: Fields | None = None, *, reply: None = None,
             idempotency_key: Key = "", timeout: float = TIMEOUT,
             trace: Headers | None = None) -> Any: ...

    def call(self, region: str, key: Key, message: Message | str,
             fields: Fields | None = None, *, reply: type[Message] | None = None,
             idempotency_key: Key = "", timeout: float = TIMEOUT,
             trace: Headers | None = None) -> Any:
        return self._wait(self._client.call(
            region, key, message, fields, reply=reply, idempotency_key=idempotency_key,
            timeout=timeout, trace=trace))

    def submit(self, region: str, key: Key, message: Message | str,
               fields: Fields | None = None, *, reply: type[Message] | None = None,
               idempotency_key: Key = "", timeout: float = TIMEOUT,
               trace: Headers | None = None) -> Future[Any]:
        """Starts a call, so that one thread can fill batches. It waits while the
        client is full. Calls of one thread to the handlers of one entity run in
        their order."""
        deadline = deadline_after(timeout)
        context = trace_in(trace)
        if isinstance(message, Message) and fields is None:
            request = type(message)()
            request.CopyFrom(message)  # the caller may change it
        else:
            request = self._wait(self._client._build(region, message, fields, deadline))
        self._check_thread()
        if not self._room.acquire(timeout=max(deadline - now_ms(), 0) / 1000):
            raise CallError("overloaded", "too many calls of this client are waiting")
        future = self._start(self._client._call(
            region, key, request, None, reply, isinstance(message, str),
            idempotency_key, deadline, context))
        future.add_done_callback(lambda _: self._room.release())
        return future

    def erase(self, region: str, key: Key, *, timeout: float = TIMEOUT) -> None:
        self._wait(self._client.erase(region, key, timeout=timeout))

    def scan(self, region: str, prefix: Key = "", *, state: type[Message] | None = None,
             timeout: float = TIMEOUT) -> Generator[tuple[str, Any], None, None]:
        return self._iterate(
            self._client.scan(region, prefix, state=state, timeout=timeout))

    def find(self, region: str, index: str, *values: Value,
             at_least: Value | None = None, below: Value | None = None,
             prefix: Key | None = None, descending: bool = False,
             limit: int = 100, cursor: str = "",
             state: type[Message] | None = None,
             timeout: float = TIMEOUT) -> Page:
        return self._wait(self._client.find(
            region, index, *values, at_least=at_least, below=below, prefix=prefix,
            descending=descending, limit=limit, cursor=cursor, state=state,
            timeout=timeout))

    def watch(self, region: str, key: Key, *, state: type[Message] | None = None,
              timeout: float | None = None,
              on_stale: Callable[[bool], object] | None = None,
              ) -> Generator[Any, None, None]:
        return self._iterate(self._client.watch(
            region, key, state=state, timeout=timeout, on_stale=on_stale), ends=True)

    def subscribe(self, region: str, key: Key, message: Message | str,
                  fields: Fields | None = None, *, timeout: float | None = None,
                  ) -> Generator[Item, None, None]:
        return self._iterate(self._client.subscribe(
            region, key, message, fields, timeout=timeout), ends=True)

    # -- the client's thread ---------------------------------------------------------

    def _check_thread(self) -> None:
        running = self._running
        if running and threading.current_thread() is running[1]:
            raise RuntimeError("a future's callback must not wait for its own client")

    def _start(self, work: Coroutine[Any, Any, T]) -> Future[T]:
        with self._lock:
            if self._is_closed:
                work.close()
                raise CallError("stopping", "the client is closed")
            if not self._running:
                loop = asyncio.new_event_loop()
                thread = threading.Thread(
                    target=loop.run_forever, name="troupe", daemon=True)
                thread.start()
                self._running, self._process = (loop, thread), os.getpid()
                atexit.register(self._close_at_exit)
            if self._process != os.getpid():
                work.close()
                raise RuntimeError("this client was used before the process forked: "
                                   "create another one")
            return asyncio.run_coroutine_threadsafe(work, self._running[0])

    def _wait(self, work: Coroutine[Any, Any, T]) -> T:
        self._check_thread()
        future = self._start(work)
        try:
            return future.result()
        finally:
            future.cancel()  # after a KeyboardInterrupt

    def _iterate(self, items: AsyncGenerator[T, None],
                 ends: bool = False) -> Generator[T, None, None]:
        """With `ends`, closing the client ends the iteration without an error."""
        async def take() -> list[T]:
            async for item in items:
                return [item]
            return []

        async def end() -> None:
            await items.aclose()

        try:
            while not (ends and self._is_closed) and (taken := self._wait(take())):
                yield taken[0]
        finally:
            with contextlib.suppress(CallError):
                self._start(end())

    async def _finish(self, wait: bool) -> None:
        await self._client.close(wait=wait)
        others = asyncio.all_tasks() - {asyncio.current_task()}
        await asyncio.gather(*others, return_exceptions=True)
        await asyncio.get_running_loop().shutdown_asyncgens()
