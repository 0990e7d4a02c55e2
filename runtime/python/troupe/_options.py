"""How a client connects."""

import os
import ssl
from dataclasses import dataclass, field
from pathlib import Path
from urllib.parse import urlsplit


@dataclass(frozen=True)
class Options:
    """Files are read again for each connection, so they can be replaced at any time."""

    #: HTTP addresses of nodes or of a load balancer, separated by commas:
    #: "host:port", or "https://host:port" for TLS.
    addresses: str = "127.0.0.1:8101"
    #: Also connects to the owners, at the addresses that the nodes advertise. With
    #: a token and without TLS, only to those that are also in `addresses`.
    direct: bool = True
    token: str = field(default="", repr=False)
    token_file: str = ""
    #: PEM files. Without `ca`, the system's CAs are trusted. Without `key`, the key is
    #: in the file `cert`.
    ca: str = ""
    cert: str = ""
    key: str = ""
    #: Backpressure: the number of unfinished calls, which may also hold 32 MiB.
    calls_max: int = 16384

    @staticmethod
    def from_environment() -> "Options":
        """Reads TROUPE_ADDR, TROUPE_TOKEN, TROUPE_TOKEN_FILE, TROUPE_CA, TROUPE_CERT
        and TROUPE_KEY."""
        def read(name: str) -> str:
            return os.environ.get(f"TROUPE_{name}", "")
        return Options(read("ADDR") or Options.addresses, True, read("TOKEN"),
                       read("TOKEN_FILE"), read("CA"), read("CERT"), read("KEY"))


def _parse_address(text: str) -> tuple[str, bool]:
    url = urlsplit(text if "://" in text else "http://" + text)
    if url.scheme not in ("http", "https") or url.path not in ("", "/") or url.username:
        raise ValueError(f"{text!r} is not a valid address: write host:port, or "
                         "https://host:port")
    host = url.hostname or "127.0.0.1"
    if ":" in host:
        host = f"[{host}]"
    return f"{host}:{url.port or 8101}", url.scheme == "https"


class Credentials:
    """The checked options. Raises ValueError or OSError."""

    def __init__(self, options: Options) -> None:
        self._options = options
        parsed = [_parse_address(text.strip())
                  for text in options.addresses.split(",") if text.strip()]
        if not parsed:
            raise ValueError("a client needs the address of a node")
        self.seeds = [address for address, _ in parsed]
        self._uses_tls = parsed[0][1]
        if any(uses_tls != self._uses_tls for _, uses_tls in parsed):
            raise ValueError("either all addresses or none must use https://")
        if options.calls_max < 1:
            raise ValueError("calls_max must be at least 1")
        if not self._uses_tls and (options.ca or options.cert):
            raise ValueError("a CA or certificate is set, but the addresses do not "
                             "begin with https://")
        self.headers()
        self.tls()

    def may_dial(self, address: str) -> bool:
        """Without TLS, nothing proves that an advertised address leads to a node."""
        has_token = self._options.token or self._options.token_file
        return self._options.direct and (
            self._uses_tls or not has_token or address in self.seeds)

    def headers(self) -> dict[str, str]:
        token = self._options.token.strip()
        if path := self._options.token_file:
            try:
                token = Path(path).read_text(encoding="utf-8-sig").strip()
            except OSError:  # the name may be a misplaced token, so it is not shown
                token = ""
            if not token:
                raise ValueError("the token file is missing or empty")
        if not all("!" <= letter <= "~" for letter in token):
            raise ValueError("the token must be one word of ASCII characters")
        return {"Authorization": f"Bearer {token}"} if token else {}

    def tls(self) -> ssl.SSLContext | None:
        if not self._uses_tls:
            return None
        context = ssl.create_default_context(cafile=self._options.ca or None)
        if self._options.cert:
            context.load_cert_chain(self._options.cert, self._options.key or None)
        return context
