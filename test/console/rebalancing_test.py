"""The map, the timeline, and the commands that move partitions."""

import re
import time
from typing import Any

from selenium.webdriver.common.keys import Keys

from console_case import PATIENT, ConsoleCase, panel
from harness import COUNTER

LEGEND = ".map .legend"
STEPS = r"[\d:.]+ \+[\d.]+ m?s \+[\d.]+ m?s"


class Rebalancing(ConsoleCase):
    def owners(self) -> list[str]:
        return [row["owner"] for row in self.get("/v1/regions/counter")["partitions"]]

    def painted_shares(self) -> Any:
        """For each entry of the legend, its colour's percentage of the cells."""
        return self.browser.run("""
            const canvas = document.querySelector('canvas');
            const {data} = canvas.getContext('2d')
              .getImageData(0, 0, canvas.width, canvas.height);
            const swatches = document.querySelectorAll('.map .swatch:not(.mark)');
            const colours = [...swatches].map(x => x.style.backgroundColor);
            const counts = colours.map(() => 0);
            for (let i = 0; i < data.length; i += 4)
              counts[colours.indexOf(`rgb(${data[i]}, ${data[i+1]}, ${data[i+2]})`)]++;
            const total = counts.reduce((a, b) => a + b);
            return counts.map(count => Math.round(100 * count / total));""")

    def tab_to(self, name: str) -> None:
        for _ in range(40):
            self.press(Keys.TAB)
            if self.driver.switch_to.active_element.accessible_name.startswith(name):
                return
        self.fail(f"the Tab key does not reach {name}")

    def test_a_drain_follows_its_plan(self) -> None:
        self.program = [*COUNTER, "--partitions", "12"]
        self.found(3, PATIENT)
        self.eventually(lambda: self.owners().count("n2") == 4)
        self.open()
        self.click("Drain n2")
        self.see(r"Plan: 4 moves.*n1 4 \+2 6 n2 4 -4 0 n3 4 \+2 6", "dialog")
        self.check_layout("drain")
        self.confirm("Cancel")
        self.assertEqual(self.browser.requests("/drain"), [])

        self.click("Drain n2")
        plan = re.findall(r"counter/(\d+) n2 (n\d)", self.see("Plan.*", "dialog")[0])
        self.assertEqual(len(plan), 4)
        self.confirm("Drain")
        self.see("n2 drained")
        self.click("Rebalancing")
        self.see("^n1 6 n3 6", LEGEND)
        self.see("4 moves drain n2 → n1, n3", ".summary")
        for partition, to in plan:
            self.assertEqual(self.owners()[int(partition)], to)
            self.see(f"^{partition} n2 {to} {STEPS} drain$", "tr")
        self.click("Nodes")
        self.click("Undrain n2")
        self.confirm("Undrain")
        self.see(r"n2 up \w+ 4 ")

    def test_a_move_by_keyboard_and_a_rebalance(self) -> None:
        self.program = [*COUNTER, "--partitions", "4"]
        self.found(2, PATIENT)
        self.open()
        self.see(r"n2 up \w+ 2 ")
        self.tab_to("Rebalancing")
        self.press(Keys.ENTER)
        self.see("^n1 2 n2 2", LEGEND)
        partition = self.owners().index("n1")
        self.tab_to("Map of 4 partitions")
        self.press(Keys.END, *[Keys.LEFT] * (3 - partition))
        self.see(f"Partition {partition} · running · n1.*Owner n1")
        self.tab_to(f"Move counter/{partition}")
        self.press(Keys.ENTER, Keys.ESCAPE)
        self.await_gone("dialog[open]")
        self.press(Keys.ENTER)  # The focus has returned to the button.
        self.see(f"Plan: 1 move.*counter/{partition} n1 n2", "dialog")
        self.press(Keys.TAB, Keys.ENTER)
        self.see("^n1 1 n2 3", LEGEND)
        self.assertAlmostEqual(self.painted_shares()[0], 25, delta=8)

        self.click("Rebalance counter")
        self.see(r"Plan: 1 move.*n1 1 \+1 2", "dialog")
        self.confirm("Rebalance")
        self.see("^n1 2 n2 2", LEGEND)

        self.ctl("suspend", "counter", partition)
        self.click("Stage")
        self.see("^running 3 suspended 1", LEGEND)
        self.assertAlmostEqual(self.painted_shares()[0], 75, delta=8)
        self.check_layout("suspended")
        self.click(f"Resume counter/{partition}")
        self.confirm("Resume")
        self.see("^running 4", LEGEND)

    def test_a_quarantined_partition_and_splits(self) -> None:
        self.found(1, PATIENT, partitions=1)
        self.assertEqual(self.order("k", "replay throw")[0], 200)
        self.kill(1)
        self.start(1)
        self.get("/v1/regions/actor")
        self.open("rebalancing?region=actor&partition=0")
        self.see("quarantined.*Failure .*throw", panel("Partition"))
        self.see("not completed", ".summary")
        self.check_layout("quarantined")
        self.fix_the_code()
        self.click("Retry actor/0")
        self.confirm("Retry")
        self.see("Stage running", panel("Partition"))
        self.assertEqual(self.orders("k"), 1)

        self.click("entity", "select")
        self.ctl("region", "entity", "--partitions", 5, "--wait")
        self.see("^n1 5", LEGEND)
        self.see(rf"^\d n1 partition 4 {STEPS} \w+", "tr")
        self.check_layout("splits")

    def test_ten_thousand_partitions(self) -> None:
        self.program = [*COUNTER, "--partitions", "10000"]
        self.found(3, PATIENT)
        self.ctl("rebalance", "--wait")
        self.open("rebalancing")
        self.see(r"^n1 3,33\d n2 3,33\d n3 3,33\d$", LEGEND)
        self.assertEqual(self.painted_shares(), [33, 33, 33])
        self.see("moves may be missing", panel("Timeline"))
        self.element("canvas").click()  # in the middle, with cells ordered by owner
        self.assertEqual(self.owners()[int(self.see(r"Partition (\d+) ·")[1])], "n2")
        self.see("Owner n2", panel("Partition"))
        for width in 400, 1280:
            self.browser.resize(width)
            box = self.element("canvas").rect
            self.assertLess(box["y"] + box["height"], 720)
        self.check_layout("10000")
        self.click("Number")
        self.element("canvas").send_keys(Keys.END, Keys.LEFT)
        self.see(f"Partition 9998 · running · {self.owners()[9998]}")
        for view in "Rebalancing", "Overview":
            self.click(view)
            self.check_idle_traffic(view)
        self.check_hidden_tab()

    def check_idle_traffic(self, view: str) -> None:
        self.await_gone(".loading")
        began, before = time.monotonic(), self.browser.received_bytes()
        time.sleep(10)  # the period of observation
        received = self.browser.received_bytes() - before
        per_poll = round(5 * received / (time.monotonic() - began))
        print(f"\n{view}, idle: {per_poll} bytes in 5 s")
        self.assertIn(per_poll, range(1, 5000))

    def check_hidden_tab(self) -> None:
        self.browser.run("""window.changes = [];
            addEventListener('visibilitychange', () => changes.push(Date.now()), true);
            window.fetches = [];
            const original = fetch;
            fetch = (...all) => (fetches.push(document.hidden), original(...all));""")
        console = self.driver.current_window_handle
        self.driver.switch_to.new_window("tab")
        self.ctl("suspend", "counter", 0)
        time.sleep(6)  # more than a polling interval
        self.driver.switch_to.window(console)
        self.see("Partition suspended counter/0", panel("Recent events"))
        hidden, shown = self.browser.run("return changes")
        self.assertGreater(shown - hidden, 5000)
        self.assertEqual(set(self.browser.run("return fetches")), {False})
        self.assertEqual(len(self.browser.requests("v1/events")), 2)
