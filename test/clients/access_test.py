"""Roles, tokens and TLS for clients and watchers."""

import hashlib
import http.server
import json
import os
import threading
import unittest

from client_case import ClientCase, tally
from harness import quick

CALLERS = {
    "admin": (["admin"], []),
    "alice": (["send"], ["counter"]),
    "bob": (["send"], []),
    "eve": (["data"], ["counter"]),
    "rita": (["read"], []),
}


class Access(ClientCase):
    def write_callers(self, callers):
        (self.folder / "next.toml").write_text(
            "".join(
                f'[[caller]]\nname = "{name}"\nroles = {json.dumps(roles)}\n'
                + (f"regions = {json.dumps(regions)}\n" if regions else "")
                + f'token_sha256 = "{hashlib.sha256(name.encode()).hexdigest()}"\n'
                for name, (roles, regions) in callers.items()
            )
        )
        (self.folder / "next.toml").replace(self.folder / "access.toml")

    def found_with_callers(self, settings=""):
        self.write_callers(CALLERS)
        os.environ["TROUPE_TOKEN"] = "admin"
        self.addCleanup(os.environ.pop, "TROUPE_TOKEN")
        self.found(1, f'http.access = "access.toml"\n{settings}', partitions=1)

    def start_stranger(self, port):
        """A server that redirects to the next port. Returns the tokens it gets."""
        tokens, location = [], f"ws://{self.host}:{port + 1}/v1/connect"

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def do_GET(self):
                tokens.append(self.headers["Authorization"])
                self.send_response_only(302)
                self.send_header("Location", location)
                self.send_header("Content-Length", "0")
                self.end_headers()

        server = self.enterContext(
            http.server.ThreadingHTTPServer((self.host, port), Handler)
        )
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)
        return tokens

    def test_a_token_goes_only_to_given_addresses(self):
        advertised, behind = self.start_stranger(8105), self.start_stranger(8106)
        self.found_with_callers(f'http.advertise = "{self.host}:8105"')
        self.configure('http.access = "access.toml"', partitions=1)
        self.start(2)
        self.await_health()
        self.ctl("drain", "n2", "--wait")
        seed, stranger = f"{self.host}:8102", f"{self.host}:8105"
        self.client(seed, token="bob").call("counter", "k", tally.Get())
        self.assertEqual(self.caller("entity", "k", 1, 1, TROUPE_ADDR=seed).wait(), 0)
        self.assertIn("--addr", self.try_ctl("settings", "--all", via=[2]).stdout)
        self.assertIn("--addr", self.try_ctl("reload", "n1", via=[2]).stdout)
        self.ctl("settings", "--all")
        self.assertEqual(advertised, [])

        call = self.client(stranger, token="bob").call
        self.fails("expired", "", call, "counter", "k", tally.Get(), timeout=1)
        self.eventually(lambda: len(advertised) > 1)
        self.assertEqual(behind, [])

    def test_exceptions_need_the_role_data_and_erasures_are_logged(self):
        self.flags = [*self.flags, "--log", "info"]
        self.found_with_callers()
        admin, bob = self.client(token="admin"), self.client(token="bob")
        bob.call("counter", "k", tally.Add(by=2**63 - 1))
        for message in tally.Add(by=1), tally.AddTwice():
            self.fails("handler_failed", "it has", admin.call, "counter", "k", message)
            self.fails("handler_failed", "hidden", bob.call, "counter", "k", message)
        admin.erase("counter", "k")
        self.eventually(lambda: "the erasure of 1" in self.log())
        self.assertRegex(self.log(), "admin at .* erasure .* of region counter")

    @quick
    def test_roles_apply_per_call_and_region(self):
        self.found_with_callers()
        admin, alice, _, eve, rita = (self.client(token=name) for name in CALLERS)
        self.assertEqual(alice.call("counter", "k", "tally.Add", {"by": 1})["total"], 1)
        self.fails("forbidden", "region 'vault'", alice.call, "vault", "k", tally.Get())
        self.fails("forbidden", "'data'", next, alice.watch("counter", "k"))
        self.fails("forbidden", "'data'", next, alice.scan("counter"))
        self.fails("forbidden", "'admin'", alice.erase, "counter", "k")
        self.assertEqual(next(eve.watch("counter", "k"))["total"], 1)
        self.fails("forbidden", "region 'vault'", next, eve.watch("vault", "k"))
        for client, region, message in [
            (eve, "counter", tally.Get()),
            (eve, "counter", tally.AddTwice()),
            (rita, "actor", tally.Get()),
        ]:
            self.fails("forbidden", "'send'", client.call, region, "k", message)
        raw = self.raw(token="alice")
        erase = raw.batch(tally.Add(by=1), tally.Add(by=1))
        erase["batch"]["calls"][1].update(type="troupe.v1.Erase", payload=b"")
        self.assertEqual(len(raw.ask(**erase).results.results), 1)
        self.assertEqual(admin.call("counter", "k", tally.Get()).total, 2)

        self.fails(
            "unauthenticated",
            "401",
            self.client(token="guess").call,
            "counter",
            "k",
            tally.Get(),
        )
        self.assertRegex(
            self.caller("probe", TROUPE_TOKEN="guess").stdout.read(),
            "^unauthenticated: .*unknown token",
        )
        as_alice = {"Authorization": "Bearer alice"}
        self.assertEqual(self.http("/v1/regions/vault/schema", **as_alice).status, 403)
        paths = "".join(json.load(self.http("/v1/openapi.json", **as_alice))["paths"])
        self.assertIn("/counter/call/", paths)
        self.assertNotIn("vault", paths)
        self.assertEqual(
            self.http(
                "/v1/regions/actor/call/troupe.proto.SkipFeed?key=k",
                "{}",
                Authorization="Bearer bob",
            ).status,
            403,
        )

    def test_stored_replies_belong_to_their_caller(self):
        self.found_with_callers()

        def by_cursor(token):
            raw = self.raw(token=token)
            [result] = raw.ask(**raw.batch(tally.Add(by=1))).results.results
            return tally.Total.FromString(result.payload).total

        def by_key(token):
            return (
                self.client(token=token)
                .call("counter", "k", tally.Add(by=1), idempotency_key="order")
                .total
            )

        def over_http(token):
            return int(
                json.load(
                    self.http(
                        "/v1/regions/counter/call/tally.Add?key=k",
                        '{"by": 1}',
                        Authorization=f"Bearer {token}",
                        Idempotency_Key="order",
                    )
                )["total"]
            )

        self.assertEqual([by_cursor(x) for x in ("alice", "bob", "alice")], [1, 2, 1])
        self.assertEqual([by_key(x) for x in ("alice", "bob", "alice")], [3, 4, 3])
        self.assertEqual([over_http(x) for x in ("bob", "admin")], [4, 5])

    def test_revoked_rights_end_open_connections(self):
        self.found_with_callers()
        idle = self.raw(token="bob")
        alice = self.client(token="alice")
        alice.call("counter", "k", tally.Add(by=1))
        states = self.client(token="eve").watch("counter", "k")
        in_cpp = self.caller("watch", "k", TROUPE_TOKEN="eve")
        events = self.events_of(
            self.http("/v1/regions/counter/watch?key=k", Authorization="Bearer eve")
        )
        self.assertEqual((next(states)["total"], in_cpp.stdout.readline()), (1, "1\n"))
        self.assertTrue(next(events)["stored"])

        self.write_callers(
            {
                "admin": CALLERS["admin"],
                "alice": (["send"], ["vault"]),
                "eve": (["data"], ["vault"]),
            }
        )
        self.assertEqual(idle.goodbye().error.code, "unauthenticated")
        self.client(token="admin").call("counter", "k", tally.Add(by=1))
        self.fails("forbidden", "counter", next, states)
        self.assertEqual(in_cpp.stdout.read(), "forbidden\n")
        self.assertEqual([event["error"] for event in events], ["forbidden"])
        self.assertEqual(alice.call("vault", "k", tally.Get()).total, 0)
        self.fails("forbidden", "counter", alice.call, "counter", "k", tally.Get())

    def test_a_page_of_another_site_cannot_connect(self):
        self.found(1)
        response = self.http(
            "/v1/connect",
            Upgrade="websocket",
            Connection="Upgrade",
            Sec_WebSocket_Protocol="troupe.v1",
            Origin="http://other.test",
        )
        self.assertEqual(json.load(response)["error"], "cross_origin")
        self.assertIn("WebSocket", json.load(self.http("/v1/connect"))["detail"])

    def test_tls_with_a_client_certificate(self):
        self.ctl(
            "certs",
            "make",
            "certs",
            "--node",
            f"n1={self.host}",
            "--client",
            "carol",
            via=[1],
        )
        self.ctl("certs", "make", "other", "--node", "n1", via=[1])
        (self.folder / "access.toml").write_text(
            '[[caller]]\nname = "carol"\nroles = ["admin"]\n'
        )
        self.launch(
            1,
            'tls = {cert = "certs/n1.pem", key = "certs/n1.key", '
            'ca = "certs/ca.pem"}\nhttp = {access = "access.toml", '
            'client_ca = "certs/client-ca.pem"}',
        )
        address = f"https://{self.host}:8101"
        files = {
            name: str(self.folder / path)
            for name, path in dict(
                ca="certs/ca.pem", cert="certs/carol.pem", key="certs/carol.key"
            ).items()
        }
        large = tally.Echo(raw=os.urandom(1_000_000))
        self.assertEqual(
            self.client(address, **files).call("counter", "k", large, timeout=90), large
        )
        checks = self.caller(
            "checks",
            TROUPE_ADDR=address,
            **{f"TROUPE_{x.upper()}": path for x, path in files.items()},
        )
        self.assertEqual((checks.stdout.read(), checks.wait()), ("", 0))

        wrong = str(self.folder / "other/ca.pem")
        self.fails(
            "unauthenticated",
            "not trusted",
            self.client(address, ca=wrong).call,
            "counter",
            "k",
            tally.Get(),
        )
        self.assertRegex(
            self.caller("probe", TROUPE_ADDR=address, TROUPE_CA=wrong).stdout.read(),
            "^unauthenticated: ",
        )
        self.assertIn("https://", self.caller("probe").stdout.read())


if __name__ == "__main__":
    unittest.main()
