"""A cluster of the wallet sample, and its backup chain."""

import json
import time
from typing import Any

from harness import BUILD, ClusterCase


class WalletCase(ClusterCase):
    program = [str(BUILD / "samples/wallet")]

    def call(self, key: str, kind: str, **fields: Any) -> int:
        return int(self.get(f"/v1/regions/wallet/send?key={key}", {
            "type": f"wallet.{kind}", "message": fields})["message"].get("cents", 0))

    def load(self, *records: Any) -> None:
        (self.folder / "records").write_text("\n".join(map(json.dumps, records)))
        self.ctl("import", "wallet", "records")

    def set_timer(self, key: str, seconds: int, cents: int) -> None:
        self.load({"key": key, "timer": "t", "type": "wallet.Deposit", "value": {
            "cents": cents}, "due_ms": int(time.time() + seconds) * 1000})

    def rows(self, *words: str) -> Any:
        return json.loads(self.ctl("--json", "backup", "list", *words))["cuts"]

    def add_cut(self, *flags: str, to: str = "chain") -> Any:
        self.call("k", "Deposit", cents=1)
        return json.loads(
            self.ctl("--json", "backup", "follow", to, "--once", *flags))
