"""The table of conditions, as `health`, the metrics and the log show it."""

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
