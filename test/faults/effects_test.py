"""Effects that wait for a thread while they are skipped, moved or split."""

import unittest

from harness import ClusterCase, quick

THREADS = 16


class Effects(ClusterCase):
    def perform(self, key: str, fault: str) -> None:
        self.assertEqual(self.order(key, fault, "entity", "Outside")[0], 200)

    def lines(self, name: str) -> str:
        path = self.folder / name
        return path.read_text() if path.exists() else ""

    @quick
    def test_a_waiting_effect_runs_once_or_not_at_all(self) -> None:
        self.found(1, 'lease = "4s"')
        for n in range(THREADS):
            self.perform(f"busy{n}", "hang")
        self.eventually(lambda: len(self.lines("hanging")) == THREADS)
        keys = [f"k{n}" for n in range(40)]
        for key in ["skipped", *keys]:
            self.perform(key, "noted")
        [effect] = self.get("/v1/regions/entity/entity?key=skipped")["effects"]
        self.ctl("entity", "entity", "skipped", "--skip", effect["id"])

        count = len(self.get("/v1/regions/entity")["partitions"])
        self.ctl("region", "entity", "--partitions", 2 * count, "--wait")
        self.start(2)
        self.eventually(
            lambda: any(self.read(key, "entity")["node"] == "n2" for key in keys))
        self.ctl("rebalance", "--wait")

        self.fix_the_code()
        self.eventually(lambda: all(self.orders(key, "entity") == 1 for key in keys))
        self.assertCountEqual(self.lines("effects").split(), keys)

    def test_the_log_says_why_a_stopped_node_does_not_exit(self) -> None:
        self.found(1)
        self.perform("k", "hang")
        self.eventually(lambda: self.lines("hanging"))
        self.nodes[1].terminate()
        self.eventually(lambda: "waits for the function of an effect" in self.log())
        self.fix_the_code()
        self.assertEqual(self.nodes[1].wait(90), 0)

    def test_a_hung_effect_is_left_behind(self) -> None:
        self.found(1)
        self.perform("k", "hang")
        self.eventually(lambda: self.lines("hanging"))
        self.nodes[1].terminate()
        self.assertEqual(self.nodes[1].wait(90), 1)
        self.assertRegex(self.log(), r"leaves behind the effect \S+ of region entity")
        self.fix_the_code()
        self.start(1)
        self.eventually(lambda: self.orders("k", "entity") == 1)


if __name__ == "__main__":
    unittest.main()
