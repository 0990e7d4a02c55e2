"""The metrics of regions, the activity and drain plan for the console, JSON logs."""

import json
import signal
import time
import unittest
import urllib.parse
from datetime import datetime
from typing import Any

from harness import ClusterCase, quick

SLOW_SECONDS = 0.02  # of the fault "slow"


class TelemetryCase(ClusterCase):
    def total(self, name: str, region: str = "entity", via: int = 0,
              **labels: str) -> float:
        """The sum of the matching series, on one node or on all."""
        wanted = [f'{k}="{v}"' for k, v in {"region": region, **labels}.items()]
        values = [
            value for i in ([via] if via else self.nodes)
            for series, value in self.series(f"troupe_{name}", i).items()
            if all(x in series for x in wanted)]
        self.assertTrue(values, f"{name} has no series with {wanted}")
        return sum(values)

    def await_metric(self, value: float, *series: Any, **labels: Any) -> None:
        try:
            self.eventually(lambda: self.total(*series, **labels) == value)
        except AssertionError:
            self.assertEqual(self.total(*series, **labels), value, (series, labels))

    def tell(self, key: str, fault: str = "") -> None:
        self.assertEqual(self.request(f"/v1/regions/memory/send?key={key}", {
            "type": "faults.Order", "message": {"fault": fault},
            "mode": "tell"})[0], 202)

    def owners(self, region: str) -> list[str]:
        return [x["owner"] for x in self.get(f"/v1/regions/{region}")["partitions"]]

    def await_spread(self, region: str) -> None:
        self.eventually(lambda: set(self.owners(region))
                        == {f"n{i}" for i in self.nodes})
        self.await_health()

    def key_by_node(self, region: str) -> dict[int, str]:
        self.await_spread(region)
        return {int(self.read(key, region)["node"][1:]): key for key in "abcdefghij"}

    def move(self, region: str, partition: int, to: int) -> None:
        body = {"region": region, "partition": partition, "to": f"n{to}"}
        self.eventually(lambda: self.request("/v1/moves", body)[0] in (200, 202))


