"""Keys and the errors of handlers reach no role without `data`."""

import re
import unittest
from typing import Any

from harness import ClusterCase, quick
from jetstream import Server


class Privacy(ClusterCase):
    def routes_with_secret(self) -> set[str]:
        """Reads every route that the node describes."""
        paths = {"/v1/events?follow=0&local=1", "/v1/events?follow=0"}
        for path, methods in self.get("/v1/openapi.json")["paths"].items():
            if "get" in methods and path != "/v1/events":
                paths |= {re.sub("{.*?}", "0", path.replace("{region}", region))
                          for region in ("actor", "entity")}
        paths.add("/v1/regions/entity/entity?key=SECRET")
        replies = {path: self.request(path) for path in paths}
        self.assertNotIn(0, [status for status, _ in replies.values()])
        return {path for path, (_, text) in replies.items() if "SECRET" in text}

    @quick
    def test_no_route_quotes_data(self) -> None:
        self.check_routes(None)

    @quick
    def test_no_route_quotes_a_feed(self) -> None:
        self.check_routes(Server(self).add_stream("IN"))

    def check_routes(self, nats: Server | None) -> None:
        self.allow(admin='roles = ["admin"]', others='roles = ["operate", "send"]')
        feed: dict[str, Any] = {"nats": nats.url} if nats else {}
        self.found(1, 'http.access = "access.toml"', **feed)
        unstartable, fed, *_ = self.key_per_partition()
        self.order(unstartable, "replay throw SECRET")
        self.kill(1)
        self.start(1)
        if nats:
            nats.order(fed, "throw SECRET")
            self.eventually(lambda: "is blocked in" in self.health()
                            and "/v1/feeds" in self.routes_with_secret())
        self.eventually(lambda: "failed to start too often" in self.health())

        def is_in_local_events() -> bool:
            """The failed starts have used up the region's reports for a moment."""
            self.request("/v1/regions/actor/send?key=" + fed, {
                "type": "faults.Order", "message": {"fault": "throw SECRET"},
                "mode": "tell"})
            return "SECRET" in self.request("/v1/events?follow=0&local=1")[1]
        self.eventually(is_in_local_events)
        self.order("SECRET", "throw SECRET", "entity", "Later")

        def errors() -> list[str]:
            return [self.order("k", "throw SECRET", "entity")[1],
                    self.order(fed, "throw SECRET")[1],
                    self.order(unstartable)[1],
                    self.request("/v1/regions/actor/ping?partition=0", " ")[1],
                    *(self.request("/v1/feeds/actor/IN/resume", "")[1:]
                      if nats else ())]
        self.eventually(lambda: self.routes_with_secret().issuperset(
            {"/v1/health", "/v1/regions/actor", "/v1/events?follow=0",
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
