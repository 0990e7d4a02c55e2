"""Clients that violate the protocol, or do not read."""

import asyncio
import os
import subprocess
import unittest

import websockets
from client_case import ROOT, ClientCase, tally, wire
from harness import quick
from google.protobuf.descriptor_pb2 import FileDescriptorProto, FileDescriptorSet


class Protocol(ClientCase):
    @quick
    def test_the_generated_module_is_current(self):
        path = self.folder / "set"
        subprocess.run(
            [
                "protoc",
                f"-Itroupe/proto={ROOT}/proto",
                f"-o{path}",
                "troupe/proto/client.proto",
            ],
            check=True,
        )
        [expected] = FileDescriptorSet.FromString(path.read_bytes()).file
        pending = list(expected.message_type)
        for message in pending:
            pending += message.nested_type
            for field in message.field:
                field.ClearField("json_name")
        self.assertEqual(
            FileDescriptorProto.FromString(wire.DESCRIPTOR.serialized_pb),
            expected,
            "run runtime/python/generate",
        )

    @quick
    def test_a_bad_frame_ends_the_connection_with_its_reason(self):
        self.found(1, partitions=1)
        add = dict(key=b"k", type="tally.Add", payload=b"\x08\x01")
        valid = {"batch": dict(modulus=1, calls=[dict(number=1, **add)])}

        def batch(modulus=1, *calls):
            return lambda raw: raw.send(
                valid, {"batch": dict(modulus=modulus, calls=calls)}
            )

        for reason, violate in [
            ("not a troupe.v1.ClientFrame", lambda raw: raw.send_message(b"\xff" * 9)),
            ("binary", lambda raw: raw.send_message(b"{}", opcode=1)),
            ("client_id", lambda raw: raw.send_message(b"")),
            ("2 MiB", lambda raw: raw.send_message(bytes(8 << 20))),
            ("below its modulus", batch(0, dict(number=1, **add))),
            ("no calls", batch(1)),
            ("does not belong", batch(2**31, dict(number=1, **add))),
            ("ascend", batch(1, dict(number=2, **add), dict(number=2, **add))),
            ("1025 bytes", batch(1, dict(number=1, type="a", key=bytes(1025)))),
            ("timeout_ms", lambda raw: raw.send({"invoke": dict(call=add)})),
        ]:
            with self.subTest(reason):
                violate(raw := self.raw())
                goodbye = raw.goodbye()
                self.assertIn(reason, goodbye.error.text)
                self.assertEqual(goodbye.last_request, 0)
        self.assertEqual(self.client().call("counter", "k", tally.Get()).total, 0)
        self.assertEqual(self.raw().ask().error.code, "malformed_message")

    def test_internal_messages_are_refused(self):
        self.found(1, partitions=1)
        self.client().call("counter", "k", tally.Add(by=1))
        raw = self.raw()
        for number, kind in enumerate(
            [
                "tally.Reset",
                "troupe.proto.EraseEntity",
                "troupe.proto.EntityRecord",
                "troupe.proto.InspectEntity",
            ],
            1,
        ):
            call = dict(number=number, key=b"k", type=kind)
            batch = dict(modulus=1, oldest_call_ms=raw.welcome.time_ms, calls=[call])
            self.assertEqual(
                raw.ask(batch=batch).results.results[0].error.code, "unknown_type"
            )
            invoke = dict(call=call, timeout_ms=9000, made_at_ms=raw.welcome.time_ms)
            response = raw.ask(invoke=invoke)
            self.assertEqual(
                response.error.code or response.result.error.code, "unknown_type"
            )
        self.assertEqual(self.client().call("counter", "k", tally.Get()).total, 1)

    def test_a_numbered_call_runs_once_and_not_after_its_records_expire(self):
        self.found(1, partitions=1)
        raw, payload = self.raw(), tally.Add(by=1).SerializeToString()

        def invoke(number, age_ms):
            call = dict(number=number, key=b"k", type="tally.Add", payload=payload)
            made_at = raw.welcome.time_ms - age_ms
            return raw.ask(invoke=dict(call=call, timeout_ms=9000, made_at_ms=made_at))

        self.assertEqual(invoke(1, 0).result, invoke(1, 0).result)
        self.assertEqual(invoke(2, 3_600_000).error.code, "expired")
        self.assertEqual(self.client().call("counter", "k", tally.Get()).total, 1)

    @quick
    def test_a_client_that_closes_releases_its_replies(self):
        self.found(1, partitions=1)
        client, first = self.client(), self.raw()
        client.call("counter", "k", tally.Fill(bytes=2000))
        add = first.batch(tally.Add(by=1))
        reply = first.ask(**add).results
        first.close()  # only a connection
        second, third = self.raw(), self.raw()
        self.assertEqual(second.ask(**add).results, reply)
        second.ask(**second.batch(tally.Echo(), first=2))  # a small read
        second.send_message(wire.ClientFrame(closing=True).SerializeToString())
        second.close()
        codes = []

        def is_released():
            codes.append(third.ask(**add).results.results[0].error.code)
            return codes[-1] == "outcome_unknown"

        self.eventually(is_released)
        self.assertEqual(self.metric("troupe_request_seconds_count"), 4 + len(codes))
        self.assertEqual(client.call("counter", "k", tally.Get()).total, 2)

    @quick
    def test_both_clients_announce_that_they_close(self):
        address = f"{self.host}:8101"

        def in_python():
            with self.client(address) as client:
                self.fails("unknown_region", "", client.call, "r", "k", tally.Get())

        async def last_frame(run_client):
            async def node(peer):
                await peer.send(wire.NodeFrame(welcome=hello).SerializeToString())
                await peer.recv()
                await peer.send(wire.NodeFrame(responses=[no]).SerializeToString())
                last.set_result(wire.ClientFrame.FromString(await peer.recv()))

            hello, no = dict(node_id=1), dict(id=1, error=dict(code="unknown_region"))
            last = asyncio.Future()
            async with websockets.serve(node, self.host, 8101):
                await asyncio.to_thread(run_client)
                return await asyncio.wait_for(last, 30)

        for run in in_python, lambda: self.caller("probe", TROUPE_ADDR=address).wait():
            self.assertTrue(asyncio.run(last_frame(run)).closing)

    def test_a_client_that_does_not_read_costs_little(self):
        self.found(1, partitions=1)
        client = self.client()
        client.call("counter", "k", tally.Fill(bytes=500_000))
        before = self.resident_kib()
        slow, deaf = self.raw(), self.raw()
        for raw in slow, deaf:
            raw.send(*[raw.batch(tally.Get())] * 600)  # 300 MB of replies
        self.eventually(lambda: self.metric("troupe_messages_answered_total") > 1200)
        self.assertEqual(client.call("counter", "other", tally.Add(by=1)).total, 1)
        errors = [slow.response().error.text for _ in range(600)]
        self.assertGreater(sum("reads too slowly" in text for text in errors), 300)
        if "ASAN_OPTIONS" not in os.environ:  # which keeps freed memory
            self.assertLess(self.resident_kib() - before, 200_000)
        closed = 'troupe_http_closed_total{reason="slow_reader"}'
        self.eventually(lambda: self.series(closed) == {closed: 1})


if __name__ == "__main__":
    unittest.main()
