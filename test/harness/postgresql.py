"""Nodes that mirror into PostgreSQL. The servers listen only on Unix sockets."""

import contextlib
import json
import os
import shutil
import signal
import subprocess
import sys
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any
from urllib.parse import quote

from harness import BUILD, ClusterCase

sys.path.append(str(Path(__file__).parents[2] / "samples/fencing"))
import postgres  # noqa: E402


def find_programs() -> str | None:
    if os.environ.get("TROUPE_TEST_POSTGRES") != "newest":
        found: str | None = postgres.find_programs()
        return found
    folder = BUILD / "postgresql"
    if not folder.exists() and shutil.which("micromamba"):
        subprocess.run(["micromamba", "create", "-y", "-q", "-p", folder,
                        "-c", "conda-forge", "postgresql"], check=True)
    return str(folder / "bin") if folder.exists() else None


class MirrorCase(ClusterCase):
    program = [str(BUILD / "test/postgres/postgres_node")]

    def setUp(self) -> None:
        super().setUp()
        self.programs = find_programs()
        if not self.programs:
            self.skipTest("it needs the package postgresql, or micromamba")
        self.folder.chmod(0o755)
        self.server = self.new_server("primary")
        self.server.start()
        self.where = self.server.where("postgres")

    def new_server(self, name: str) -> Any:
        server = postgres.Postgres(self.programs, str(self.folder / name))
        self.addCleanup(server.stop)
        return server

    def add_standby(self) -> Any:
        """Afterwards `where` names both servers."""
        standby = self.new_server("standby")
        subprocess.run([f"{self.programs}/pg_basebackup", "-d", self.where, "-R", "-N",
                        "-c", "fast", "-D", standby.data],
                       check=True, cwd="/", **standby.user)
        standby.serve()
        self.where += f" host={self.server.folder},{standby.folder}"
        return standby

    def promote(self, standby: Any) -> None:
        self.server = standby
        self.sql("SELECT pg_promote()")

    def make_read_only(self) -> None:
        """Its sessions stay open, as with a proxy or a managed switchover."""
        self.sql("ALTER SYSTEM SET default_transaction_read_only = on")
        self.sql("SELECT pg_reload_conf()")

    @contextlib.contextmanager
    def frozen(self) -> Iterator[None]:
        parent = self.server.process.pid
        os.kill(parent, signal.SIGSTOP)
        children = Path(f"/proc/{parent}/task/{parent}/children").read_text().split()
        for child in children:
            os.kill(int(child), signal.SIGSTOP)
        try:
            yield
        finally:
            for process in *map(int, children), parent:
                os.kill(process, signal.SIGCONT)

    def sql(self, text: str, database: str = "postgres") -> list[str]:
        rows: list[str] = self.server.ask(text, database)
        return rows

    def rows(self, table: str = "copy", database: str = "postgres") -> dict[str, Any]:
        """Those with a state. The texts pass through no other encoding."""
        try:
            lines = self.sql("SELECT encode(convert_to(json_build_array(key, state)"
                             f"::text, 'UTF8'), 'hex') FROM {table} "
                             "WHERE state IS NOT NULL", database)
        except OSError as error:
            self.assertIn("does not exist", str(error))
            return {}
        return dict(json.loads(bytes.fromhex(line)) for line in lines)

    def put(self, key: str | bytes, kind: str = "Row", **fields: Any) -> None:
        self.get(f"/v1/regions/row/send?key={quote(key)}",
                 {"type": f"rows.{kind}", "message": fields})

    def load(self, keys: Iterable[str], **fields: Any) -> None:
        (self.folder / "rows.jsonl").write_text("".join(
            json.dumps({"key": key, "state": fields}) + "\n" for key in keys))
        self.ctl("import", "row", "rows.jsonl")

    def status(self) -> dict[str, Any]:
        views: list[dict[str, Any]] = self.get("/v1/regions/row/views")["views"]
        return views[0] if views else {}
