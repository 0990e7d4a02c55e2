"""The table of conditions, as `health`, the metrics and the log show it."""

import resource
import shutil
import socket
import unittest

from harness import ClusterCase, quick


class Health(ClusterCase):
    def conditions(self) -> set[tuple[str, str]]:
        problems = self.get("/v1/health")["problems"]
        return {(x["id"], x.get("subject", "")) for x in problems}

    @quick
    def test_every_view_shows_a_condition_and_its_end(self) -> None:
        self.found(1)
        self.ctl("suspend", "actor", 3)
        name, subject = "partition_suspended", "region=actor partition=3"
        self.eventually(lambda: f"[{name}]; when it may run again" in self.log())
        self.assertEqual(self.conditions(), {(name, subject)})
        self.assertIn(f"[{name}]", self.health())
        labels = f'{{condition="{name}",severity="urgent",subject="{subject}"}}'
        self.assertEqual(self.metric("troupe_condition" + labels), 1)
        self.ctl("resume", "actor", 3)
        self.await_health()
        self.assertEqual(self.series("troupe_condition"), {})
        self.eventually(lambda: f" s: [{name}] {subject}" in self.log())

    def test_the_conditions_of_other_nodes_keep_their_identifiers(self) -> None:
        self.found(3)
        self.kill(3)
        self.start(3, "--set", "memory_limit=1000000")
        self.eventually(lambda: "n3 uses over" in self.health())
        self.assertIn(("memory_high", "node=n3"), self.conditions())

    def test_a_shortage_of_connections_is_reported(self) -> None:
        _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
        self.found(1)
        for _ in range(1030):
            self.enterContext(socket.create_connection((self.host, 8101)))
        self.eventually(lambda: "[connections_refused]" in self.health())
        self.assertIn("[connections_refused]", self.log())

    def test_errors_name_the_condition_and_the_next_step(self) -> None:
        self.found(1)
        partition = self.read("k", "entity")["partition"]
        self.ctl("suspend", "entity", partition)
        self.assertRegex(self.order("k", region="entity", timeout_ms=500)[1],
                         f"suspended.*troupectl resume entity {partition}")
        self.refuses("suspended", "export", "entity")
        self.refuses("there is no directory", "backup", "verify", "mistyped")
        self.destroy()
        self.launch(1, "await_restore = true")
        self.eventually(lambda: "awaits the restore" in self.health())
        for region in "entity", "actor":
            self.eventually(lambda: "awaits the restore" in self.order(
                "k", region=region, timeout_ms=500)[1])

    def test_a_recovered_cluster_is_unhealthy_on_one_disk(self) -> None:
        self.found(3)
        self.order("k", region="entity")
        self.kill(1, 2, 3)
        for name in "n2", "n3":
            shutil.rmtree(self.folder / name)
        self.ctl("raft", "recover", "n1", via=[1])
        self.start(1)
        self.eventually(
            lambda: ("recovered_on_one_disk", "region=entity") in self.conditions())
        self.refuses("on one disk", "health", "--wait", "--timeout", 1)
        self.founders = 1
        for i in 2, 3:
            self.start(i)
        self.await_health()

    def test_growth_is_no_problem(self) -> None:
        self.found(3, 'lease = "4s"')
        self.ctl("region", "entity", "--partitions", 24)
        self.eventually(lambda: "growing" in self.get("/v1/regions/entity"))
        reports = []

        def has_grown() -> bool:
            reports.append(self.get("/v1/health"))
            return "growing" not in self.get("/v1/regions/entity")
        self.eventually(has_grown)
        self.assertEqual([x for x in reports if not x["healthy"]], [])


if __name__ == "__main__":
    unittest.main()
