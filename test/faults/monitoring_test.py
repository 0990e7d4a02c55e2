"""The alert rules and the dashboard of samples/monitoring, with a real Prometheus."""

import http.client
import json
import math
import re
import subprocess
import unittest
import urllib.parse
from pathlib import Path
from typing import Any

from harness import ClusterCase, quick
from jetstream import Server

SAMPLE = Path(__file__).resolve().parents[2] / "samples/monitoring"
RULES = (SAMPLE / "alerts.yml").read_text()

# For each alert, series that must fire it and no other. They have a sample every
# minute. Each series belongs to the instance "a", unless it names another.
LEASE = {"troupe_lease_seconds{}": "1+0x20"}
CAUSES = {
    "UrgentCondition": {**LEASE, 'troupe_condition{severity="urgent"}': "1+0x20"},
    "WarningCondition": {**LEASE, 'troupe_condition{severity="warning"}': "1+0x20"},
    "ClusterUnreachable": {"up{}": "0+0x20"},
    "NodeUnreachable": {"up{}": "0+0x20", 'up{instance="b"}': "1+0x20"},
    "NoQuorum": {
        "troupe_lease_seconds{}": "0+0x20",
        'troupe_nodes{status="down"}': "1+0x20",
    },
    "NodeCutOff": {**LEASE, 'troupe_lease_seconds{instance="b"}': "0+0x20"},
    "ClockWrong": {"troupe_clock_skew_seconds{}": "-7200+0x20"},
    "MembersMissing": {**LEASE, 'troupe_nodes{status="down"}': "1+0x20"},
    "PartitionsNotRunning": {**LEASE, 'troupe_partitions{stage="starting"}': "1+0x20"},
    "UnderReplicated": {**LEASE, 'troupe_durable_partitions{disks="2"}': "1+0x20"},
    "CommitsBlocked": {"troupe_durable_blocked{}": "1+0x20"},
    "StateLost": {'troupe_events_total{event="state_lost"}': "0+1x20"},
    "DiskCorruption": {"troupe_damaged_files_total{}": "0+1x20"},
    "StoreErrors": {"troupe_entity_store_errors_total{}": "0+1x20"},
    "NetworkCorruption": {"troupe_link_damaged_total{}": "0+1x20"},
    "BackupFollowerStopped": {
        "troupe_backup_age_seconds{}": "0+60x20",
        "troupe_backup_interval_seconds{}": "60+0x20",
    },
    "BackupOld": {"troupe_backup_age_seconds{}": "200000+60x20"},
    "NoBackup": {
        "troupe_backup_age_seconds{}": "-1+0x1450",
        'troupe_durable_partitions{disks="3"}': "1+0x1450",
    },
    "ProcessCrashed": {'troupe_events_total{event="partition_crashed"}': "0+1x20"},
    "HandlersFailing": {"troupe_handler_failures_total{}": "0+1x20"},
    "MessagesDropped": {"troupe_messages_dropped_total{}": "0+1x20"},
    "FeedStalled": {"troupe_feed_oldest_seconds{}": "0+60x20"},
    "CallsFailing": {
        'troupe_errors_total{reason="expired"}': "0+6x20",
        "troupe_calls_total{}": "0+100x20",
    },
    "RequestsSlow": {
        'troupe_request_seconds_bucket{le="1"}': "0+98x20",
        'troupe_request_seconds_bucket{le="2.5"}': "0+100x20",
        'troupe_request_seconds_bucket{le="+Inf"}': "0+100x20",
    },
    "OutboxBacklog": {"troupe_entity_outbox_messages{}": "10001+0x20"},
    "MessagesParked": {"troupe_entity_parked_messages{}": "1+0x20"},
    "TimersLate": {
        "troupe_entity_late_timers_total{}": "0+11x20",
        "troupe_entity_timers_total{}": "0+100x20",
    },
    "WorkPaused": {"troupe_entity_paused_partitions{}": "1+0x70"},
    "DiskNearlyFull": {"troupe_data_free_bytes{}": "1000+0x20"},
    "MemoryNearlyFull": {
        "process_resident_memory_bytes{}": "95+0x20",
        "troupe_memory_limit_bytes{}": "100+0x20",
    },
    "CertificateExpiring": {"troupe_certificate_expires_seconds{}": "9000-60x20"},
    "PortUnprotected": {"troupe_insecure{}": "1+0x20"},
}


