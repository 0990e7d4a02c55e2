"""Installs the Python package as users do, and runs the ticket shop's front end."""

import http.client
import importlib.util
import json
import os
import shutil
import subprocess
import sys
import unittest

from client_case import BUILD, ROOT, ClientCase

TOOLS = all(map(importlib.util.find_spec, ("pip", "setuptools", "wheel")))
OFFLINE = "--no-index", "--no-deps", "--no-build-isolation", "--quiet"


@unittest.skipUnless(TOOLS, "python3-pip, -setuptools or -wheel is not installed")
class Package(ClientCase):
    program = [str(BUILD / "samples/tickets")]

    def run_here(self, *words):
        subprocess.run(
            words,
            cwd=self.folder,
            check=True,
            env={**os.environ, "PYTHONPATH": "", "PIP_ROOT_USER_ACTION": "ignore"},
        )

    def pip(self, *words):
        self.run_here(sys.executable, "-m", "pip", *words, *OFFLINE)

    def install_both_ways(self):
        shutil.copytree(ROOT / "runtime/python", self.folder / "clone/runtime/python")
        for words in "init -q", "add .", "commit -qm copy":
            self.run_here(
                "git",
                "-C",
                "clone",
                "-c",
                "user.name=test",
                "-c",
                "user.email=test@localhost",
                *words.split(),
            )
        self.pip(
            "install",
            "--target",
            "from_git",
            f"git+file://{self.folder}/clone#subdirectory=runtime/python",
        )
        self.pip("wheel", "--wheel-dir", "dist", "./clone/runtime/python")
        self.pip("install", "--target", "from_wheel", *self.folder.glob("dist/*.whl"))

    def test_the_front_end_sells_a_ticket(self):
        self.install_both_ways()
        self.found(1)
        for seat, installed in enumerate(["from_git", "from_wheel"]):
            self.assertTrue((self.folder / installed / "troupe/py.typed").exists())
            shop = self.enterContext(
                subprocess.Popen(
                    [sys.executable, "-B", ROOT / "samples/tickets/front_end.py", "0"],
                    env={
                        "PYTHONPATH": self.folder / installed,
                        "TROUPE_ADDR": self.addresses(),
                    },
                    stdout=subprocess.PIPE,
                    stderr=subprocess.DEVNULL,
                    text=True,
                )
            )
            self.addCleanup(shop.kill)
            self.shop = shop.stdout.readline().split("/")[2]
            self.assertIn(b"<h1>Tickets", self.visit("/").read())
            # The second front end repeats this order.
            self.assertEqual(
                self.order("/open", "play", "open", seats=5, price=30), None
            )
            wallet = self.events_of(self.visit(f"/wallet?key={installed}"))
            self.order("/top-up", installed, "pay", cents=100)
            next(state for state in wallet if state and state["cents"] == 100)
            self.assertEqual(
                self.order("/buy", installed, "a", show="play", seat=seat),
                dict(show="play", seat=seat, customer=installed, price=30),
            )
            self.assertEqual(
                self.order("/buy", installed, "b", show="play", seat=seat),
                {"error": "the seat is not available"},
            )
            self.assertEqual(next(x for x in wallet if x["tickets"])["cents"], 70)

    def visit(self, path, body=None):
        connection = http.client.HTTPConnection(self.shop, timeout=60)
        self.addCleanup(connection.close)
        connection.request(
            "POST" if body else "GET", path, body, {"Content-Type": "application/json"}
        )
        return self.enterContext(connection.getresponse())

    def order(self, path, key, order, **fields):
        body = json.dumps({"key": key, "order": order, "fields": fields})
        return json.load(self.visit(path, body))


if __name__ == "__main__":
    unittest.main()