class Metrics(TelemetryCase):
    @quick
    def test_calls_latencies_and_errors(self) -> None:
        self.found(2)
        for region in "entity", "actor", "memory":
            self.await_spread(region)
            # These calls are over a millisecond apart, so each one is timed.
            for key in "abcdefghij":
                self.assertEqual(self.order(key, "slow", region)[0], 200)
            self.await_metric(10, "calls_total", region)
            self.await_metric(10, "handler_seconds_count", region)
            # Rarely, two samples share a stopwatch, and one takes both weights.
            requests = self.total("request_seconds_count", region)
            self.assertAlmostEqual(requests, 10, delta=2)
            self.await_metric(20 - requests, "queue_seconds_count", region)
            for name in "request_seconds", "handler_seconds":
                self.assertEqual(self.total(f"{name}_bucket", region, le="0.01"), 0)
                self.assertGreater(self.total(f"{name}_sum", region), 8 * SLOW_SECONDS)
            if region != "memory":
                self.await_metric(10, "commit_seconds_count", region)
                self.assertGreater(self.total("commit_seconds_sum", region), 0)
            self.assertEqual(self.total("request_seconds_count", region, via=2), 0)
            self.assertEqual(self.total("errors_total", region), 0)

            for key in "abc":
                self.assertEqual(self.order(key, "throw", region)[0], 409)
            self.await_metric(3, "errors_total", region, reason="handler_failed")
            self.await_metric(13, "calls_total", region)
            self.assertEqual(self.total("errors_total", region), 3)
        self.assertEqual(self.order(2000 * "k", region="entity")[0], 413)
        self.await_metric(1, "errors_total", reason="key_too_long")

    def test_timeouts_are_errors(self) -> None:
        self.found(1)
        for region in "entity", "actor":
            self.assertEqual(self.order("k", "hang", region, timeout_ms=500)[0], 504)
        self.fix_the_code()
        for region in "entity", "actor":
            self.read("k", region)
            self.await_metric(1, "errors_total", region)
        self.assertGreater(self.total("request_seconds_sum"), 0.4)

    def test_waiting_messages_are_counted_until_they_run(self) -> None:
        self.found(2, 'held_message = "5m"')
        key = self.key_by_node("memory")[1]
        partition = self.read(key, "memory")["partition"]
        self.tell(key, "hang")
        self.eventually((self.folder / "hanging").exists)
        for _ in range(4):
            self.tell(key)
        self.await_metric(5, "region_mailbox_messages", "memory", via=1)
        self.move("memory", partition, to=2)
        self.eventually(lambda: self.get(
            f"/v1/regions/memory/partitions/{partition}")["stage"] == "pausing")
        for _ in range(3):
            self.tell(key)
        self.await_metric(3, "region_held_messages", "memory", via=1)
        self.fix_the_code()
        self.assertEqual(self.orders(key, "memory"), 8)
        for name in "region_mailbox_messages", "region_held_messages", "errors_total":
            self.await_metric(0, name, "memory")

    def test_queue_time_includes_the_wait_for_earlier_handlers(self) -> None:
        self.found(1)
        self.tell("k", "hang")
        for count in range(2, 6):
            self.order("k", "slow")  # keeps the samples apart
            self.tell("k", "slow")
            self.await_metric(count, "region_mailbox_messages", "memory")
        self.fix_the_code()
        self.await_metric(5, "calls_total", "memory")
        self.assertGreater(self.total("queue_seconds_sum", "memory"), SLOW_SECONDS)

    def test_outbox_and_parked_messages_follow_their_partition(self) -> None:
        self.found(2)
        key = self.key_by_node("entity")[1]
        for kind in "Outside", "Outside", "Later":
            self.assertEqual(self.order(key, "throw", "entity", kind)[0], 200)

        def await_backlog_on(owner: int | None) -> None:
            for i in self.nodes:
                self.await_metric(2 * (i == owner), "entity_outbox_messages", via=i)
                self.await_metric(1 * (i == owner), "entity_parked_messages", via=i)

        await_backlog_on(1)
        self.move("entity", self.read(key, "entity")["partition"], to=2)
        await_backlog_on(2)
        self.fix_the_code()
        await_backlog_on(None)
        self.assertEqual(self.orders(key, "entity"), 3)

    def test_late_timers_and_cache_misses(self) -> None:
        (self.folder / "saves").touch()  # compaction needs snapshots of all regions
        self.found(1)
        began = time.time()
        self.order("k", region="entity", kind="Later")
        self.await_metric(1, "entity_timers_total")
        late = self.total("entity_late_timers_total")
        self.assertLessEqual(late, time.time() - began > 1.5)  # on a busy machine
        (self.folder / "in").write_text(json.dumps({
            "key": "k", "timer": "overdue", "due_ms": int(began - 2) * 1000,
            "type": "faults.Order", "value": {}}))
        self.ctl("import", "entity", "in")
        self.await_metric(2, "entity_timers_total")
        self.await_metric(late + 1, "entity_late_timers_total")

        self.eventually(lambda: self.try_ctl("compact").returncode == 0)
        self.kill(1)
        self.start(1)
        self.await_health()
        for hits in range(3):
            self.assertEqual(self.orders("k", "entity"), 2)
            self.await_metric(1, "entity_cache_misses_total")
            self.await_metric(hits, "entity_cache_hits_total")


