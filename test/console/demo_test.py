"""samples/demo --keep, and the views that need a cluster under load."""

import os
import re
import signal
import subprocess
from pathlib import Path

from selenium.webdriver.common.keys import Keys

from console_case import ConsoleCase, panel
from harness import BUILD

DEMO = Path(__file__).parents[2] / "samples/demo"


class Demo(ConsoleCase):
    def test_a_cluster_under_load(self) -> None:
        with (self.folder / "demo.log").open("w") as log:
            demo = self.enterContext(subprocess.Popen(
                [DEMO, "--keep", "--build", BUILD], stdout=log,
                # A background job inherits that SIGINT is ignored.
                preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL)))
        self.addCleanup(demo.terminate)
        address, pid, folder = self.eventually(lambda: re.search(
            r"(?s)Console: (\S+).*kill -9 (\d+).*are in (\S+)", self.log("demo"))
        ).groups()
        self.open(address=address)
        self.check_overview()
        self.check_load()
        self.check_themes()

        demo.send_signal(signal.SIGINT)
        self.assertEqual(demo.wait(), 0)
        self.assertFalse(os.path.exists(folder))
        self.assertFalse(os.path.exists(f"/proc/{pid}"))
        self.see("does not answer", ".banner")

    def check_overview(self) -> None:
        self.see(r"^Rate [1-9][\d.]* calls/s", panel("Rate"))
        self.see(r"[\d.]+ m?s p50 [\d.]+ m?s p99", panel("Latency"))
        self.see(r"[\d.]+ errors/s", panel("Errors"))
        self.see(r"^n4 up \w+ \d+ [1-9][\d.]* calls/s [\d.]+ [\d.]+ MiB.* free \d+\.",
                 "tr")
        self.until(lambda: "L" in self.element("path.line").get_attribute("d"))
        self.check_layout("overview")
        self.element(".chart svg").send_keys(Keys.LEFT)
        self.until(lambda: len(self.texts(".x-axis strong")) == 3)

    def check_load(self) -> None:
        self.click("Rebalancing")
        self.see("splits? ", ".summary")
        self.check_layout("rebalancing")
        self.click("Load")
        self.see(r"≤ [\d.]+ calls/s", ".map .legend")
        self.check_layout("load")
        self.click("Nodes")
        self.check_layout("nodes")
        self.click("Regions")
        self.click("wallet")
        self.see(r"alice wallet/\d+ n\d [\d.]+", panel("Hot keys"))
        self.check_layout("region")
        self.visit(self.element('a[href$="key=alice"]').get_property("hash")[2:])
        self.see(r'alice.*"cents": "\d+"', panel("State"))
        self.check_layout("entity")

    def is_dark(self) -> bool:
        page, text = (int(re.findall(r"\d+", self.style("body", name))[0])
                      for name in ("background-color", "color"))
        self.assertGreater(abs(page - text), 150)
        return page < text

    def check_themes(self) -> None:
        self.browser.prefer("light")
        self.assertFalse(self.is_dark())
        self.browser.prefer("dark")
        self.assertTrue(self.is_dark())
        self.click("Light")
        self.driver.refresh()
        self.see("alice")
        self.assertFalse(self.is_dark())
