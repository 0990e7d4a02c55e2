"""The W3C trace context of a call. The node validates it."""

from collections.abc import Iterable
from typing import NamedTuple, Protocol

# The node uses less. This keeps a foreign header from making a frame too large.
BYTES_MAX = 1024


class Headers(Protocol):
    """A dict, or the request headers of a web framework."""

    def items(self) -> Iterable[tuple[str, str]]: ...


class Trace(NamedTuple):
    parent: bytes = b""
    state: bytes = b""


NO_TRACE = Trace()


def trace_in(headers: Headers | None) -> Trace:
    if headers is None:
        return NO_TRACE
    if not hasattr(headers, "items"):
        raise TypeError('trace takes headers, such as {"traceparent": "00-..."}')
    pairs = list(headers.items())

    def header(wanted: str) -> bytes:
        values = (value for name, value in pairs if name.lower() == wanted)
        return ",".join(values).encode(errors="replace")[:BYTES_MAX]

    return Trace(header("traceparent"), header("tracestate"))
