"""Headless Chromium, and a record of its requests and errors."""

import atexit
import functools
import json
import os
import shutil
from typing import Any

from selenium.webdriver.chrome.options import Options
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.chrome.webdriver import WebDriver

FLAGS = ["--headless", "--disable-gpu", "--disable-quic", "--no-first-run",
         "--disable-background-networking", "--disable-component-update",
         "--disable-sync", "--disable-dev-shm-usage", "--no-proxy-server",
         "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.*"]


class ServiceForRoot(Service):
    """As root, Chromium would raise its threads to nice -8, and take the CPU from
    the nodes of this test and of others."""

    def __init__(self) -> None:
        super().__init__("setpriv")

    def command_line_args(self) -> list[str]:
        return ["--bounding-set=-sys_nice", "--inh-caps=-sys_nice", "chromedriver",
                *super().command_line_args()]


class Browser:
    def __init__(self) -> None:
        options: Any = Options()
        options.binary_location = shutil.which("chromium")
        is_root = os.geteuid() == 0
        for flag in FLAGS + (["--no-sandbox"] if is_root else []):
            options.add_argument(flag)
        options.set_capability(
            "goog:loggingPrefs", {"browser": "ALL", "performance": "ALL"})
        service = ServiceForRoot() if is_root else Service("chromedriver")
        self.driver: Any = WebDriver(service=service, options=options)
        self.network: list[Any] = []
        atexit.register(self.driver.quit)

    def reset(self) -> None:
        self.driver.get("about:blank")
        self.driver.get_log("browser")
        self.driver.get_log("performance")
        self.network = []

    def run(self, script: str, *arguments: Any) -> Any:
        return self.driver.execute_script(script, *arguments)

    def await_render(self) -> None:
        self.driver.execute_async_script(
            "requestAnimationFrame(() => requestAnimationFrame(arguments[0]))")

    def resize(self, width: int, height: int = 900) -> None:
        self.driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", {
            "width": width, "height": height, "deviceScaleFactor": 1, "mobile": False})
        self.await_render()

    def prefer(self, scheme: str) -> None:
        self.driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {
            "features": [{"name": "prefers-color-scheme", "value": scheme}]})
        self.await_render()

    def screenshots(self, stem: str) -> None:
        """Of the whole page, in both themes."""
        width, height = self.run("return [innerWidth, document.body.scrollHeight]")
        self.resize(width, max(height + 1, 700))
        for scheme in "dark", "light":
            self.prefer(scheme)
            self.driver.save_screenshot(f"{stem}-{scheme}.png")
        self.resize(width)

    def network_events(self, name: str) -> list[Any]:
        self.network += [json.loads(entry["message"])["message"]
                         for entry in self.driver.get_log("performance")]
        return [event["params"] for event in self.network
                if event["method"] == f"Network.{name}"]

    def requests(self, part: str = "") -> list[str]:
        sent = self.network_events("requestWillBeSent")
        return [event["request"]["url"] for event in sent
                if event["documentURL"].startswith("http")
                and part in event["request"]["url"]]

    def received_bytes(self) -> int:
        """Of finished responses, including their headers."""
        return sum(event["encodedDataLength"]
                   for event in self.network_events("loadingFinished"))

    def errors(self) -> list[str]:
        """Script errors and policy violations. API requests may fail."""
        return [entry["message"] for entry in self.driver.get_log("browser")
                if entry["level"] == "SEVERE"
                and not (entry["source"] == "network" and "/v1/" in entry["message"])]


@functools.cache
def shared_browser() -> Browser:
    """Tests share no storage, because each cluster has its own address."""
    return Browser()
