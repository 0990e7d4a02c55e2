"""A stand-in for an OTLP/HTTP collector."""

import contextlib
import http.server
import json
import ssl
import threading
import time


def attributes_of(owner):
    return {one["key"]: one["value"]["stringValue"] for one in owner["attributes"]}


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        collector = self.server
        status = collector.script.pop(0) if collector.script else collector.status
        collector.headers = self.headers
        collector.requests.append((self.path, self.headers["Content-Type"]))
        collector.arrivals.append(time.monotonic())
        if status is None:
            with contextlib.suppress(ConnectionError):
                self.rfile.read()  # until the node gives up
            return
        if status == 200:
            collector.exports.append(json.loads(body))
        self.send_response(status)
        if status != 200 and collector.retry_after:
            self.send_header("Retry-After", collector.retry_after())
        reply = json.dumps(collector.reply).encode()
        self.send_header("Content-Length", str(len(reply)))
        self.end_headers()
        self.wfile.write(reply)

    def log_message(self, *_):
        pass


class Collector(http.server.ThreadingHTTPServer):
    """It holds its port from the start, but refuses connections until `listen`."""

    def __init__(self, case):
        super().__init__((case.host, 0), Handler, bind_and_activate=False)
        case.addCleanup(self.server_close)
        self.socket.bind(self.server_address)
        self.case = case
        self.address = f"{case.host}:{self.socket.getsockname()[1]}"
        self.status = 200  # None: it never responds
        self.script = []  # statuses that come first
        self.reply = {}
        self.retry_after = None  # returns that header of a failure
        self.requests, self.arrivals, self.exports = [], [], []

    def use_tls(self, certificate, key):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate, key)
        self.socket = context.wrap_socket(self.socket, server_side=True)

    def listen(self):
        self.server_activate()
        threading.Thread(target=self.serve_forever, args=[0.05]).start()
        self.case.addCleanup(self.shutdown)

    def spans(self, trace_id=None):
        """Each also has its own and its resource's attributes as members."""
        return [
            {**span, **attributes_of(span), **attributes_of(resource["resource"])}
            for export in self.exports
            for resource in export["resourceSpans"]
            for scope in resource["scopeSpans"]
            for span in scope["spans"]
            if trace_id in (None, span["traceId"])
        ]
