"""What a troupe::run program sends to systemd's notification socket."""

import contextlib
import os
import socket
import unittest

from harness import BUILD, ClusterCase, quick

WATCHDOG = "WATCHDOG_USEC=300000"
EXTEND = "EXTEND_TIMEOUT_USEC="


class NotifyTest(ClusterCase):
    def setUp(self) -> None:
        super().setUp()
        self.configure()
        self.lines: list[str] = []
        self.socket = self.enterContext(
            socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK))

    def listen(self, abstract: bool = False) -> str:
        path = str(self.folder / "notify")
        self.socket.bind("\0" + path if abstract else path)
        return "NOTIFY_SOCKET=" + ("@" + path if abstract else path)

    def start_with(self, i: int, *variables: str) -> None:
        """In the variables, $$ is the node's process ID."""
        script = ("unset NOTIFY_SOCKET WATCHDOG_USEC WATCHDOG_PID; "
                  f'exec env {" ".join(variables)} "$@"')
        self.program = ["sh", "-c", script, "-", str(BUILD / "samples/wallet")]
        self.start(i)

    def received(self, prefix: str = "") -> list[str]:
        with contextlib.suppress(BlockingIOError):
            while True:
                self.lines += self.socket.recv(65536).decode().splitlines()
        return [line for line in self.lines if line.startswith(prefix)]

    def expect(self, prefix: str, count: int = 1) -> None:
        self.eventually(lambda: len(self.received(prefix)) >= count)

    def stop(self) -> None:
        self.nodes[1].terminate()
        self.eventually(lambda: self.received() and self.nodes[1].poll() is not None)
        self.assertEqual(self.nodes[1].returncode, 0, self.log())

    @quick
    def test_is_ready_only_as_a_member(self) -> None:
        self.founders = 3
        self.start_with(1, self.listen())
        self.expect(EXTEND, 2)
        self.eventually(lambda: any(
            f"{self.host}:7102" in line for line in self.received("STATUS=")))
        waiting = self.received("STATUS=")[-1]
        self.assertNotIn("READY=1", self.received())
        self.start_with(2)
        self.start_with(3)
        self.expect("READY=1")
        self.eventually(lambda: self.received("STATUS=")[-1] != waiting)

    def test_extends_the_timeout_while_it_drains(self) -> None:
        self.start_with(1, self.listen())
        self.expect("READY=1")
        self.assertNotIn("STOPPING=1", self.received())
        self.lines.clear()
        self.stop()
        self.assertIn("STOPPING=1", self.received())
        self.assertGreater(int(self.received(EXTEND)[-1].removeprefix(EXTEND)), 0)

    def test_abstract_socket(self) -> None:
        self.start_with(1, self.listen(abstract=True), WATCHDOG)
        self.expect("READY=1")
        self.expect("WATCHDOG=1", 3)

    def test_watchdog_continues_without_a_quorum(self) -> None:
        self.founders = 3
        self.start_with(1, self.listen(), WATCHDOG, "WATCHDOG_PID=$$")
        self.start_with(2)
        self.start_with(3)
        self.expect("READY=1")
        self.kill(2, 3)
        self.eventually(lambda: self.request("/readyz")[0] == 503)
        self.expect("WATCHDOG=1", len(self.received("WATCHDOG=1")) + 5)

    def test_ignores_the_watchdog_of_another_process(self) -> None:
        self.start_with(1, self.listen(), "WATCHDOG_USEC=30000",
                        f"WATCHDOG_PID={os.getpid()}")
        self.expect("READY=1")
        self.await_health()
        self.stop()
        self.assertNotIn("WATCHDOG=1", self.received())

    def test_an_unusable_socket_does_not_affect_the_node(self) -> None:
        for name, variable in [("missing", f"NOTIFY_SOCKET={self.folder}/missing"),
                               ("too long", f"NOTIFY_SOCKET={self.folder}/{'x' * 200}"),
                               ("never read", self.listen())]:
            with self.subTest(name):
                self.start_with(1, variable, "WATCHDOG_USEC=3000")
                self.await_health()
                self.nodes[1].terminate()
                self.assertEqual(self.nodes[1].wait(90), 0, self.log())


if __name__ == "__main__":
    unittest.main()
