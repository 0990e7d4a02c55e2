"""Just enough of S3 for small files, with errors that a test chooses."""

import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, unquote, urlsplit
from xml.sax.saxutils import escape

from harness import ClusterCase
from seaweedfs import use_service

PAGE_SIZE = 2


class Service:
    """Takes its token for the signature, which it does not check."""

    def __init__(self, test: ClusterCase) -> None:
        self.files: dict[str, bytes] = {}
        self.encryption: dict[str, str] = {}
        self.errors: list[tuple[int, str]] = []  # of the next requests
        self.token = ""
        service = self

        class Handler(BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def answer(self) -> None:
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                status, reply = service.answer(self, body)
                self.send_response(status)
                self.send_header("Content-Length", str(len(reply)))
                self.end_headers()
                self.wfile.write(reply)

            do_GET = do_PUT = do_DELETE = answer

            def log_message(self, *_: object) -> None:
                pass

        server = test.enterContext(ThreadingHTTPServer((test.host, 8333), Handler))
        threading.Thread(target=server.serve_forever).start()
        test.addCleanup(server.shutdown)
        use_service(test, f"http://{test.host}:8333")

    def answer(self, request: BaseHTTPRequestHandler, body: bytes) -> tuple[int, bytes]:
        url = urlsplit(request.path)
        key = unquote(url.path).removeprefix("/bucket/")
        token = request.headers.get("x-amz-security-token", "")
        if self.errors or token != self.token:
            status, code = self.errors.pop(0) if self.errors else (400, "ExpiredToken")
            return status, (f"<Error><Code>{code}</Code>"
                            f"<Message>for {token}</Message></Error>").encode()
        if request.command == "PUT":
            self.files[key] = body
            self.encryption[key] = request.headers["x-amz-server-side-encryption"]
        elif request.command == "DELETE":
            del self.files[key]
        elif key:
            first, last = request.headers["Range"].removeprefix("bytes=").split("-")
            return 206, self.files[key][int(first):int(last) + 1]
        else:
            return 200, self.page(dict(parse_qsl(url.query))).encode()
        return 200, b""

    def page(self, query: dict[str, str]) -> str:
        keys = [key for key in sorted(self.files) if key.startswith(query["prefix"])
                and key > query.get("continuation-token", "")]
        text = f"<IsTruncated>{str(len(keys) > PAGE_SIZE).lower()}</IsTruncated>"
        for key in keys[:PAGE_SIZE]:
            text += (f"<Contents><Key>{escape(key)}</Key>"
                     f"<Size>{len(self.files[key])}</Size></Contents>")
        if len(keys) > PAGE_SIZE:
            text += (f"<NextContinuationToken>{escape(keys[PAGE_SIZE - 1])}"
                     "</NextContinuationToken>")
        return f"<ListBucketResult>{text}</ListBucketResult>"
