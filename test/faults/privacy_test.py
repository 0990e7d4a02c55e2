"""Keys and the errors of handlers reach no role without `data`."""

import hashlib
import json
import os
import re
import unittest
from unittest import mock

from harness import ClusterCase
from jetstream import Server

CALLERS = {"admin": ["admin"], "others": ["operate", "send"]}


class Privacy(ClusterCase):
    token = "admin"

    def routes_with_secret(self) -> set[str]:
        """Reads every route that the node describes."""
        paths = {"/v1/events?follow=0&local=1", "/v1/events?follow=0"}
        for path, methods in self.get("/v1/openapi.json")["paths"].items():
            if "get" in methods and path != "/v1/events":
                paths |= {re.sub("{.*?}", "0", path.replace("{region}", region))
                          for region in ("actor", "entity")}
        return {path for path in paths if "SECRET" in self.request(path)[1]}

    def test_no_route_quotes_data(self) -> None:
        (self.folder / "access.toml").write_text("".join(
            f'[[caller]]\nname = "{name}"\nroles = {json.dumps(roles)}\n'
            f'token_sha256 = "{hashlib.sha256(name.encode()).hexdigest()}"\n'
            for name, roles in CALLERS.items()))
        self.enterContext(mock.patch.dict(os.environ, TROUPE_TOKEN="admin"))
        nats = Server(self).add_stream("IN")
        self.found(1, 'http.access = "access.toml"', nats=nats.url)
        unstartable, fed, *_ = self.key_per_partition()
        self.order(unstartable, "replay throw SECRET")
        self.kill(1)
        self.start(1)
        nats.order(fed, "throw SECRET")
        self.eventually(lambda: "failed to start too often" in self.health()
                        and "is blocked in" in self.health())
        self.request("/v1/regions/actor/send?key=" + fed, {
            "type": "faults.Order", "message": {"fault": "throw SECRET"},
            "mode": "tell"})
        self.order("SECRET", "throw SECRET", "entity", "Later")

        def errors() -> list[str]:
            return [self.order("k", "throw SECRET", "entity")[1],
                    self.order(fed, "throw SECRET")[1],
                    self.order(unstartable)[1],
                    self.request("/v1/regions/actor/ping?partition=0", " ")[1],
                    self.request("/v1/feeds/actor/IN/resume", " ")[1]]
        self.eventually(lambda: self.routes_with_secret().issuperset(
            {"/v1/health", "/v1/feeds", "/v1/regions/actor", "/v1/events?follow=0",
             "/v1/regions/actor/partitions/0", "/v1/events?follow=0&local=1"}))
        for text in errors():
            self.assertIn("SECRET", text)
        self.token = "others"
        self.assertEqual(self.routes_with_secret(), set())
        for text in errors():
            self.assertNotIn("SECRET", text)
            self.assertIn("without the role data", text)


if __name__ == "__main__":
    unittest.main()
