"""Subscriptions of the clients, of browsers and of troupectl."""

import itertools
import json
import subprocess
import unittest

from client_case import ClientCase, tally
from harness import BUILD, quick

import troupe

ROUTE = "/v1/regions/ticker/subscribe?key=k&type=tally.Follow"


def word_of(kind, total):
    return "gap" if kind == "gap" else str(total())


class Subscriptions(ClientCase):
    def count(self, count=1, ballast_bytes=0):
        with troupe.Client(self.addresses()) as client:
            client.call("ticker", "k",
                        tally.Count(count=count, ballast_bytes=ballast_bytes))

    def subscribers(self, query=""):
        return self.get(f"/v1/regions/ticker/subscribers{query}")

    def python_words(self, addresses):
        items = self.client(addresses).subscribe(
            "ticker", "k", tally.Follow(), timeout=40)
        return (word_of(x.kind, lambda: x.message.total) for x in items)

    def cpp_words(self, addresses):
        caller = self.caller("subscribe", "k", 0, TROUPE_ADDR=addresses)
        return (line.strip() for line in caller.stdout)

    def ctl_words(self, addresses):
        process = self.enterContext(subprocess.Popen(
            [BUILD / "runtime/ctl/troupectl", "--addr", addresses, "--json",
             "subscribe",
             "ticker", "--key", "k", "tally.Follow"], stdout=subprocess.PIPE))
        self.addCleanup(process.kill)
        return self.words_in(map(json.loads, process.stdout))

    def words_in(self, events):
        return (word_of(x["kind"], lambda: x["message"]["total"]) for x in events)

    def expect(self, streams, *words):
        for stream in streams:
            self.assertEqual(list(itertools.islice(stream, len(words))),
                             [str(word) for word in words])

    @quick
    def test_a_drain_is_no_gap_and_a_crash_is_one(self):
        self.found(3, ticker=True, partitions=1)
        self.count(2)
        streams = [make(self.addresses())
                   for make in (self.python_words, self.cpp_words, self.ctl_words)]
        browser = self.words_in(self.events_of(self.http(ROUTE)))
        self.expect(streams + [browser], 2)
        total = 2
        for node in "n2", "n3", "n1":
            self.count(1500)
            self.ctl("drain", node, "--wait")
            self.count()
            self.ctl("undrain", node)
            self.expect(streams + [browser], *range(total + 1, total + 1502))
            total += 1501
        self.assertEqual(
            self.subscribers()["largest"], [{"key": "k", "subscribers": 4}])
        self.assertEqual(sum(self.metric('troupe_subscriptions{region="ticker"}', via=i)
                             for i in self.nodes), 4)
        self.kill(1, 2, 3)
        for i in 1, 2, 3:
            self.start(i)
        self.expect(streams, "gap", total)
        self.count()
        self.expect(streams, total + 1)
        self.eventually(lambda: self.subscribers()["subscribers"] == 3)

    @quick
    def test_requests_and_refusals(self):
        self.found(1, ticker=True, score=True)
        client = self.client()
        items = client.subscribe("score", "", "tally.Follow", {"seat": 1}, timeout=40)
        self.assertEqual(
            next(items), ("welcome", "tally.Total", {"total": 0, "ballast": b""}))
        client.call("score", "", tally.Add(by=2))
        self.assertEqual(next(items), ("publication", "tally.Add", {"by": 2}))
        items.close()
        self.eventually(lambda: "subscribers: 0" in self.ctl("subscribers", "score"))
        for code, text, region, key, request in [
                ("rejected", "no such seat", "ticker", "k", tally.Follow(seat=-1)),
                ("unknown_type", "only for tally.Follow", "ticker", "k", tally.Get()),
                ("unknown_type", "declares no subscriptions",
                 "actor", "k", tally.Get()),
                ("unknown_region", "mean 'ticker'", "tickr", "k", tally.Follow()),
                ("key_too_long", "1024", "ticker", "k" * 1025, tally.Follow())]:
            self.fails(
                code, text, next, client.subscribe(region, key, request, timeout=40))
        raw = self.raw()
        broken = dict(key=b"k", type="tally.Follow", payload=b"\xff")
        self.assertEqual(
            raw.ask("ticker", subscribe=broken).error.code, "malformed_message")
        self.assertEqual(self.caller("subscribe", "k", -1).communicate()[0],
                         "rejected: no such seat\n")
        self.refuses("no such seat", "subscribe", "ticker", "--key", "k",
                     "tally.Follow", '{"seat": -1}')
        self.assertIn("subscription tally.Follow: welcomed with tally.Total",
                      self.ctl("describe", "ticker"))
        self.assertIn("declares no subscriptions", self.ctl("subscribers", "actor"))

    @quick
    def test_the_route_for_browsers(self):
        self.found(1, ticker=True)
        events = self.events_of(self.http(ROUTE, Last_Event_ID="welcome"))
        self.assertEqual([next(events)["kind"] for _ in range(2)], ["gap", "welcome"])
        self.assertIn(b"event: end", self.http(ROUTE + '&message={"seat":-1}').read())
        for status, path, headers in [
                (400, ROUTE + '&message={"saet":1}', {}),
                (400, ROUTE + "&message={", {}),
                (400, ROUTE.replace("key=k&", ""), {}),
                (404, ROUTE.replace("Follow", "Count"), {}),
                (403, ROUTE, {"Origin": "http://example.org"}),
                (403, ROUTE, {"Sec_Fetch_Site": "cross-site"})]:
            self.assertEqual(self.http(path, **headers).status, status, path)
        self.assertEqual(self.subscribers("?key=k")["subscribers"], 1)

    @quick
    def test_an_erasure_is_a_gap_and_presence_can_be_paused(self):
        self.found(1, ticker=True)
        self.ctl("pending", "ticker", "--type", "presence/tally.Follow", "--pause")
        self.count(2)
        words = self.python_words(self.addresses())
        self.expect([words], 2)
        self.ctl("entity", "ticker", "k", "--erase")
        self.expect([words], "gap", 0)

    def test_the_deletion_of_its_region_ends_a_subscription(self):
        self.found(1, ticker=True)
        self.configure(proxies_ticker=True)
        self.start(2)
        self.await_health()
        words = self.cpp_words(f"{self.host}:8102")
        self.expect([words], 0)
        self.ctl("restart", "n1")
        self.nodes[1].wait()
        self.start(1)
        self.eventually(lambda: self.try_ctl("delete-region", "ticker").returncode == 0)
        self.assertEqual(list(words), ["unknown_region: region 'ticker' was deleted"])

    def test_readers_that_stall_get_a_gap_and_delay_nobody(self):
        self.found(1, ticker=True)
        stalled = [self.python_words(self.addresses()),
                   self.words_in(self.events_of(self.http(ROUTE)))]
        fast = self.cpp_words(self.addresses())
        self.expect(stalled + [fast], 0)
        for total in range(0, 400, 2):
            self.count(2, 100_000)
            self.expect([fast], total + 1, total + 2)
        for stream in stalled:
            before = list(itertools.takewhile(lambda word: word != "gap", stream))
            self.assertEqual(before, [str(i + 1) for i in range(len(before))])
            self.expect([stream], 400)
        self.assertEqual(
            self.metric('troupe_subscription_gaps_total{region="ticker"}'), 2)

    @quick
    def test_a_subscriber_needs_send_and_data(self):
        roles = {name: f"roles = {json.dumps(text.split())}" for name, text in dict(
            admin="admin", both="send data", sender="send", peeker="data",
            reader="read").items()}
        self.allow(**roles)
        self.found(1, 'http.access = "access.toml"', ticker=True)
        for token in "sender", "peeker", "reader":
            items = self.client(token=token).subscribe("ticker", "k", tally.Follow())
            self.fails("forbidden", "role", next, items)
            self.assertEqual(
                self.http(ROUTE, Authorization=f"Bearer {token}").status, 403)
        items = self.client(token="both").subscribe(
            "ticker", "k", tally.Follow(), timeout=40)
        events = self.events_of(self.http(ROUTE, Authorization="Bearer both"))
        self.assertEqual([next(items).kind, next(events)["kind"]], ["welcome"] * 2)
        path = "/v1/regions/ticker/subscribers"
        count = json.load(self.http(path, Authorization="Bearer reader"))
        self.assertEqual(count["subscribers"], 2)
        self.assertNotEqual(count["largest"][0]["key"], "k")
        self.assertEqual(
            self.http(path + "?key=k", Authorization="Bearer reader").status, 403)
        self.allow(**{**roles, "both": roles["sender"]})
        self.assertEqual(next(events)["error"], "forbidden")
        self.fails("forbidden", "role", list, items)


if __name__ == "__main__":
    unittest.main()
