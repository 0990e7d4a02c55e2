"""Slow partitions, memory limits, scaling down, and the reports about them."""

import shutil
import unittest

from harness import ClusterCase, quick


class Capacity(ClusterCase):
    def test_more_long_loads_than_workers_delay_only_themselves(self) -> None:
        self.found(1)
        keys = self.key_per_partition()
        for key in keys[:5]:
            self.order(key, "replay hang")
        self.kill(1)
        hanging = self.folder / "hanging"
        hanging.touch()
        self.start(1)
        self.eventually(lambda: len(hanging.read_text()) >= 5)
        self.assertEqual([self.orders(key) for key in keys[5:]], [0] * 7)
        self.fix_the_code()
        self.assertEqual([self.orders(key) for key in keys[:5]], [1] * 5)
        self.nodes[1].terminate()
        self.assertEqual(self.nodes[1].wait(60), 0)

    @quick
    def test_nodes_near_their_memory_limit_take_no_partitions(self) -> None:
        self.found(3)
        keys = self.key_per_partition()
        for key in keys:
            self.order(key, "large")
        limit = int(min(self.metric("process_resident_memory_bytes", i)
                        for i in self.nodes) / 0.9)
        self.configure(f"memory_limit = {limit}")
        for i in self.nodes:
            self.ctl("reload", f"n{i}", via=[i])
        self.eventually(lambda: "could not absorb the loss" in self.health()
                        and self.health().count("starts no more partitions") == 3)
        self.assertEqual(self.metric("troupe_memory_limit_bytes"), limit)
        self.kill(3)
        self.eventually(lambda: "urgent: 4 partitions of region actor" in self.health())
        self.configure()
        self.start(3)
        self.assertEqual([self.orders(key) for key in keys], [1] * 12)
        for node in self.get("/v1/nodes")["nodes"][:2]:
            self.assertLessEqual(node["partitions"]["actor"], 4)

    def test_a_stop_saves_the_state_that_no_node_has_memory_for(self) -> None:
        self.found(3, 'drain = "3s"')
        self.order("k", region="memory")
        owner = int(self.read("k", "memory")["node"][1])
        self.configure('drain = "3s"\nmemory_limit = 1000')
        for i in self.nodes:
            self.ctl("reload", f"n{i}", via=[i])
        self.eventually(lambda: "could not absorb" in self.health())
        self.nodes[owner].terminate()
        self.nodes[owner].wait(60)
        self.configure()
        self.start(owner)
        self.assertEqual(self.orders("k", "memory"), 1)

    @quick
    def test_three_nodes_shrink_to_one_and_grow_again(self) -> None:
        self.found(3)
        keys = self.key_per_partition()
        for count, i in enumerate((3, 2), 1):
            self.ctl("remove", f"n{i}", via=[i])
            self.assertEqual(self.nodes.pop(i).wait(60), 0)
            self.start(i)  # as a supervisor would
            self.assertEqual(self.nodes.pop(i).wait(60), 1)
            self.assertIn("was removed from its cluster", self.log(f"n{i}"))
            shutil.rmtree(self.folder / f"n{i}")
            for key in keys:
                self.assertEqual(self.order(key)[0], 200)
                self.assertEqual(self.orders(key), count)
        self.assertEqual(self.get("/v1/status")["voters"], ["n1"])
        self.refuses("is the last node", "remove", "n1")
        self.assertNotIn("breaks the quorum", self.log())
        self.start(2)
        self.start(3)
        self.await_health()
        self.assertEqual([self.orders(key) for key in keys], [2] * 12)

    def test_a_stop_that_breaks_the_quorum_says_so(self) -> None:
        self.found(3)
        self.nodes[3].terminate()
        self.nodes.pop(3).wait(60)
        self.eventually(lambda: "n3 is not up" in self.try_ctl("remove", "n2").stdout)
        self.nodes[2].terminate()
        self.nodes.pop(2).wait(90)
        self.assertRegex(self.log("n2"), "warn.*breaks the quorum.*n1, n2, n3")
        self.assertNotIn("breaks the quorum", self.log("n3"))

    def test_reports_follow_crashes(self) -> None:
        self.found(3)
        status = self.get("/v1/status")
        self.assertEqual(status["map_level"], status["map_level_newest"])
        self.metric('troupe_durable_blocked{region="actor",keeper="n2"}')
        owner = int(self.read("k", "memory")["node"][1])
        self.kill(owner)
        self.start(owner)
        self.eventually(lambda: "of region 'memory' restarted empty" in self.log())
        self.await_health()
        self.assertIn("state_lost", self.events())
        self.kill(3)
        self.eventually(lambda: self.metric(
            'troupe_durable_partitions{region="actor",disks="3"}') == 0)
        self.kill(2)
        self.eventually(lambda: self.metric(
            'troupe_partitions{region="actor",stage="running"}') == 0)
        self.assertEqual(self.request("/healthz")[0], 200)

    def test_healthz_notices_a_stuck_coordinator(self) -> None:
        self.found(1, 'stop_deadline = "1s"')
        self.try_ctl("--timeout", 2, "region", "memory", "--strategy", "hanging")
        self.eventually(lambda: self.request("/healthz")[0] == 503)
        self.fix_the_code()
        self.eventually(lambda: self.request("/healthz")[0] == 200)

    def test_a_refused_newcomer_leaves_no_trace(self) -> None:
        self.found(1)
        self.configure(partitions=5)
        self.start(2)
        self.assertNotEqual(self.nodes.pop(2).wait(60), 0)
        self.await_health()
        (self.folder / "node.toml").write_text("")
        self.start(2)
        self.eventually(lambda: self.request("/readyz", via=2)[0] == 200)
        self.assertIn("node.toml sets no options", self.log("n2"))


if __name__ == "__main__":
    unittest.main()
