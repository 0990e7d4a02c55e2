"""Typed routes, schemas and server-sent events."""

import json
import queue
import resource
import signal
import socket
import unittest

from client_case import ClientCase, tally
from harness import quick

try:
    import jsonschema
except ImportError:
    jsonschema = None

PROTOBUF = {"Content_Type": "application/x-protobuf"}


def as_json_schema(node):
    """Also forbids the members that the document does not name."""
    if not isinstance(node, dict):
        return node
    out = {name: as_json_schema(value) for name, value in node.items()}
    if out.get("nullable") and "type" in out:
        out["type"] = [out["type"], "null"]
    if out.get("type") == "object" and "properties" in out:
        out["additionalProperties"] = False
    return out


class Http(ClientCase):
    def test_typed_routes_take_json_and_protobuf(self):
        self.found(1)
        for region in "counter", "actor":
            path = f"/v1/regions/{region}"
            reply = json.load(self.http(f"{path}/call/tally.Add?key=a", '{"by": 2}'))
            self.assertEqual(reply, {"total": "2", "ballast": ""})
            for total, route in (3, "call/tally.Add?"), (4, "send?type=tally.Add&"):
                response = self.http(f"{path}/{route}key=a", b"\x08\x01", **PROTOBUF)
                self.assertEqual(response.headers["Troupe-Type"], "tally.Total")
                self.assertEqual(tally.Total.FromString(response.read()).total, total)
        path = "/v1/regions/counter/call/tally"
        self.assertEqual(json.load(self.http(f"{path}.Fill?key=b", "")), {})
        for status, text, route, body, headers in [
            (422, "only grows", f"{path}.Add", '{"by": -1}', {}),
            (404, "internal", f"{path}.Reset", "{}", {}),
            (400, "invalid_json", f"{path}.Add", "{by", {}),
            (400, "children", f"{path}.Echo", '{"children": [null]}', {}),
            (400, "children", f"{path}.Echo", '{"children": [[{}]]}', {}),
            (400, "flag", f"{path}.Echo", '{"children": [{"flag": "yes"}]}', {}),
            (404, "/call/{type}?", "/v1/region/counter/call/tally.Get", "{}", {}),
            (400, "not a valid tally.Add", f"{path}.Add", b"\xff", PROTOBUF),
            (400, "?type=", "/v1/regions/counter/send", b"", PROTOBUF),
            (
                400,
                "Idempotency-Key",
                "/v1/regions/actor/call/tally.Get",
                "{}",
                {"Idempotency_Key": "k"},
            ),
        ]:
            response = self.http(f"{route}?key=a", body, **headers)
            self.assertIn(text, response.read().decode())
            self.assertEqual(response.status, status)

    def test_describe_and_suggestions(self):
        self.found(1)
        text = self.ctl("describe", "counter")
        for line in [
            r"state tally\.Total",
            r"tally\.Add +tally\.Total +write",
            r"tally\.Get +tally\.Total +read",
            r"tally\.Fill +- +write",
            r"tally\.AddTwice +tally\.Total +procedure",
            "  by: int64",
            "by_seat: map<int32, tally.Total>",
            "children: repeated tally.Echo",
            "enum tally.Echo.Colour: RED GREEN",
        ]:
            self.assertRegex(text, line)
        self.assertNotIn("Reset", text)
        self.assertRegex(
            self.ctl("describe", "actor"), "(?s)partition actors.*tally.Hang"
        )
        self.refuses("did you mean 'counter'", "describe", "conter")
        for hint, region, kind, body in [
            ("did you mean 'tally.Add'", "counter", "tally.Ad", "{}"),
            ("did you mean 'tally.Add'", "actor", "add", "{}"),
            ("troupectl describe counter", "counter", "tally.Hang", "{}"),
            (
                "did you mean 'full_name'",
                "counter",
                "tally.Echo",
                '{"children": [{"fulName": "x"}]}',
            ),
            ("did you mean 'GREEN'", "counter", "tally.Echo", '{"colour": "GREN"}'),
            ("fields of tally.Add are: by", "counter", "tally.Add", '{"amount": 1}'),
        ]:
            self.refuses(hint, "send", region, "--key", "a", kind, body)

    @quick
    def test_server_sent_events_skip_to_the_latest_state(self):
        self.found(1)
        events = self.events_of(self.http("/v1/regions/counter/watch?key=a%2Fb"))
        self.assertEqual(
            next(events),
            {
                "stored": False,
                "type": "tally.Total",
                "message": {"total": "0", "ballast": ""},
            },
        )
        client = self.client()
        for _ in range(100):  # the watcher does not read meanwhile
            client.call("counter", "a/b", tally.Fill(bytes=300_000))
        self.assertLess(
            next(i for i, x in enumerate(events) if x["message"]["total"] == "100"), 50
        )
        self.assertEqual(self.http("/v1/regions/actor/watch?key=a").status, 409)
        self.assertEqual(self.http("/v1/regions/none/watch?key=a").status, 404)
        self.nodes[1].terminate()
        self.assertEqual(list(events), [])
        self.assertEqual(self.nodes[1].wait(), 0)

    def test_watchers_learn_of_an_outage(self):
        self.found(1)
        events = self.events_of(self.http("/v1/regions/vault/watch?key=k&status=true"))
        changes = queue.Queue()
        states = self.client().watch("vault", "k", on_stale=changes.put)
        self.assertEqual((next(events)["stored"], next(states)), (False, None))
        for command, is_stale in ("suspend", True), ("resume", False):
            self.ctl(command, "vault", 0)
            self.assertIn({"stale": is_stale}, events)
            self.assertIs(changes.get(timeout=60), is_stale)
        for number, is_stale in (signal.SIGSTOP, True), (signal.SIGCONT, False):
            self.nodes[1].send_signal(number)
            self.assertIs(changes.get(timeout=60), is_stale)

    def test_thousands_of_watchers_connect_at_once(self):
        most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        if most < 8000:
            self.skipTest("it needs 8,000 open files")
        resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
        self.found(1)
        watchers = [self.enterContext(socket.create_connection((self.host, 8101), 60))
                    for _ in range(3000)]
        for n, one in enumerate(reversed(watchers)):
            one.sendall(b"GET /v1/regions/counter/watch?key=%d HTTP/1.1\r\n"
                        b"Host: localhost\r\nAccept: text/event-stream\r\n\r\n" % n)
        for one in watchers:
            with one.makefile("rb") as lines:
                self.assertIn(b" 200 ", next(lines))
                self.assertIn(b'"stored"', next(x for x in lines if x[:5] == b"data:"))

    @unittest.skipUnless(jsonschema, "python3-jsonschema is not installed")
    @quick
    def test_responses_match_the_openapi_document(self):
        self.found(2)
        document = as_json_schema(self.get("/v1/openapi.json"))
        operations = {
            one["operationId"]: (method, path, one)
            for path, methods in document["paths"].items()
            for method, one in methods.items()
        }
        self.assertEqual(
            [x["name"] for x in operations["watchEntity"][2]["parameters"]
             if x["required"]], ["region", "key"])
        echo = {
            "fullName": "a",
            "large": "1",
            "raw": "AA==",
            "colour": "GREEN",
            "flag": True,
            "children": [{"colour": 7, "ratio": "NaN"}],
            "bySeat": {"1": {}},
            "at": "2030-01-02T03:04:05Z",
        }
        owner = self.get("/v1/regions/vault")["partitions"][0]["owner"]
        move = {
            "region": "vault",
            "partition": 0,
            "to": "n1" if owner == "n2" else "n2",
        }
        self.eventually(  # so that the activity has no empty list
            lambda: self.request("/v1/regions/counter/call/tally.Add?key=a", {"by": 1})
            and self.get("/v1/activity")["regions"]
        )
        for name, body in [
            ("getActivity", None),
            ("counterAdd", {"by": "1"}),
            ("counterEcho", echo),
            ("counterFill", {}),
            ("send", {"type": "tally.Get", "message": {}}),
            ("send", {"type": "tally.Get", "message": {}, "mode": "tell"}),
            ("movePartition", move),
            ("changeRegion", {"partitions": 4, "dry_run": True}),
            ("changeRegion", {"weights": {"0": 2}}),
            *(
                (name, None)
                for name in (
                    "getStatus listNodes getHealth listSettings listRegions getRegion "
                    "ping getLoad plan rebalance listFeeds listEntities getEntity "
                    "describeRegion eraseEntity reloadNode finishUpgrade undrainNode "
                    "getCaller getRegionMap getPartition"
                ).split()
            ),
        ]:
            with self.subTest(name):
                method, path, operation = operations[name]
                if any(one["name"] == "key" for one in operation["parameters"]):
                    path += "?key=a"
                response = self.http(
                    path.format(region="counter", name="n1", partition=0),
                    None
                    if method == "get"
                    else ""
                    if body is None
                    else json.dumps(body),
                )
                parts = [
                    (operation["responses"][str(response.status)], json.load(response))
                ]
                if body is not None:
                    parts.append((operation["requestBody"], body))
                for part, value in parts:
                    jsonschema.Draft4Validator(
                        {
                            **part["content"]["application/json"]["schema"],
                            "components": document["components"],
                        }
                    ).validate(value)


if __name__ == "__main__":
    unittest.main()
