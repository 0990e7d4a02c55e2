"""A web shop in front of the ticket cluster. It needs the Python package
(pip install ./runtime/python), and no generated code.

    TROUPE_ADDR=127.0.0.1:8101 python3 samples/tickets/front_end.py [PORT]
"""

import contextlib
import json
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import parse_qsl, urlsplit

import troupe

PAGE = Path(__file__).with_name("front_end.html").read_bytes()
# The only messages that a browser can cause: a path, its region and its type.
ACTIONS = {"/open": ("show", "tickets.Open"), "/top-up": ("wallet", "tickets.TopUp"),
           "/buy": ("wallet", "tickets.Buy")}
WATCHES = {"/show": "show", "/wallet": "wallet"}

cluster = troupe.Client()


class Shop(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        url = urlsplit(self.path)
        if url.path in WATCHES:
            self.follow(WATCHES[url.path], dict(parse_qsl(url.query)).get("key", ""))
        elif url.path == "/":
            self.begin(200, "text/html; charset=utf-8")
            self.wfile.write(PAGE)
        else:
            self.send_error(404)

    def do_POST(self) -> None:
        """Takes {"key", "fields", "order"}. A repeated order has no further effect."""
        size = self.headers.get("Content-Length", "")
        # Pages of other sites cannot send this content type.
        if (self.path not in ACTIONS or not size.isdecimal() or int(size) > 4096
                or self.headers.get_content_type() != "application/json"):
            return self.send_error(400)
        region, kind = ACTIONS[self.path]
        try:
            body = json.loads(self.rfile.read(int(size)))
            self.answer(200, cluster.call(region, body["key"], kind, body["fields"],
                                          idempotency_key=body["order"]))
        except troupe.CallError as error:
            may_pass = error.code in ("outcome_unknown", "expired", "overloaded")
            self.answer(503 if may_pass else 422, {"error": error.text})
        except (KeyError, TypeError, ValueError):
            self.send_error(400)

    def follow(self, region: str, key: str) -> None:
        """Ends after a quiet minute, which frees the thread of a closed page. An open
        page connects again."""
        self.begin(200, "text/event-stream")
        with contextlib.suppress(OSError, troupe.CallError):
            for state in cluster.watch(region, key, timeout=60):
                self.wfile.write(f"data: {json.dumps(state)}\n\n".encode())

    def begin(self, status: int, content_type: str) -> None:
        self.send_response(status)
        self.send_header("Content-Type", content_type)
        self.end_headers()

    def answer(self, status: int, body: Any) -> None:
        self.begin(status, "application/json")
        self.wfile.write(json.dumps(body).encode())


if __name__ == "__main__":
    port = int(sys.argv[1]) if len(sys.argv) > 1 else 8080
    with ThreadingHTTPServer(("127.0.0.1", port), Shop) as server:
        print(f"the shop is at http://127.0.0.1:{server.server_port}/", flush=True)
        with contextlib.suppress(KeyboardInterrupt):
            server.serve_forever()
