"""Entities with objects, from outside real processes."""

import json
import unittest
from pathlib import Path
from typing import Any

from harness import BUILD, ClusterCase, quick

import troupe


class Objects(ClusterCase):
    program = [str(BUILD / "test/entity/entity_node")]

    def add(self, key: str, text: str) -> int:
        reply: Any = self.client.call("diary", key, "probe.Note", {"from": text})
        return int(reply["steps"])

    @quick
    def test_an_operator_sees_renews_exports_and_imports_them(self) -> None:
        self.found(1, diaries=True)
        self.client = self.enterContext(troupe.Client(f"{self.host}:8101"))
        self.add("small", "dear <diary>")
        for _ in range(6):
            size = self.add("large", "x" * 500_000)
        self.kill(1)
        self.start(1)
        self.assertEqual(self.add("large", "y"), size + 1)
        self.assertIn("dear <diary>", self.ctl("entity", "diary", "small"))
        self.assertIn("too large to show", self.ctl("entity", "diary", "large"))
        self.assertEqual(self.ctl("entities", "diary").split(), ["large", "small"])
        self.assertEqual(dict(self.client.scan("diary")),
                         {"large": None, "small": None})

        self.ctl("migrate", "diary", "first", "troupe.RenewSnapshot", "--wait")
        stored = self.get("/v1/regions/diary/entity?key=large")["object"]
        self.assertEqual(stored["event_bytes"], 0)
        self.assertGreater(stored["snapshot_bytes"], size)

        lines = self.ctl("export", "diary").splitlines(keepends=True)
        self.assertEqual(sum("piece_hex" in json.loads(x) for x in lines), 12)
        for key in "small", "large":
            self.add(key, "later")
        path = Path(self.folder) / "diaries.jsonl"
        path.write_text("".join(lines[:5]))
        self.refuses("lacks the last pieces of the key 'large'",
                     "import", "diary", path)
        self.assertEqual(self.add("large", ""), size + 6)
        path.write_text("".join(lines))
        self.ctl("import", "diary", path)
        self.assertEqual(self.add("large", ""), size + 1)
        self.assertEqual(self.add("small", ""), len("dear <diary>"))


if __name__ == "__main__":
    unittest.main()
