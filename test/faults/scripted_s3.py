"""Just enough of S3, with signatures, and with errors that a test chooses."""

import hashlib
import hmac
import re
import threading
import time
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import quote, unquote, urlsplit
from xml.sax.saxutils import escape

from harness import ClusterCase
from seaweedfs import use_service

UPLOAD = "up+load/1="


@dataclass
class Request:
    method: str
    host: str
    key: str
    query: dict[str, str]
    headers: dict[str, str]
    body: bytes
    region: str = ""


@dataclass
class Answer:
    """Each piece of the body is sent by itself."""

    status: int = 200
    body: Iterable[bytes] = ()
    headers: dict[str, str] = field(default_factory=dict)


def error(status: int, code: str, text: str = "") -> Answer:
    return Answer(status, [f"<Error><Code>{code}</Code><Message>{text}</Message>"
                           "</Error>".encode()])


def xml(tag: str, content: str = "") -> Answer:
    return Answer(200, [f"<{tag}>{content}</{tag}>".encode()])


def signature_of(request: Request, path: str, scope: str, names: str,
                 secret: str) -> str:
    query = "&".join(f"{name}={quote(value, safe='')}"
                     for name, value in sorted(request.query.items()))
    lines = "".join(f"{name}:{request.headers[name]}\n"
                    for name in sorted(names.split(";")))
    text = "\n".join([request.method, quote(unquote(path)), query, lines, names,
                      request.headers["x-amz-content-sha256"]])
    key = f"AWS4{secret}".encode()
    for part in scope.split("/"):
        key = hmac.digest(key, part.encode(), "sha256")
    return hmac.digest(key, "\n".join([
        "AWS4-HMAC-SHA256", request.headers["x-amz-date"], scope,
        hashlib.sha256(text.encode()).hexdigest()]).encode(), "sha256").hex()


class Server(ThreadingHTTPServer):
    request_queue_size = 256


class Service:
    """It has the bucket `bucket`."""

    def __init__(self, test: ClusterCase, port: int = 8333) -> None:
        self.files: dict[str, bytes] = {}
        self.parts: dict[str, bytes] = {}
        self.requests: list[Request] = []  # with a valid signature
        self.errors: list[tuple[int, str]] = []  # of the next requests
        self.hook: Callable[[Request], Answer | None] = lambda _: None
        self.secrets, self.token = {"id": "SECRET"}, ""
        self.archived: set[str] = set()
        self.page_size, self.delay = 2, 0.0
        self.url = f"http://{test.host}:{port}"
        service = self

        class Handler(BaseHTTPRequestHandler):
            protocol_version, disable_nagle_algorithm = "HTTP/1.1", True

            def serve(self) -> None:
                answer = service.serve(self)
                self.send_response(answer.status)
                for name, value in answer.headers.items():
                    self.send_header(name, value)
                self.send_header("Transfer-Encoding", "chunked")
                self.end_headers()
                for piece in filter(None, answer.body):
                    self.wfile.write(b"%x\r\n%s\r\n" % (len(piece), piece))
                self.wfile.write(b"0\r\n\r\n")

            do_GET = do_PUT = do_POST = do_DELETE = serve

            def log_message(self, *_: object) -> None:
                pass

        server = test.enterContext(Server((test.host, port), Handler))
        threading.Thread(target=server.serve_forever).start()
        test.addCleanup(server.shutdown)
        use_service(test, self.url)

    def serve(self, wire: BaseHTTPRequestHandler) -> Answer:
        url = urlsplit(wire.path)
        headers = {name.lower(): value for name, value in wire.headers.items()}
        pairs = (one.partition("=") for one in url.query.split("&") if one)
        request = Request(
            wire.command, headers["host"],
            unquote(url.path).removeprefix("/bucket")[1:],
            {name: unquote(value) for name, _, value in pairs}, headers,
            wire.rfile.read(int(headers.get("content-length", 0))))
        time.sleep(self.delay)
        user, scope, names, signature = re.findall(
            r"Credential=(.*?)/(.*), SignedHeaders=(.*), Signature=(.*)",
            headers["authorization"])[0]
        if signature != signature_of(request, url.path, scope, names,
                                     self.secrets.get(user, "")) or any(
                name.startswith("x-amz-") and name not in names for name in headers):
            return error(403, "SignatureDoesNotMatch")
        request.region = scope.split("/")[1]
        self.requests.append(request)
        token = headers.get("x-amz-security-token", "")
        if self.errors or token != self.token:
            return error(*self.errors.pop(0) if self.errors else (400, "ExpiredToken"),
                         f"for {token}")
        return self.hook(request) or self.answer(request)

    def answer(self, request: Request) -> Answer:
        key, query = request.key, request.query
        if not key:
            return self.page(query)
        if "uploads" in query:
            return xml("InitiateMultipartUploadResult",
                       f"<UploadId>{UPLOAD}</UploadId>")
        if "uploadId" in query:
            return self.continue_upload(request)
        if request.method == "PUT":
            self.files[key] = request.body
            return Answer(headers={"ETag": '"file"'})
        if request.method == "DELETE":
            del self.files[key]
            return Answer()
        if key in self.archived or key not in self.files:
            return (error(403, "InvalidObjectState") if key in self.files
                    else error(404, "NoSuchKey"))
        first, last = request.headers["range"].removeprefix("bytes=").split("-")
        return Answer(206, [self.files[key][int(first):int(last) + 1]])

    def continue_upload(self, request: Request) -> Answer:
        if request.method == "PUT":
            self.parts[request.query["partNumber"]] = request.body
            return Answer(headers={"ETag": '"part"'})
        parts, self.parts = self.parts, {}
        if not parts or request.method == "DELETE":
            return error(404, "NoSuchUpload")
        self.files[request.key] = b"".join(parts[n] for n in sorted(parts, key=int))
        return xml("CompleteMultipartUploadResult")

    def page(self, query: dict[str, str]) -> Answer:
        after = query.get("continuation-token", query.get("start-after", ""))
        keys = sorted(key for key in list(self.files)
                      if key.startswith(query["prefix"]) and key > after)
        size = self.page_size
        text = f"<IsTruncated>{str(len(keys) > size).lower()}</IsTruncated>"
        for key in keys[:size]:
            kind = "GLACIER" if key in self.archived else "STANDARD"
            text += (f"<Contents><Key>{escape(key)}</Key><StorageClass>{kind}"
                     f"</StorageClass><Size>{len(self.files[key])}</Size></Contents>")
        if len(keys) > size:
            text += (f"<NextContinuationToken>{escape(keys[size - 1])}"
                     "</NextContinuationToken>")
        return xml("ListBucketResult", text)
