"""Serves the page, and passes its requests on to any node. In production, this is the
job of nginx or a load balancer."""

import contextlib
import http.client
import random
import re
from collections.abc import Sequence
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

PAGE = Path(__file__).with_name("page.html").read_bytes()
ROUTES = re.compile(r"/v1/regions/(room|arena)/(subscribe|call/rooms\.(Line|Steer))\?")


class WebServer(ThreadingHTTPServer):
    def __init__(self, address: tuple[str, int], nodes: Sequence[str]) -> None:
        super().__init__(address, Handler)
        self.nodes = nodes


class Handler(BaseHTTPRequestHandler):
    server: WebServer

    def do_GET(self) -> None:
        if self.path.partition("?")[0] == "/":
            self.begin(200, "text/html; charset=utf-8")
            self.wfile.write(PAGE)
        else:
            self.forward(None)

    def do_POST(self) -> None:
        size = self.headers.get("Content-Length", "")
        if not size.isdecimal() or int(size) > 4096:
            return self.send_error(400)
        self.forward(self.rfile.read(int(size)))

    def forward(self, body: bytes | None) -> None:
        if not ROUTES.match(self.path):
            return self.send_error(404)
        for address in random.sample(self.server.nodes, len(self.server.nodes)):
            node = http.client.HTTPConnection(address, timeout=40)
            with contextlib.closing(node):
                try:
                    node.request(self.command, self.path, body, dict(self.headers))
                    answer = node.getresponse()
                except (OSError, http.client.HTTPException):
                    continue  # a line has an id, so it may be repeated
                with contextlib.suppress(OSError, http.client.HTTPException):
                    self.begin(answer.status, answer.headers["Content-Type"])
                    while piece := answer.read1():
                        self.wfile.write(piece)
                return
        self.send_error(503)

    def begin(self, status: int, content_type: str) -> None:
        self.send_response_only(status)
        self.send_header("Content-Type", content_type)
        self.end_headers()

    def log_message(self, format: str, *args: object) -> None:
        pass
