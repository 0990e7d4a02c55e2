"""User code that ends the process."""

import signal
import unittest

from harness import ClusterCase, quick
from jetstream import Server


class Crashes(ClusterCase):
    def setUp(self) -> None:
        super().setUp()
        self.is_supervised = True

    def await_crashes(self, count: int, report: str) -> None:
        self.eventually(lambda: len(self.exit_codes) >= count
                        and report in self.health())

    def test_a_stream_message_is_set_aside_after_two_crashes(self) -> None:
        nats = Server(self).add_stream("IN").add_stream("FAILED")
        self.found(3, nats=nats.url, failed="failed.in")
        partition = self.read("bad")["partition"]
        nats.order("bad", "segv")
        nats.order("bad")
        self.await_crashes(2, f"troupectl resume actor {partition}")
        self.eventually(lambda: self.orders("bad") == 1)
        self.assertEqual(nats.stored("FAILED"), 1)
        self.assertEqual(self.exit_codes, [-signal.SIGSEGV] * 2)
        self.assertIn(f"region 'actor', partition {partition}, key 'bad': SIGSEGV in "
                      "the handler of faults.Order, message 1 of stream 'IN'",
                      self.log())

    def test_a_crash_counts_although_nobody_restarts_the_node(self) -> None:
        self.is_supervised = False
        self.found(3, "quarantine_after = 1")
        bad, *others = self.key_per_partition()
        self.assertEqual(self.order(bad, "replay abort")[0], 200)
        self.ctl("suspend", "actor", 0)
        self.ctl("resume", "actor", 0)
        self.eventually(lambda: "SIGABRT in the replay" in self.health())
        self.kill(*self.eventually(
            lambda: [i for i, node in self.nodes.items() if node.poll()]))
        for key in others:
            self.assertEqual(self.orders(key), 0)
        self.assertIn("is suspended", self.order(bad)[1])
        self.fix_the_code()
        self.ctl("resume", "actor", 0)
        self.assertEqual(self.orders(bad), 1)
        self.assertEqual([node.poll() for node in self.nodes.values()], [None] * 2)

    @quick
    def test_the_third_crash_suspends_the_partition(self) -> None:
        self.found(1, partitions=1)
        self.order("kept")
        for count, fault in enumerate(("overflow", "exit", "abort"), 1):
            self.assertEqual(self.orders("kept"), 1)
            self.order(f"line%0A{fault}", fault)
            self.eventually(lambda: len(self.exit_codes) == count)
            self.assertIn(f"key 'line?{fault}'", self.log())
        self.assertEqual(self.orders("other", "entity"), 0)
        self.assertIn("is suspended: its code has crashed 3", self.health())
        self.refuses("resume it first", "move", "actor", 0, "--to", "n1")
        self.ctl("move", "actor", 0, "--to", "n1", "--empty")
        self.assertEqual(self.orders("kept"), 0)
        self.await_health()

    def check_entity(self, kind: str, place: str) -> None:
        self.found(1)
        partition = self.read("secret", "entity")["partition"]
        self.order("secret", "segv", "entity", kind)
        self.await_crashes(2, "blocks a message")
        self.assertIn(f"key 'secret': SIGSEGV in {place}", self.log())
        self.assertEqual(self.orders("secret", "entity"), 0)
        self.assertNotIn("secret", self.health() + self.events())
        self.fix_the_code()
        self.ctl("resume", "entity", partition)
        self.eventually(lambda: self.orders("secret", "entity") == 1)
        self.assertEqual(len(self.exit_codes), 2)

    def test_an_entity_timer_waits_for_the_fix(self) -> None:
        self.check_entity("Later", "the handler of faults.Order")

    def test_an_effect_waits_for_the_fix(self) -> None:
        self.check_entity("Outside", "the effect of faults.Outside")

    def test_a_procedure_that_its_caller_retries_is_refused(self) -> None:
        self.found(1)
        self.eventually(
            lambda: "is blocked" in self.order("k", "segv", "entity", "Composed")[1])
        self.assertEqual(len(self.exit_codes), 2)
        self.assertIn("SIGSEGV in the procedure of faults.Composed", self.log())

    def test_signals_from_outside_blame_nobody(self) -> None:
        self.found(1)
        for number in signal.SIGKILL, signal.SIGABRT:
            self.order("k", "hang", timeout_ms=2000)
            self.eventually((self.folder / "hanging").exists)
            (self.folder / "hanging").unlink()
            self.nodes[1].send_signal(number)
            self.eventually(lambda: -number in self.exit_codes)
            self.assertEqual(self.orders("k"), 0)
        self.assertNotIn("fatal", self.log())
        self.assertNotIn("partition_crashed", self.events())

    def test_the_next_start_delivers_a_report_from_the_disk(self) -> None:
        self.found(1)
        self.kill(1)
        report = self.folder / "n1/crash"
        report.write_text("1 2 0\nactor\nSIGBUS in on_save\n")
        self.start(1)
        self.eventually(lambda: not report.exists())
        self.eventually(lambda: "SIGBUS in on_save" in self.events())


if __name__ == "__main__":
    unittest.main()
