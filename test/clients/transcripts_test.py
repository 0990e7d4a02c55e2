"""Runs the transcripts on the Python client's core. With --rewrite, it derives the
bytes of the inputs from their text, and writes the outputs."""

import sys
import unittest
from pathlib import Path

from google.protobuf import text_format

from troupe._core import Core
from troupe._protocol import Call, Failure
from troupe.proto import client_pb2 as wire

REWRITE = "--rewrite" in sys.argv


def text_of(outcome):
    if isinstance(outcome, Failure):
        return outcome.code
    return f"ok {outcome.type or '-'} {outcome.payload.hex() or '-'}"


class Runner:
    def __init__(self):
        self.now = 0
        self.lines = []
        self.subscriptions = []

    def run(self, line):
        if line.startswith("> receive"):
            text = line.partition(" | ")[2]
            frame = text_format.Parse(text, wire.NodeFrame()).SerializeToString()
            line = f"> receive {line.split()[2]} {frame.hex() or '-'} | {text}"
        if not line.startswith("< "):
            self.lines.append(line)
        if line.startswith("> "):
            self.perform(*line.partition(" | ")[0].split()[1:])
            if not line.startswith("> queue"):
                for watch in self.subscriptions:
                    self.core.watches.resume(watch)
                self.core.flush(self.now)

    def perform(self, verb, *words):
        match verb, *words:
            case "client", mode, *seeds:
                self.core = Core(b"0123456789abcdef", seeds,
                                 lambda _: mode == "direct", self)
            case "call" | "queue", label, region, key, kind, payload, timeout, *once:
                self.core.add_call(
                    self.now,
                    Call(
                        region,
                        key.encode(),
                        kind,
                        bytes.fromhex(payload.strip("-")),
                        "".join(once).encode(),
                        self.now + int(timeout),
                        label,
                    ),
                )
            case "watch", watch, region, key:
                self.core.watches.add(int(watch), region, key.encode())
            case "subscribe", watch, region, key, kind:
                request = wire.Subscribe(key=key.encode(), type=kind)
                self.core.watches.add(int(watch), region, request.key, None, request)
                self.subscriptions.append(int(watch))
            case "unwatch", watch:
                self.core.watches.remove(int(watch))
            case "receive", link, frame:
                self.core.received(self.now, int(link), bytes.fromhex(frame.strip("-")))
            case "closed", link, code:
                self.core.closed(self.now, int(link), Failure(code, ""))
            case ["stop"]:
                self.core.announce_close()
            case "wait", time:
                self.now += int(time)
                self.core.tick(self.now)
            case _:
                raise ValueError(f"unknown input: {verb} {words}")

    def dial(self, link, address):
        self.lines.append(f"< dial {link} {address}")

    def send(self, link, frame):
        parsed = wire.ClientFrame.FromString(frame)
        text = text_format.MessageToString(parsed, as_one_line=True)
        self.lines.append(f"< send {link} {frame.hex()} | {text}")

    def close(self, link):
        self.lines.append(f"< close {link}")

    def finished(self, call, outcome):
        self.lines.append(f"< finished {call.context} {text_of(outcome)}")

    def watched(self, watch, stored, state):
        is_absent = not stored and not isinstance(state, Failure)
        text = "absent" if is_absent else text_of(state)
        self.lines.append(f"< watched {watch} {text}")

    def published(self, watch, item):
        kind = wire.Item.Kind.Name(item.kind)
        self.lines.append(f"< published {watch} {kind} {item.payload.hex() or '-'}")


class Transcripts(unittest.TestCase):
    def test_the_core_follows_the_transcripts(self):
        paths = sorted(Path(__file__).with_name("transcripts").glob("*.txt"))
        self.assertGreaterEqual(len(paths), 8)
        for path in paths:
            runner, expected = Runner(), path.read_text().splitlines()
            for line in expected:
                runner.run(line)
            if REWRITE:
                path.write_text("\n".join(runner.lines) + "\n")
            else:
                with self.subTest(path.name):
                    self.assertEqual(runner.lines, expected)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
