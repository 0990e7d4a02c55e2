"""What the console shows while nodes fail and return."""

import json
import signal

from console_case import MARKUP, PATIENT, ConsoleCase, panel
from harness import COUNTER

NODES = panel("Nodes")


class Failures(ConsoleCase):
    program = [*COUNTER, "--durable", "--partitions", "6"]

    def test_a_dead_node_and_a_lost_quorum(self) -> None:
        self.found(3, PATIENT + f'roles = ["{MARKUP}"]')
        self.open("nodes")
        self.fill("Filter", "n2")
        self.until(lambda: self.texts("td .node") == ["n2", "n2"])
        self.click("n2")
        self.see(f"Roles {MARKUP}")
        self.check_layout("node")
        self.click("counter")
        self.see("^n1 6 0 0\nn2 6 0 0\nn3 6 0 0$", f"{panel('Replicas')} tr")
        self.click("Overview")
        self.see("3 of 3 nodes up · 6 of 6 partitions running.* 0 under-replicated"
                 ".*No problems found")
        swatch = f'{NODES} a[href$="n3"] .swatch'
        colour = self.style(swatch, "background-color")

        self.kill(3)
        self.see("n3.*Remedy: .*troupectl remove n3", panel("Problems"))
        self.see("^n3 down .* – – – – ", f"{NODES} tr:first-child")
        self.assertNotEqual(self.style(swatch, "background-color"), colour)
        self.assertIn("problem", self.driver.title)
        self.see("6 under-replicated")
        self.see("Node down n3 .*no heartbeat", panel("Recent events"))
        self.check_layout("dead-node")
        self.click("n3", NODES)
        self.see("n3 is down", panel("Problems"))
        self.click("Rebalancing")
        self.see("assignments? owner lost n3 → n[12]", ".summary")
        self.check_layout("failover")
        self.check_event_filters()

        self.click("Overview")
        self.kill(2)
        self.see("n1 has no contact with a majority", ".banner")
        self.see("^Urgent .*Remedy", panel("Problems"))
        self.assertEqual(self.style(panel("Problems"), "filter"), "none")
        self.check_stale()
        self.check_layout("no-quorum")
        self.click("Rebalancing")
        self.assertEqual(self.style(".aside-right", "filter"), "grayscale(1)")
        self.start(2)
        self.await_gone(".banner, .stale")

    def check_event_filters(self) -> None:
        self.click("Events")
        self.see(r"Placement 6 partitions of counter .* \d+ events", ".summary")
        self.click(".*Placement.*")
        self.check_layout("events")
        self.click("Failures and warnings")
        self.assertEqual(set(self.texts(".summary .kind")), {"Node down"})
        self.click("Node up", "select")
        self.click("n2", "select")
        self.driver.refresh()
        self.see(r"\A[^\n]* Node up n2[^\n]*\Z", ".summary")
        self.fill("Search", "no such text")
        self.see("No event matches")
        self.click("Events")
        self.click("Local to n1")
        self.see("Leader changed", ".summary")

    def check_stale(self) -> None:
        self.see("^n1 was up", f"{NODES} tr")
        self.assertEqual(self.style(NODES, "filter"), "grayscale(1)")
        self.assertFalse(self.element('[aria-label="Drain n1"]').is_enabled())
        self.assertNotIn("Healthy", self.texts(".badge"))

    def test_its_own_node_hangs_and_restarts(self) -> None:
        self.found(1, PATIENT)
        self.open()
        self.see("Healthy.*n1 up.*Node up n1")
        self.nodes[1].send_signal(signal.SIGSTOP)
        self.see(r"does not answer. This view is from .*\d\d:\d\d", ".banner")
        self.check_stale()
        self.check_layout("stale")

        self.kill(1)
        self.start(1)
        self.await_gone(".banner, .stale")
        self.click("Events")
        self.see("Node up n1 incarnation 2 · start")

        def has_each_event_once() -> bool:
            last = json.loads(self.events().splitlines()[-1])["seq"]
            return f"History {last} of {last} events" in self.texts("main header")
        self.until(has_each_event_once)
