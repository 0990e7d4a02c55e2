"""Streams, clients and troupectl behind nginx."""

import http.client
import json
import os
import unittest

import nginx
from client_case import BUILD, ClientCase, tally
from nginx import PROXY


class Proxy(ClientCase):
    def stream(self, path):
        connection = http.client.HTTPConnection(self.host, 8100, timeout=90)
        self.addCleanup(connection.close)
        connection.request("GET", path)
        return self.enterContext(connection.getresponse())

    def test_idle_streams_outlast_the_default_timeout(self):
        self.found(1)
        nginx.start_with_defaults(self)
        events = map(json.loads, self.stream("/v1/events"))
        last = json.loads(self.events().splitlines()[-1])["seq"]
        self.assertIn(last, (event["seq"] for event in events))
        self.spawn("watch", str(BUILD / "runtime/ctl/troupectl"),
                   "--addr", f"{self.host}:8100", "watch")
        lines = self.stream("/v1/regions/counter/watch?key=a")
        for _ in range(5):  # 75 s
            self.assertIn(b":\n", lines)
        self.client().call("counter", "a", tally.Add(by=7))
        self.assertEqual(next(self.events_of(lines))["message"]["total"], "7")
        self.ctl("suspend", "vault", 0)
        self.assertEqual(next(x for x in events if "region" in x)["region"], "vault")
        self.eventually(lambda: "suspended" in self.log("watch"))

    def test_a_client_and_its_watch_survive_each_node(self):
        self.found(3)
        nginx.start_as_in_the_manual(self)
        client = self.client(f"{self.host}:8100", direct=False)
        states = client.watch("counter", "a", timeout=90)
        for i in 1, 2, 3:
            self.kill(i)
            self.assertEqual(client.call("counter", "a", tally.Add(by=1)).total, i)
            self.assertIn(i, (state["total"] for state in states if state))
            self.start(i)
            self.await_health()

    def test_import_export_and_restore_fit_the_default_body_limit(self):
        self.found(3)
        nginx.start_as_in_the_manual(self)
        (self.folder / "records").write_text("".join(json.dumps(
            {"key": f"k{n}", "state": {"ballast": os.urandom(500).hex()}}) + "\n"
            for n in range(6000)))
        self.ctl("import", "counter", "records", via=[PROXY])
        exported = self.ctl("export", "counter", via=[PROXY])
        self.assertEqual(exported.count("\n"), 6000)
        self.ctl("backup", "create", "backup")
        self.destroy()
        self.launch(3, "await_restore = true")
        self.eventually(lambda: all(
            self.request("/readyz", via=i)[0] == 200 for i in self.nodes))
        self.eventually(lambda: "does not have these regions" not in self.health())
        self.ctl("backup", "restore", "backup", via=[PROXY])
        self.assertEqual(self.ctl("export", "counter", via=[PROXY]), exported)


if __name__ == "__main__":
    unittest.main()