def rule_test(alert: str, causes: dict[str, str]) -> dict[str, Any]:
    def with_target(series: str) -> str:
        instance = "" if "instance=" in series else 'instance="a",'
        return series.replace("{", '{job="troupe",' + instance)

    minutes = next(iter(causes.values())).partition("x")[2]
    return {
        "name": alert,
        "interval": "1m",
        "input_series": [
            {"series": with_target(series), "values": values}
            for series, values in causes.items()
        ],
        "promql_expr_test": [{
            "expr": 'count by (alertname) (ALERTS{alertstate="firing"})',
            "eval_time": f"{minutes}m",
            "exp_samples": [{"labels": f'{{alertname="Troupe{alert}"}}', "value": 1}],
        }],
    }


class Monitoring(ClusterCase):
    def start_prometheus(self) -> None:
        """With the sample's files, but with waits of seconds instead of minutes."""
        config = (SAMPLE / "prometheus.yml").read_text()
        (self.folder / "prometheus.yml").write_text(
            config.replace("127.0.0.1", self.host).replace("15s", "1s"))
        (self.folder / "alerts.yml").write_text(
            re.sub(r"for: \d+m", "for: 2s", RULES))
        self.spawn("prometheus", "prometheus", "--config.file=prometheus.yml",
                   "--storage.tsdb.path=tsdb", f"--web.listen-address={self.host}:9090")

    def query(self, expression: str) -> list[Any]:
        """Empty while Prometheus starts."""
        connection = http.client.HTTPConnection(self.host, 9090, timeout=40)
        try:
            connection.request(
                "GET", "/api/v1/query?" + urllib.parse.urlencode({"query": expression}))
            response = connection.getresponse()
            body = response.read()
        except ConnectionError:
            return []
        finally:
            connection.close()
        self.assertIn(response.status, (200, 503), (expression, body))
        if response.status == 503:
            return []
        return list(json.loads(body)["data"]["result"])

    def await_numbers(self, expression: str) -> None:
        def has_numbers() -> bool:
            self.order("k")  # rates and quantiles need traffic
            self.order("k", "throw", "entity")
            return any(math.isfinite(float(series["value"][1]))
                       for series in self.query(expression))
        with self.subTest(expression):
            self.eventually(has_numbers)

    def await_alerts(self, *expected: str) -> None:
        # These depend on the machine, or on the moment of a kill.
        ignored = "Troupe(DiskNearlyFull|MessagesDropped|StateLost|CommitsBlocked)"
        firing = f'ALERTS{{alertstate="firing", alertname!~"{ignored}"}}'
        self.eventually(lambda: set(expected) == {
            series["metric"]["alertname"].removeprefix("Troupe")
            for series in self.query(firing)})

    @quick
    def test_each_rule_fires_for_its_cause(self) -> None:
        self.assertCountEqual(re.findall(r"alert: Troupe(\w+)", RULES), CAUSES)
        overdue = "TimersLate", {"troupe_entity_oldest_timer_seconds{}": "0+60x20"}
        (self.folder / "test.json").write_text(json.dumps({
            "rule_files": [str(SAMPLE / "alerts.yml")],
            "tests": [rule_test(*entry) for entry in [*CAUSES.items(), overdue]]}))
        subprocess.run(["promtool", "test", "rules", self.folder / "test.json"],
                       check=True)

    def test_every_query_returns_data(self) -> None:
        nats = Server(self).add_stream("IN")
        self.start_prometheus()
        self.found(3, nats=nats.url)
        self.ctl("suspend", "memory", 0)  # an urgent condition, and a warning
        self.ctl("region", "memory", "--roles", "absent")
        for panel in json.loads((SAMPLE / "dashboard.json").read_text())["panels"]:
            for target in panel.get("targets", []):
                self.await_numbers(target["expr"].replace("$job", "troupe")
                                   .replace("$region", ".*")
                                   .replace("$__rate_interval", "1m"))
        for selector in set(re.findall(r"(?:troupe|process)_\w+(?:\{.*?\})?", RULES)):
            self.await_numbers(f"count({selector})")

    def test_killing_nodes_fires_alerts(self) -> None:
        self.start_prometheus()
        self.found(3)
        self.eventually(lambda: len(self.query("troupe_lease_seconds > 0")) == 3)
        self.await_alerts()
        self.kill(3)
        self.await_alerts("NodeUnreachable", "MembersMissing", "UnderReplicated",
                          "WarningCondition")
        self.kill(2)
        self.await_alerts("NodeUnreachable", "NoQuorum")
        self.kill(1)
        self.await_alerts("ClusterUnreachable")
        for i in 1, 2, 3:
            self.start(i)
        self.await_health()
        self.await_alerts()


if __name__ == "__main__":
    unittest.main()
