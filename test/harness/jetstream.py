"""A nats-server for a test, and just enough of a client to fill its streams."""

import json
import os
import shutil
import socket
from typing import Any

from harness import BUILD, ClusterCase

PROGRAM = shutil.which(os.environ.get("TROUPE_TEST_NATS_SERVER", "nats-server"),
                       path=os.environ["PATH"] + ":/usr/sbin")


class Server:
    def __init__(self, test: ClusterCase, jetstream: str = "", more: str = "",
                 port: int = 4222) -> None:
        if not PROGRAM or not (BUILD / "runtime/nats/libtroupe_nats.a").exists():
            test.skipTest("it needs the packages libnats-dev and nats-server")
        self.url = f"nats://{test.host}:{port}"
        name = f"nats{port}"
        (test.folder / f"{name}.conf").write_text(
            f'listen: "{test.host}:{port}"\nserver_name: {name}\n'
            f'jetstream {{store_dir: "{name}"\n{jetstream}\n}}\n{more}\n')
        test.spawn(name, PROGRAM, "-c", f"{name}.conf")
        test.eventually(lambda: "Server is ready" in test.log(name))
        self.socket = test.enterContext(socket.create_connection((test.host, port), 60))
        self.reader = test.enterContext(self.socket.makefile("rb"))
        self.reader.readline()  # INFO
        self.socket.sendall(b'CONNECT {"verbose":false,"headers":true,'
                            b'"user":"test","pass":"test"}\r\nSUB reply 1\r\n')

    def request(self, subject: str, data: bytes = b"", header: str = "") -> Any:
        head = f"NATS/1.0\r\n{header or 'Test: 1'}\r\n\r\n".encode()
        line = f"HPUB {subject} reply {len(head)} {len(head + data)}\r\n"
        self.socket.sendall(line.encode() + head + data + b"\r\n")
        while (words := self.reader.readline().split())[0] != b"MSG":
            self.socket.sendall(b"PONG\r\n")
        answer = json.loads(self.reader.read(int(words[-1]) + 2))
        assert "error" not in answer, answer
        return answer

    def add_stream(self, name: str, **config: Any) -> "Server":
        self.request(f"$JS.API.STREAM.CREATE.{name}", json.dumps(
            {"name": name, "subjects": [f"{name.lower()}.>"], **config}).encode())
        return self

    def stored(self, stream: str) -> int:
        return int(self.request(f"$JS.API.STREAM.INFO.{stream}")["state"]["messages"])

    def order(self, key: str, fault: str = "", count: int = 1) -> None:
        for _ in range(count):
            self.request(f"in.{key}", bytes([10, len(fault)]) + fault.encode())
