"""Trace contexts on their way through a cluster, and the export of spans."""

import asyncio
import json
import os
import secrets
import time
import unittest
from email.utils import formatdate
from unittest import mock

from client_case import ClientCase, tally
from harness import quick
from collector import Collector

import troupe

STATE = "vendor=a1,other=b2"
CALLER = "00f067aa0ba902b7"  # the ID of the caller's span

# Trees of spans, with one space of indentation per level.
ADD = ["call counter/tally.Add", " handle counter/tally.Add"]
ADD_TWICE = ["call counter/tally.AddTwice", *(f" {line}" for line in 2 * ADD)]
CLAIM = [" call counter/troupe.proto.ClaimKey"]  # lets a client repeat a procedure
ACTOR = ["call actor/tally.Add", " handle actor/tally.Add"]
CALLS = [
    ("counter", "tally.Add", ADD),
    ("counter", "tally.AddTwice", ADD_TWICE),
    ("actor", "tally.Add", ACTOR),
]


def new_trace(flags="01"):
    parent = f"00-{secrets.token_hex(16)}-{CALLER}-{flags}"
    return {"traceparent": parent, "tracestate": STATE}


def id_of(trace):
    return trace["traceparent"].split("-")[1]


def tree_of(spans, parent=CALLER):
    lines = []
    for span in sorted(spans, key=lambda span: span["name"]):
        if span.get("parentSpanId") == parent:
            lines += [span["name"], *(f" {x}" for x in tree_of(spans, span["spanId"]))]
    return lines


class TracingCase(ClientCase):
    def setUp(self):
        super().setUp()
        self.collector = Collector(self)

    def found_with_tracing(self, count, **settings):
        defaults = {"endpoint": f"http://{self.collector.address}", "one_in": 0}
        lines = [f"trace.{name} = {json.dumps(value)}"
                 for name, value in (defaults | settings).items()]
        self.found(count, "\n".join(lines), chain=True)

    def post(self, trace, region="counter", kind="tally.Add", key="k", status=200,
             **fields):
        path = f"/v1/regions/{region}/call/{kind}?key={key}&timeout_ms=30000"
        response = self.http(path, json.dumps(fields), **trace)
        self.assertEqual(response.status, status, response.read())
        return trace

    def expect_tree(self, trace, tree):
        self.eventually(lambda: len(self.collector.spans(id_of(trace))) >= len(tree))
        spans = self.collector.spans(id_of(trace))
        self.assertEqual((tree_of(spans), len(spans)), (tree, len(tree)))
        return spans

    def all_spans(self):
        """Of a single node. It exports in order, so a last trace marks the end."""
        marker = self.expect_tree(self.post(new_trace()), ADD)
        return [span for span in self.collector.spans() if span not in marker]

    def headers_of_effect(self, key):
        """Waits until a chain has ended at this key."""
        client = self.client()
        self.eventually(lambda: client.call("chain", key, tally.Get()).total)
        return client.call("chain", key, tally.Get()).ballast.decode().split()

    def pass_along(self, trace):
        key = secrets.token_hex(4)
        self.post(trace, "chain", "tally.Chain", keys=[key])
        return self.headers_of_effect(key)


