"""One WebSocket connection to a node. Its owner watches the time."""

import asyncio
import importlib
import inspect
import json
import ssl
from collections.abc import Callable
from typing import Any

from websockets.exceptions import WebSocketException

from troupe._options import Credentials
from troupe._protocol import NODE_FRAME_BYTES_MAX, PATH, SUBPROTOCOL, Failure

# Beyond this, the same calls have been resent to a node that does not read.
OUTPUT_BYTES_MAX = 128 << 20

try:  # websockets 13 has introduced a new implementation, and deprecated the old one
    _connect = importlib.import_module("websockets.asyncio.client").connect
    _HEADERS = "additional_headers"
except ImportError:
    _connect = importlib.import_module("websockets.client").connect
    _HEADERS = "extra_headers"
# Since version 15, it would use the proxy that the environment names.
_DIRECT = {"proxy": None} if "proxy" in inspect.signature(_connect).parameters else {}


class _ConnectOnce(_connect):  # type: ignore[misc,valid-type]
    """Follows no redirect, which would take the token to another server."""

    def handle_redirect(self, uri: str) -> None:  # of the old implementation
        raise WebSocketException("it redirects to another address")

    def process_redirect(self, error: Exception) -> Exception:  # of the new one
        return error


def _explain(error: Exception) -> Failure:
    if isinstance(error, ssl.SSLCertVerificationError):
        return Failure("unauthenticated",
                       f"its certificate is not trusted: {error.verify_message}")
    if isinstance(error, ssl.SSLError) and not isinstance(error, ssl.SSLEOFError):
        return Failure("unauthenticated", f"the TLS handshake has failed: {error}")
    response = getattr(error, "response", error)
    if not (status := getattr(response, "status_code", 0)):
        return Failure("", str(error) or type(error).__name__)
    texts = {400: "is https:// missing?", 401: "the token or certificate is not valid",
             503: "the node is starting, overloaded or without quorum"}
    try:
        body = json.loads(getattr(response, "body"))
        text = f"{body['detail']}: {body['hint']}"
    except (AttributeError, KeyError, TypeError, ValueError):
        text = texts.get(status, "the connection was refused")
    codes = {401: "unauthenticated", 403: "forbidden"}
    return Failure(codes.get(status, ""), f"status {status}: {text}")


class Socket:
    """Reports frames, and then one failure, unless it is closed first."""

    def __init__(self, address: str, own: Credentials,
                 received: Callable[[bytes], None],
                 closed: Callable[[Failure], None],
                 heard: Callable[[], None]) -> None:
        self._received = received
        self._heard = heard  # a part of a frame
        self._output: asyncio.Queue[bytes] = asyncio.Queue()
        self._output_bytes = 0
        self._is_closed = False
        self.task = asyncio.create_task(self._run(address, own, closed))

    def send(self, frame: bytes) -> None:
        self._output_bytes += len(frame)
        if self._output_bytes <= OUTPUT_BYTES_MAX:
            self._output.put_nowait(frame)

    def close(self) -> None:
        self._is_closed = True
        self.task.cancel()

    async def _run(self, address: str, own: Credentials,
                   closed: Callable[[Failure], None]) -> None:
        try:
            tls = own.tls()
            connection = await _ConnectOnce(
                f"{'wss' if tls else 'ws'}://{address}{PATH}", ssl=tls,
                subprotocols=[SUBPROTOCOL], compression=None, ping_interval=None,
                open_timeout=None, max_size=NODE_FRAME_BYTES_MAX,
                **{_HEADERS: own.headers()}, **_DIRECT)
        except Exception as error:
            closed(_explain(error))
            return
        take = connection.data_received

        def hear(data: bytes) -> None:
            self._heard()
            take(data)

        connection.data_received = hear
        writer = asyncio.create_task(self._write(connection))
        try:
            # A connect that is just completing may swallow the cancellation.
            while (not self._is_closed
                   and isinstance(frame := await connection.recv(), bytes)
                   and self._output_bytes <= OUTPUT_BYTES_MAX):
                self._received(frame)
            closed(Failure("", "it does not follow the protocol"))
        except (OSError, WebSocketException):
            closed(Failure("", "the connection has ended"))
        finally:
            writer.cancel()
            connection.transport.abort()

    async def _write(self, connection: Any) -> None:
        try:
            while True:
                frame = await self._output.get()
                await connection.send(frame)
                self._output_bytes -= len(frame)
        except (OSError, WebSocketException):
            pass  # the reader reports it
