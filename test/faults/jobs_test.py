"""What an operator sees of a job that cannot finish, and can do about it."""

import json
import unittest

from harness import ClusterCase, quick


class Jobs(ClusterCase):
    def start_job(self, key: str, fault: str) -> None:
        self.assertEqual(self.order(key, fault, "entity", "Started")[0], 200)

    @quick
    def test_an_operator_reads_and_ends_jobs(self) -> None:
        self.allow(admin='roles = ["admin"]', reader='roles = ["read"]')
        (self.folder / "saves").touch()  # compaction needs snapshots of all regions
        self.found(1, 'http.access = "access.toml"')
        self.order("kept", "", "entity")
        for key in "kept", "skipped", "dropped":
            self.start_job(key, "throw SECRET")
        self.eventually(lambda: "last error" in self.ctl("entity", "entity", "kept"))
        self.assertRegex(
            self.ctl("entity", "entity", "kept"),
            r"job \S+: faults.Composed to entity 'kept' {\"fault\":\"throw SECRET\"}\n"
            r"  finished: faults.Get to entity 'kept': faults.Count {\"orders\":1}\n"
            r"  started by 'kept', idle for .*, waits for .*\n"
            r"  last error: throw SECRET\n")
        self.eventually(lambda: "last error" in self.ctl("pending", "entity"))
        # Only "kept" has a state.
        self.assertIn("unfinished jobs: 2 in entity", self.ctl("compact"))

        self.eventually(
            lambda: "a job faults.Composed of region entity" in self.health())
        self.assertIn("throw SECRET", self.health())
        self.assertNotIn("effect", self.health())
        seen = self.request("/v1/health", token="reader")[1]
        self.assertIn("job_stalled", seen)
        self.assertNotIn("SECRET", seen)

        [job] = self.get("/v1/regions/entity/entity?key=skipped")["effects"]
        self.ctl("entity", "entity", "skipped", "--skip", job["job"]["id"])
        dropped = self.ctl("--json", "pending", "entity", "--kind", "effects", "--key",
                           "dropped", "--type", "faults.Composed", "--drop", "--yes")
        self.assertEqual(json.loads(dropped)["groups"][0]["jobs"], 1)
        self.kill(1)
        self.fix_the_code()
        self.start(1)
        self.await_health()
        self.eventually(lambda: self.orders("kept", "entity") == 2)
        self.assertIn("erased data is gone", self.ctl("compact"))
        self.assertEqual(self.orders("skipped", "entity"), 0)
        self.assertEqual(self.orders("dropped", "entity"), 0)

    def test_a_job_that_crashes_its_node_is_blocked(self) -> None:
        self.is_supervised = True
        self.found(1)
        self.eventually(lambda: self.order("k", "segv", "entity", "Started")[0] == 200)
        self.eventually(
            lambda: "is blocked" in self.try_ctl("entity", "entity", "k").stdout)
        self.assertIn("SIGSEGV in the procedure of faults.Composed", self.log())
        self.start_job("other", "")
        self.eventually(lambda: self.orders("other", "entity") == 1)
        self.assertEqual(len(self.exit_codes), 2)


if __name__ == "__main__":
    unittest.main()