class Propagation(TracingCase):
    def setUp(self):
        super().setUp()
        self.collector.listen()

    @quick
    def test_each_caller_gets_the_same_trees(self):
        self.found_with_tracing(2)
        client = self.client()

        async def call_in_loop(region, kind, trace):
            async with troupe.AsyncClient(self.addresses()) as other:
                await other.call(region, "k", kind, trace=trace)

        expected = []
        for region, kind, tree in CALLS:
            traces = [new_trace() for _ in range(3)]
            expected.append((self.post(new_trace(), region, kind), tree))
            capitalized = {name.title(): value for name, value in traces[0].items()}
            client.call(region, "k", kind, trace=capitalized)
            client.submit(region, "k", kind, trace=traces[1]).result()
            asyncio.run(call_in_loop(region, kind, traces[2]))
            claim = CLAIM if tree is ADD_TWICE else []
            expected += [(trace, tree + claim) for trace in traces]
        trace = new_trace()
        self.assertEqual(self.caller("trace", *trace.values()).wait(), 0)
        for trace, tree in [*expected, (trace, ACTOR + ADD + ADD_TWICE + CLAIM)]:
            for span in self.expect_tree(trace, tree):
                self.assertEqual(span["traceState"], STATE)
                self.assertEqual(span["service.name"], "client_node")
                self.assertNotIn("status", span)
        self.assertEqual(
            set(self.collector.requests), {("/v1/traces", "application/json")})

    def test_messages_and_effects_continue_a_trace_even_after_a_crash(self):
        self.found_with_tracing(3)

        def key_by_node():
            path = "/v1/regions/chain/ping?timeout_ms=30000&key="
            keys = {json.load(self.http(path + x, ""))["node"]: x for x in "abcdefghij"}
            return len(keys) == 3 and keys

        keys = self.eventually(key_by_node)
        trace = self.post(new_trace(), "chain", "tally.Chain", keys["n2"],
                          keys=[keys["n1"], keys["n3"]])
        spans = self.expect_tree(trace, [
            "call chain/tally.Chain",
            " handle chain/tally.Chain",
            "  handle chain/tally.Chain",
            "   handle chain/tally.Chain",
            "    handle chain/tally.Reported",
            "    perform chain/tally.Report"])
        spans.sort(key=lambda span: int(span["startTimeUnixNano"]))
        self.assertEqual([span["service.instance.id"] for span in spans],
                         ["n1", "n2", "n1", "n3", "n3", "n3"])
        self.assertEqual(self.headers_of_effect(keys["n3"]),
                         [f"00-{id_of(trace)}-{spans[4]['spanId']}-01", STATE])

        trace = self.post(new_trace(), "chain", "tally.Chain", keys=["broken"])
        failed = self.eventually(
            lambda: [x for x in self.collector.spans(id_of(trace)) if "status" in x])
        self.eventually(
            lambda: self.get("/v1/regions/chain/entity?key=broken")["parked"])
        self.kill(1, 2, 3)
        self.fix_the_code()
        for i in 1, 2, 3:
            self.start(i)
        self.await_health()
        parent, state = self.headers_of_effect("broken")
        self.assertEqual((parent.split("-")[1], state), (id_of(trace), STATE))
        self.eventually(lambda: " perform chain/tally.Report" in tree_of(
            self.collector.spans(id_of(trace)), failed[0]["parentSpanId"]))

    def test_timers_continue_a_trace_but_not_for_ever(self):
        self.found_with_tracing(1)
        trace = self.post(new_trace(), "chain", "tally.Chain", "short", timers=2)
        parent, state = self.headers_of_effect("short")
        self.assertEqual((parent.split("-")[1], state),
                         (id_of(trace), f"troupe=2,{STATE}"))
        trace = self.post(new_trace(), "chain", "tally.Chain", "long", timers=20)
        self.assertEqual(self.headers_of_effect("long"), [])
        self.expect_tree(trace, ["call chain/tally.Chain", *(
            n * " " + "handle chain/tally.Chain" for n in range(1, 10))])

    def test_unsampled_and_invalid_contexts_give_no_spans(self):
        self.found_with_tracing(1)
        trace = new_trace("00")
        self.assertEqual(self.pass_along(trace), list(trace.values()))
        self.assertEqual(self.pass_along({**trace, "tracestate": "a=\xe9"}),
                         [trace["traceparent"]])
        client, valid = self.client(), new_trace()["traceparent"]
        for parent in ["nonsense", valid.upper(), valid[:-1], valid + "-00",
                       "ff" + valid[2:], f"00-{32 * '0'}-{CALLER}-01", 2000 * valid]:
            trace = {"traceparent": parent, "tracestate": STATE}
            self.assertEqual(self.pass_along({**trace, "traceparent": parent[:99]}), [])
            for region, kind, _ in CALLS:
                client.call(region, "k", kind, trace=trace)
        self.assertRaises(
            TypeError, client.call, "counter", "k", tally.Get(), trace=valid)
        self.assertEqual(self.all_spans(), [])

    def test_a_context_does_not_leak_into_later_calls(self):
        self.found_with_tracing(1)
        client = self.client()
        traces = [new_trace() if n % 3 == 0 else None for n in range(90)]
        calls = [client.submit("counter", "k", tally.Add(by=1), trace=trace)
                 for trace in traces]
        self.assertEqual([call.result().total for call in calls], list(range(1, 91)))
        for trace in filter(None, traces):
            self.expect_tree(trace, ADD)
        self.assertEqual(len(self.all_spans()), 60)
        self.post(new_trace(), "chain", "tally.Chain", "broken", status=409)
        self.fix_the_code()
        self.post({}, "chain", "tally.Chain", "broken")
        self.assertEqual(self.headers_of_effect("broken"), [])

    def test_without_an_endpoint_the_context_passes_unchanged(self):
        self.found(1, "trace.one_in = 1", chain=True)
        trace = new_trace()
        self.assertEqual(self.pass_along(trace), list(trace.values()))
        self.assertEqual(self.pass_along({}), [])

    def test_calls_without_a_context_begin_traces(self):
        self.found_with_tracing(1, one_in=1, service_name="shop")
        self.post(new_trace("00"))
        for region, kind, _ in CALLS:
            self.post({}, region, kind)
        spans = self.all_spans()
        self.assertEqual(tree_of(spans, None), ACTOR + ADD + ADD_TWICE)
        self.assertEqual(len({span["traceId"] for span in spans}), 3)
        self.assertEqual({span["service.name"] for span in spans}, {"shop"})

    def test_one_in_ten_calls_is_sampled(self):
        self.found_with_tracing(1, one_in=10)
        client = self.client()
        for call in [client.submit("counter", "k", tally.Add()) for _ in range(2000)]:
            call.result()
        tree = tree_of(self.all_spans(), None)
        self.assertEqual(tree, len(tree) // 2 * ADD)
        self.assertAlmostEqual(len(tree) // 2, 200, delta=80)  # six standard deviations

    def test_spans_have_error_codes_but_no_user_data(self):
        self.found_with_tracing(1)
        rejected = self.post(new_trace(), key="private", status=422, by=-1)
        failed = self.post(new_trace(), "chain", "tally.Chain", "broken", status=409,
                           keys=["private"])
        for span in self.expect_tree(rejected, ADD):
            self.assertEqual(span["troupe.result"], "rejected")
            self.assertNotIn("status", span)
        for span in self.expect_tree(
                failed, ["call chain/tally.Chain", " handle chain/tally.Chain"]):
            self.assertEqual(span["status"], {"code": 2, "message": "handler_failed"})
        unknown = new_trace()
        self.fails("unknown_type", "", self.client().call, "counter", "k", tally.Hang(),
                   trace=unknown)
        self.expect_tree(unknown, ["call counter/"])
        self.assertNotRegex(json.dumps(self.collector.exports), "private|broken|grows")

    def test_the_batches_of_clients_are_measured(self):
        self.found_with_tracing(1)
        client = self.client()
        for call in [client.submit("vault", "k", tally.Get()) for _ in range(50)]:
            call.result()
        for name in "troupe_calls_total", "troupe_request_seconds_count":
            self.assertEqual(self.metric(name + '{region="vault"'), 50)
        errors = 'troupe_errors_total{region="vault"'
        self.assertEqual(sum(self.series(errors).values()), 0)
        self.ctl("suspend", "vault", 0)
        self.eventually(lambda: self.get("/v1/regions/vault/map")["stages"] == "x")
        trace = new_trace()
        client.submit("vault", "k", tally.Get(), trace=trace)
        self.eventually(lambda: sum(self.series(errors).values()))
        self.ctl("resume", "vault", 0)
        spans = self.eventually(lambda: self.collector.spans(id_of(trace)))
        self.assertEqual(spans[0]["troupe.result"], "quarantined")


class Export(TracingCase):
    def await_counts(self, exported, dropped):
        self.eventually(lambda: (exported, dropped) == (
            self.metric("troupe_spans_exported_total"),
            self.metric("troupe_spans_dropped_total")))

    def test_only_temporary_failures_are_retried(self):
        self.found_with_tracing(1)
        early = self.post(new_trace())
        self.collector.script = [503, None, 429]
        self.collector.listen()
        self.expect_tree(early, ADD)
        self.await_counts(2, 0)
        self.collector.script = [400]
        self.post(new_trace())
        self.await_counts(2, 2)
        self.eventually(lambda: "spans are being dropped" in self.log())
        self.expect_tree(self.post(new_trace()), ADD)
        self.await_counts(4, 2)

    def test_nothing_is_sent_before_retry_after(self):
        self.found_with_tracing(1)
        self.collector.listen()
        for seconds, header in [
                (3, lambda: formatdate(time.time() + 4, usegmt=True)),
                (33, lambda: "33")]:  # longer than a node otherwise retries
            self.collector.script, self.collector.retry_after = [429], header
            self.collector.arrivals.clear()
            first = self.post(new_trace())
            self.eventually(lambda: self.collector.arrivals)
            second = self.post(new_trace())
            self.eventually(lambda: len(self.collector.arrivals) > 1)
            refused, retried = self.collector.arrivals[:2]
            self.assertGreaterEqual(retried - refused, seconds)
            self.expect_tree(first, ADD)
            self.expect_tree(second, ADD)

    def test_an_absent_collector_costs_only_spans(self):
        self.found_with_tracing(1)
        self.post(new_trace())
        self.await_counts(0, 2)

    @quick
    def test_standard_variables_and_a_partial_success(self):
        self.collector.reply = {
            "partialSuccess": {"rejectedSpans": "1", "errorMessage": "too old"}}
        self.collector.listen()
        with mock.patch.dict(
            os.environ,
            OTEL_EXPORTER_OTLP_ENDPOINT=f"http://{self.collector.address}/base",
            OTEL_EXPORTER_OTLP_HEADERS="Authorization=Bearer%20hunter2",
            OTEL_EXPORTER_OTLP_TIMEOUT="2s",
            OTEL_RESOURCE_ATTRIBUTES="zone=a%2Cb",
            OTEL_SERVICE_NAME="shop",
            OTEL_TRACES_SAMPLER="parentbased_always_on",
        ):
            self.found(1)
        self.post({})
        self.await_counts(1, 1)
        self.assertEqual(self.collector.requests[0][0], "/base/v1/traces")
        self.assertEqual(self.collector.headers["Authorization"], "Bearer hunter2")
        self.assertEqual(
            [(x["service.name"], x["zone"]) for x in self.collector.spans()],
            2 * [("shop", "a,b")])
        self.eventually(lambda: "rejected them: too old" in self.log())
        self.assertIn("OTEL_EXPORTER_OTLP_TIMEOUT is ignored", self.log())
        self.assertNotIn("hunter2", self.log())

    def test_a_hanging_collector_blocks_neither_calls_nor_a_stop(self):
        self.collector.status = None
        self.collector.listen()
        self.found_with_tracing(1, one_in=1)
        client = self.client()
        calls = [client.submit("counter", "k", tally.Add(by=1)) for _ in range(6000)]
        self.assertEqual(calls[-1].result().total, 6000)
        before = self.eventually(lambda: len(self.collector.requests))
        self.nodes[1].terminate()
        self.assertEqual(self.nodes[1].wait(90), 0)
        # The full queue would take eight more requests.
        self.assertLess(len(self.collector.requests) - before, 5)

    def test_https_needs_a_trusted_certificate(self):
        for folder in "certs", "other":
            self.ctl("certs", "make", folder, "--node", f"otlp={self.host}", via=[1])
        self.collector.use_tls(
            self.folder / "certs/otlp.pem", self.folder / "certs/otlp.key")
        self.collector.listen()
        for folder, counts in ("other", (0, 2)), ("certs", (2, 0)):
            self.destroy()
            with mock.patch.dict(os.environ, SSL_CERT_FILE=f"{folder}/ca.pem"):
                self.found_with_tracing(
                    1, endpoint=f"https://{self.collector.address}/own/path")
            self.post(new_trace())
            self.await_counts(*counts)
            self.eventually(lambda: "certificate" in self.log().partition("dropped")[2])
        self.assertEqual(tree_of(self.collector.spans()), ADD)
        self.assertEqual({path for path, _ in self.collector.requests}, {"/own/path"})

    def test_an_invalid_endpoint_prevents_the_start(self):
        address = self.collector.address
        for endpoint, reason in [
            (address, "does not begin with http://"),
            (f"http://user:hunter2@{address}", "has a user name or password"),
            (f"http://{address}/a b", "has spaces"),
            (f"http://{address}x", "has no valid host and port"),
        ]:
            self.launch(1, f'trace.endpoint = "{endpoint}"')
            self.assertEqual(self.nodes[1].wait(90), 2)
            self.assertIn(f"trace.endpoint {reason}", self.log())
        self.assertNotIn("hunter2", self.log())


if __name__ == "__main__":
    unittest.main()
