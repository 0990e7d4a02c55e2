"""Both clients as their users see them, on one node."""

import asyncio
import os
import signal
import socket
import subprocess
import sys
import time
import unittest

from google.protobuf import descriptor_pb2, message_factory

from client_case import BUILD, ClientCase, tally
from harness import quick

import troupe
from troupe._dicts import to_dict


class Calls(ClientCase):
    @quick
    def test_cpp(self):
        self.found(1)
        checks = self.caller("checks")
        self.assertEqual((checks.stdout.read(), checks.wait()), ("", 0))
        symbols = subprocess.check_output(
            ["nm", "-C", BUILD / "test/clients/client_caller"]
        )
        self.assertNotIn(b"caf::", symbols)
        self.assertRegex(
            self.caller("probe", TROUPE_ADDR=f"{self.host}:1").stdout.read(),
            "expired: .*:1: Connection refused",
        )
        self.assertIn(
            "not a valid address", self.caller("probe", TROUPE_ADDR="a:b").stdout.read()
        )

    def test_unset_proto2_fields_are_none(self):
        file = descriptor_pb2.FileDescriptorProto(name="old.proto", package="old")
        file.message_type.add(name="Account").field.add(
            name="limit", number=1, label=1, type=3, default_value="500"
        )
        account = message_factory.GetMessages([file])["old.Account"]
        self.assertEqual(to_dict(account()), {"limit": None})
        self.assertEqual(to_dict(account(limit=500)), {"limit": 500})

    @quick
    def test_messages_and_dicts(self):
        self.found(1)
        call = self.client().call
        self.assertEqual(call("counter", "a", tally.Add(by=2)), tally.Total(total=2))
        self.assertEqual(
            call("counter", "a", "tally.Add", {"by": 1}), {"total": 3, "ballast": b""}
        )
        self.assertEqual(
            call("counter", "a", "tally.AddTwice", reply=tally.Total).total, 5
        )
        self.assertIsNone(call("counter", b"\xff", "tally.Fill"))
        self.assertEqual(call("actor", "a", "tally.Add", {"by": 7})["total"], 7)
        for _ in range(2):
            reply = call("counter", "b", tally.Add(by=1), idempotency_key="once")
            self.assertEqual(reply.total, 1)

        empty = call("counter", "a", "tally.Echo")
        self.assertEqual(
            (empty["colour"], empty["ratio"], empty["at"]), ("RED", None, None)
        )
        full = {
            "full_name": "Zoë",
            "large": -(2**63),
            "raw": b"\x00\xff",
            "colour": "GREEN",
            "children": [empty],
            "by_seat": {-4: {"total": 1, "ballast": b""}},
            "ratio": 0.0,
            "flag": None,
            "small": 0,
            "at": "2030-01-02T03:04:05Z",
        }
        self.assertEqual(call("counter", "a", "tally.Echo", full), full)

    @quick
    def test_a_typed_region_has_a_schema(self):
        self.found(1, score=True)
        call = self.client().call
        self.assertEqual(call("score", "", "tally.Add", {"by": 2})["total"], 2)
        self.assertEqual(call("score", "", tally.Add(by=1)), tally.Total(total=3))
        self.assertIsNone(call("score", "", "tally.Fill"))
        with self.assertRaisesRegex(troupe.Rejected, "negative"):
            call("score", "", tally.Add(by=-1))
        with self.assertRaisesRegex(troupe.CallError, "does not accept tally.Get"):
            call("score", "", tally.Get())
        self.assertRegex(self.ctl("describe", "score"),
                         r"(?s)a singleton.*tally\.Add +tally\.Total")

    def test_dicts_hold_what_json_holds(self):
        self.found(1, chain=True)
        call = self.client().call
        self.assertEqual(
            call("chain", "a", "tally.Parcel"),
            {"content": {"@type": "type.googleapis.com/tally.Label", "text": "a"}})
        for choice in {"flag": True, "small": 1}, {"small": 1, "flag": True}:
            self.fails("malformed_message", "it excludes",
                       call, "counter", "a", "tally.Echo", choice)

    def test_a_cancelled_task_still_waits_for_its_calls(self):
        async def call_and_cancel():
            async with troupe.AsyncClient(self.addresses()) as client:
                asyncio.get_running_loop().call_soon(asyncio.current_task().cancel)
                await client.call("counter", "a", tally.Add(by=1))

        self.found(1)
        self.assertRaises(asyncio.CancelledError, asyncio.run, call_and_cancel())
        self.assertEqual(self.client().call("counter", "a", tally.Get()).total, 1)

    def test_ctrl_c_does_not_wait_for_open_calls(self):
        silent = self.enterContext(socket.create_server((self.host, 8101)))
        call = 'c.call("counter", "a", "tally.Get", timeout=600)'
        for program in [
            f"with troupe.Client(address) as c: {call}",
            f"c = troupe.Client(address); {call}",
            "async def main():\n"
            f" async with troupe.AsyncClient(address) as c: await {call}\n"
            "asyncio.run(main())",
        ]:
            process = self.spawn("program", sys.executable, "-c", (
                "import asyncio, signal, troupe\n"
                "signal.signal(signal.SIGINT, signal.default_int_handler)\n"
                f"address = '{self.host}:8101'\n{program}"))
            self.enterContext(silent.accept()[0])
            process.send_signal(signal.SIGINT)
            self.assertEqual(process.wait(25), -signal.SIGINT, self.log("program"))

    def test_mistakes_name_their_cause(self):
        self.found(1)
        client = self.client()
        error = self.fails(
            "rejected", "only grows", client.call, "counter", "a", tally.Add(by=-1)
        )
        self.assertIsInstance(error, troupe.Rejected)
        for code, text, *args in [
            ("unknown_region", "did you mean 'counter'", "countr", "a", "tally.Get"),
            ("unknown_type", "did you mean 'tally.Add'", "counter", "a", "tally.Ad"),
            ("unknown_type", "did you mean 'tally.Add'", "actor", "a", "add"),
            ("unknown_type", "internal", "counter", "a", tally.Reset()),
            ("key_too_long", "1025", "counter", "k" * 1025, tally.Get()),
            (
                "message_too_large",
                "limit",
                "counter",
                "a",
                tally.Echo(raw=bytes(2**20)),
            ),
        ]:
            self.fails(code, text, client.call, *args)
        for text, fields in [
            ("did you mean 'full_name'", {"children": [{"fullname": ""}]}),
            ("did you mean 'GREEN'", {"colour": "green"}),
            ("tally.Echo.large", {"large": "many"}),
            ("excludes 'flag'", {"flag": True, "small": 1}),
        ]:
            self.fails(
                "malformed_message",
                text,
                client.call,
                "counter",
                "a",
                "tally.Echo",
                fields,
            )
        self.fails(
            "outcome_unknown",
            "its type is 'tally.Total'",
            client.call,
            "counter",
            "a",
            tally.Get(),
            reply=tally.Echo,
        )
        self.fails(
            "expired",
            f"{self.host}:1",
            self.client(f"{self.host}:1").call,
            "counter",
            "a",
            tally.Get(),
            timeout=1,
        )
        self.assertRaises(ValueError, troupe.Client, "ftp://host")
        if (child := os.fork()) == 0:
            try:
                client.call("counter", "a", tally.Get())
            except RuntimeError:
                os._exit(0)
            os._exit(1)
        self.assertEqual(os.waitpid(child, 0)[1], 0)
        client.close()
        self.fails("stopping", "closed", client.call, "counter", "a", tally.Get())

    def test_an_actor_that_has_run_is_not_called_again(self):
        self.found(2)
        for i in self.nodes:  # the owner, and another node
            call = self.client(f"{self.host}:810{i}", direct=False).call
            self.fails("outcome_unknown", "another", call, "actor", "r", tally.Relay())
            self.assertEqual(call("actor", "r", tally.Get()).total, i)

    def test_closing_ends_a_connection_in_each_of_its_stages(self):
        self.found(1)

        async def close_after(rounds):
            client = troupe.AsyncClient(self.addresses())
            watching = asyncio.ensure_future(anext(client.watch("counter", "k"), None))
            for _ in range(rounds):
                await asyncio.sleep(0)
                time.sleep(0.005)  # so that each round gets one step further
            done, _ = await asyncio.wait(
                [asyncio.create_task(client.close())], timeout=40
            )
            self.assertTrue(done, rounds)
            await watching

        for rounds in range(1, 30):
            asyncio.run(close_after(rounds))

    def test_closing_waits_for_calls(self):
        self.found(1)

        async def run():
            async with troupe.AsyncClient(self.addresses()) as client:
                task = asyncio.create_task(client.call("counter", "a", "tally.Get"))
                await asyncio.sleep(0)  # it begins to read the schema
            return await task

        self.assertEqual(asyncio.run(run())["total"], 0)

    def test_backpressure_keeps_the_order(self):
        self.found(1)
        client = self.client(calls_max=8)
        for region in "counter", "actor":
            futures = [
                client.submit(region, "a", "tally.Add", {"by": 1}) for _ in range(200)
            ]
            self.assertEqual(
                [x.result()["total"] for x in futures], list(range(1, 201))
            )

        async def run():
            async with troupe.AsyncClient(self.addresses(), calls_max=2) as small:
                replies = await asyncio.gather(
                    *(small.call("counter", "b", tally.Add(by=1)) for _ in range(50))
                )
                self.assertEqual([x.total for x in replies], list(range(1, 51)))
                errors = await asyncio.gather(
                    *(
                        small.call("actor", "h", tally.Hang(), timeout=x)
                        for x in (2, 2, 0.5)
                    ),
                    return_exceptions=True,
                )
                self.assertEqual(
                    [x.code for x in errors],
                    ["outcome_unknown", "outcome_unknown", "overloaded"],
                )

        asyncio.run(run())

    @quick
    def test_scans_and_watches(self):
        self.found(1)
        client = self.client()
        keys = {f"s/{i}" for i in range(1100)}
        for future in [client.submit("counter", key, tally.Add(by=1)) for key in keys]:
            future.result()
        self.assertEqual({key for key, _ in client.scan("counter", "s/")}, keys)

        states = client.watch("counter", "w", state=tally.Total, timeout=60)
        self.assertIsNone(next(states))
        for _ in range(100):  # the watcher does not read meanwhile
            client.call("counter", "w", tally.Add(by=1))
        self.assertLess(next(i for i, x in enumerate(states) if x.total == 100), 10)
        client.erase("counter", "w")
        self.assertIsNone(next(states))
        self.fails("conflict", "only entities", next, client.watch("actor", "w"))
        quiet = client.watch("vault", "w", timeout=1)
        self.assertRaises(TimeoutError, list, quiet)

        async def run():
            async with troupe.AsyncClient(self.addresses()) as other:
                async for state in other.watch("counter", "s/1"):
                    if state["total"] == 3:
                        return [x async for x in other.scan("counter", "s/1099")]
                    await other.call("counter", "s/1", tally.Add(by=1))

        self.assertEqual(asyncio.run(run()), [("s/1099", {"total": 1, "ballast": b""})])
        client.close()
        self.assertEqual(list(states), [])
        self.eventually(lambda: self.metric("troupe_client_connections") == 0)


if __name__ == "__main__":
    unittest.main()