class Views(TelemetryCase):
    def test_activity_is_summed_over_the_nodes(self) -> None:
        self.found(2)
        keys = self.key_by_node("memory").values()
        for key in self.key_by_node("entity").values():
            self.order(key, "throw", "entity", "Later")
        now = int(time.time() * 1000)
        since = self.eventually(
            lambda: self.get(f"/v1/activity?since={now}")["points"])[-1]["time_ms"]
        for key in keys:
            for fault in 15 * ["slow"] + 5 * ["throw"]:
                self.order(key, fault, "memory")
        now = int(time.time() * 1000)

        def complete_activity() -> Any:
            found = self.get(f"/v1/activity?since={since}&region=memory")
            return (len(found["nodes"]) == 2
                    and any(x["time_ms"] > now for x in found["points"]) and found)

        activity = self.eventually(complete_activity)
        points, step = activity["points"], activity["step_ms"]
        self.assertEqual([x["time_ms"] for x in points],
                         [since + step * (n + 1) for n in range(len(points))])
        for name, count in ("calls", 40), ("errors", 10):
            total = sum(x[f"{name}_per_second"] for x in points) * step / 1000
            self.assertAlmostEqual(total, count, delta=count / 4)  # steps can be late
        self.assertGreater(max(x["p99_ms"] or 0 for x in points), 10)
        self.assertIn(("entity", 2), [
            (x["region"], x["parked_messages"]) for x in activity["regions"]])
        for node in activity["nodes"]:
            self.assertGreater(node["memory_bytes"], 1 << 20)
            self.assertTrue(0 < node["disk_free_bytes"] <= node["disk_bytes"])
        idle = self.get("/v1/activity?region=actor")["points"]
        self.assertGreater(len(idle), len(points))
        self.assertEqual({(x["calls_per_second"], x["p50_ms"]) for x in idle},
                         {(0, None)})
        self.assertEqual(self.request("/v1/activity?region=none")[0], 404)
        self.assertEqual(self.request("/v1/activity?since=x")[0], 400)

    def test_activity_by_message_type(self) -> None:
        self.found(1)

        def has_all_figures() -> bool:
            self.order("k", "slow", "entity")
            self.order("k", "throw", "entity", "Composed")
            types = {x["type"]: x for x in self.get(
                "/v1/activity?region=entity").get("types", [])}
            order, composed = types.get("faults.Order"), types.get("faults.Composed")
            return bool(order and composed and order["calls_per_second"] > 0
                        and abs(order["calls_per_second"]
                                - composed["calls_per_second"]) < 0.5
                        and order["p50_ms"] >= 10 and order["handler_p99_ms"] >= 10
                        and order["errors_per_second"] == 0
                        and composed["errors_per_second"] > 0)

        self.eventually(has_all_figures)

    def test_entities_are_counted_through_splits_and_failovers(self) -> None:
        def await_count(count: int) -> None:
            self.await_metric(count, "entities")
            self.eventually(lambda: ("entity", count) in [
                (x["region"], x.get("entities"))
                for x in self.get("/v1/activity")["regions"]])

        self.found(3)
        for n in range(80):
            self.order(f"k{n % 50}", region="entity")
        self.ctl("entity", "entity", "k0", "--erase")
        await_count(49)
        self.ctl("region", "entity", "--partitions", 8, "--wait")
        await_count(49)
        self.kill(3)
        self.eventually(lambda: ("entity", 8) in [
            (x["region"], x.get("under_replicated"))
            for x in self.get("/v1/regions")["regions"]])
        await_count(49)

    def test_the_plan_of_a_drain_names_the_partitions_that_move(self) -> None:
        def all_owners() -> dict[tuple[str, int], str]:
            return {(region, p): owner for region in ("actor", "entity", "memory")
                    for p, owner in enumerate(self.owners(region))}

        def plan(query: str) -> dict[tuple[str, int], str]:
            moves = self.get(f"/v1/plan?{query}", "post")["moves"]
            return {(x["region"], x["partition"]): x["from"] for x in moves}

        self.found(3)
        self.eventually(lambda: sorted(map(str, all_owners().values()))
                        == sorted(6 * ["n1", "n2", "n3"]))
        before, planned = all_owners(), plan("drain=n3")
        self.assertEqual(list(planned.values()), 6 * ["n3"])
        self.assertEqual(len(plan("drain=n3&region=actor")), 4)
        self.assertEqual(self.request("/v1/plan?drain=n9", "post")[0], 404)
        self.assertEqual((plan(""), all_owners()), ({}, before))
        self.ctl("drain", "n3")
        self.eventually(lambda: set(all_owners().values()) == {"n1", "n2"})
        self.assertEqual(dict(before.items() - all_owners().items()), planned)


class JsonLog(ClusterCase):
    @quick
    def test_every_line_is_json(self) -> None:
        key = urllib.parse.quote(b'odd"\\\n\x1b\xc3\xa9\xff')
        self.found(1, 'log_format = "json"\nlog = "debug"')
        for region in "entity", "actor":
            self.order(key, f'throw "{region}"\né', region)
        self.eventually(lambda: self.log().count("throw") >= 2)
        self.order(key + 300 * "%22", "segv")
        self.assertEqual(self.nodes[1].wait(90), -signal.SIGSEGV)
        self.start(1)
        self.eventually(lambda: self.log().count("is up: links") == 2)
        self.nodes[1].terminate()
        self.assertEqual(self.nodes[1].wait(90), 0)

        lines = [json.loads(x)
                 for x in (self.folder / "n1.log").read_bytes().splitlines()]
        [crash] = [x for x in lines if x["level"] == "critical"]
        self.assertRegex(crash["message"], r"key 'odd\"\\.*SIGSEGV")
        lines.remove(crash)
        for line in lines:
            self.assertEqual([name for name in line if name != "event"],
                             ["time", "level", "node", "message"], line)
            self.assertEqual(line["node"], "n1")
            self.assertNotRegex(line["message"], "^n1: ")
            self.assertAlmostEqual(datetime.fromisoformat(line["time"]).timestamp(),
                                   time.time(), delta=900)
        events = [x["event"] for x in lines if "event" in x]
        self.assertIn(("region_announced", "entity"),
                      [(x["event"], x.get("region")) for x in events])
        for region in "entity", "actor":
            self.assertTrue(any(f'throw "{region}"' in x["message"] for x in lines))


if __name__ == "__main__":
    unittest.main()
