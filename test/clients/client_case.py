"""A cluster of node/main.cpp, and the ways to call it."""

import contextlib
import http.client
import json
import os
import socket
import struct
import subprocess
import sys
import tempfile
from pathlib import Path

from harness import BUILD, ClusterCase

import troupe
from troupe.proto import client_pb2 as wire

HERE = Path(__file__).parent
ROOT = HERE.parents[1]


def generate_tally():
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run(
            ["protoc", f"-I{HERE}", f"--python_out={folder}", "tally.proto"], check=True
        )
        sys.path.append(folder)
        return __import__("tally_pb2")


tally = generate_tally()


class RawClient:
    """Speaks the protocol by hand, so that it can also violate it."""

    def __init__(self, host, port, token="", client_id=b"0123456789abcdef"):
        self.socket = socket.create_connection((host, port), timeout=40)
        self.socket.sendall(
            b"GET /v1/connect HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\n"
            b"Connection: Upgrade\r\nSec-WebSocket-Version: 13\r\n"
            b"Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n"
            b"Sec-WebSocket-Protocol: troupe.v1\r\n"
            + (f"Authorization: Bearer {token}\r\n" if token else "").encode()
            + b"\r\n"
        )
        self.input = self.socket.makefile("rb")
        assert b" 101 " in (status := self.input.readline()), status
        while self.input.readline().strip():
            pass
        self.welcome = self.receive()
        self.client_id, self.last_id, self.responses = client_id, 0, []

    def close(self):
        self.input.close()
        self.socket.close()

    def send_message(self, data, opcode=2):
        size = len(data)
        length = (
            bytes([128 | size])
            if size < 126
            else struct.pack(">BH", 254, size)
            if size < 65536
            else struct.pack(">BQ", 255, size)
        )
        self.socket.sendall(bytes([128 | opcode]) + length + bytes(4) + data)

    def send(self, *requests, region="counter"):
        frame = wire.ClientFrame(client_id=self.client_id)
        self.client_id = b""
        for request in requests:
            self.last_id += 1
            frame.requests.add(id=self.last_id, region=region, **request)
        self.send_message(frame.SerializeToString())

    def receive(self):
        """A NodeFrame, or None after the end."""
        with contextlib.suppress(ConnectionResetError):
            if len(head := self.input.read(2)) == 2 and head[0] == 130:
                size = (
                    head[1]
                    if head[1] < 126
                    else int.from_bytes(
                        self.input.read(2 if head[1] == 126 else 8), "big"
                    )
                )
                return wire.NodeFrame.FromString(self.input.read(size))
        return None

    def response(self):
        while not self.responses:
            self.responses += self.receive().responses
        return self.responses.pop(0)

    def ask(self, region="counter", **request):
        self.send(request, region=region)
        return self.response()

    def goodbye(self):
        """Also waits for the end of the connection."""
        frames = list(iter(self.receive, None))
        return next(one.goodbye for one in frames if one.HasField("goodbye"))

    def batch(self, *messages, first=1):
        """For a region with one partition."""
        return {
            "batch": dict(
                modulus=1,
                oldest_call_ms=self.welcome.time_ms,
                calls=[
                    dict(
                        number=number,
                        key=b"k",
                        type=one.DESCRIPTOR.full_name,
                        payload=one.SerializeToString(),
                    )
                    for number, one in enumerate(messages, first)
                ],
            )
        }


class ClientCase(ClusterCase):
    program = [str(BUILD / "test/clients/client_node")]

    def addresses(self):
        return ",".join(f"{self.host_of(i)}:810{i}" for i in self.nodes)

    def client(self, addresses="", **options):
        return self.enterContext(
            troupe.Client(addresses or self.addresses(), **options)
        )

    def raw(self, **options):
        return self.enterContext(
            contextlib.closing(RawClient(self.host, 8101, **options))
        )

    def caller(self, *words, **variables):
        process = self.enterContext(
            subprocess.Popen(
                [BUILD / "test/clients/client_caller", *map(str, words)],
                cwd=self.folder,
                env={**os.environ, "TROUPE_ADDR": self.addresses(), **variables},
                stdout=subprocess.PIPE,
                text=True,
            )
        )
        self.addCleanup(process.kill)
        return process

    def fails(self, code, text, function, *args, **options):
        with self.assertRaises(troupe.CallError) as caught:
            function(*args, **options)
        self.assertEqual(caught.exception.code, code, caught.exception)
        self.assertIn(text, caught.exception.text)
        return caught.exception

    def http(self, path, body=None, **headers):
        """The open response of the first node."""
        connection = http.client.HTTPConnection(self.host, 8101, timeout=40)
        self.addCleanup(connection.close)
        connection.request(
            "GET" if body is None else "POST",
            path,
            body,
            {name.replace("_", "-"): x for name, x in headers.items()},
        )
        return self.enterContext(connection.getresponse())

    def events_of(self, response):
        self.assertEqual(response.headers["Content-Type"], "text/event-stream")
        return (json.loads(line[6:]) for line in response if line.startswith(b"data: "))

    def resident_kib(self, i=1):
        status = Path(f"/proc/{self.nodes[i].pid}/status").read_text()
        return int(status.split("VmRSS:")[1].split()[0])
