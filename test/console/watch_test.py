"""The manual's script for watching a key from a browser."""

import signal

import nginx
from browser import shared_browser
from harness import BUILD, ClusterCase

CONSOLE = """window.seen = [];
const console = {log: x => seen.push(x), warn: x => window.isStale = x};
"""


class Watch(ClusterCase):
    program = [str(BUILD / "samples/wallet")]

    def test_it_continues_after_the_errors_of_a_proxy(self) -> None:
        self.found(1)
        nginx.start_with_defaults(self)
        browser = shared_browser()
        self.addCleanup(browser.reset)
        browser.driver.get(f"http://{self.host}:8100/healthz")
        browser.run(CONSOLE + nginx.example("js"))
        self.eventually(lambda: browser.run("return seen") == ["0"])
        self.kill(1)
        self.eventually(lambda: self.log("nginx").count("connect() failed") >= 2)
        self.assertTrue(browser.run("return isStale"))
        self.start(1)
        self.get("/v1/regions/wallet/call/wallet.Deposit?key=alice", {"cents": 5})
        self.eventually(lambda: browser.run("return seen.at(-1) == 5 && !isStale"))
        self.nodes[1].send_signal(signal.SIGSTOP)
        self.eventually(lambda: browser.run("return isStale"))
        self.assertNotIn("timed out", self.log("nginx"))
        self.nodes[1].send_signal(signal.SIGCONT)
        self.eventually(lambda: not browser.run("return isStale"))
