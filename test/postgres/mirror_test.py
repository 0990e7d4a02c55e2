"""Mirrors into real PostgreSQL servers."""

import base64
import shutil
import subprocess
import unittest
from pathlib import Path

from postgresql import MirrorCase

KEYS = [f"k{n}" for n in range(60)]


class Mirror(MirrorCase):
    def await_text(self, text: str) -> None:
        self.load(KEYS, text=text)
        self.eventually(lambda: self.rows() == dict.fromkeys(KEYS, {"text": text}))

    def test_every_key_and_state_has_its_form(self) -> None:
        self.sql('CREATE SCHEMA "my schema"')
        self.found(3, postgres=self.where, table='a"; DROP', schema="my schema")
        numbers = {"count": str(2**64 - 1), "cents": str(-2**63), "share": "NaN"}
        forms = {b"": "", b"caf\xe9": r"\x636166e9", b"a\0": r"\x6100", b"NULL": "NULL",
                 br"\x00": r"\x5c783030", "'{é,\"😀}\\".encode(): "'{é,\"😀}\\"}
        for key in forms:
            self.put(key, "Write", text=base64.b64encode(key).decode())
        self.put("numbers", **numbers)
        self.eventually(lambda: self.rows('"my schema"."a""; DROP"') == {
            "numbers": numbers, **{form: {"text": form} for form in forms.values()}})

    def test_another_encoding_has_the_right_text_or_refuses_it(self) -> None:
        self.sql("CREATE DATABASE old ENCODING 'LATIN1' TEMPLATE template0")
        self.found(1, postgres=self.server.where("old"))
        self.put("café", text="é")
        self.put("smile", text="😀")
        self.eventually(lambda: self.rows(database="old") == {"café": {"text": "é"}})
        self.eventually(lambda: "refused key 'smile'" in self.ctl("views", "row"))

    def test_rows_pass_through_pgbouncer(self) -> None:
        program = shutil.which("pgbouncer", path="/usr/sbin:/usr/bin")
        if not program:
            self.skipTest("it needs the package pgbouncer")
        folder = Path(self.server.folder)
        (folder / "pool.ini").write_text(
            f"[databases]\npooled = {self.where}\n[pgbouncer]\nauth_type = any\n"
            f"unix_socket_dir = {folder}\nlisten_port = 6432\n"
            "pool_mode = transaction\ndefault_pool_size = 1\n")
        pooler = self.enterContext(subprocess.Popen(
            [program, "-q", "pool.ini"], cwd=folder, **self.server.user))
        self.addCleanup(pooler.kill)
        pooled = self.server.where("pooled") + " port=6432"
        self.found(3, postgres=pooled)
        self.await_text("first")
        self.await_text("second")
        self.assertEqual(self.sql("SHOW statement_timeout", "pooled port=6432"), ["0"])

    def test_it_follows_a_switchover(self) -> None:
        standby = self.add_standby()
        self.found(3, postgres=self.where)
        self.await_text("before")
        self.make_read_only()
        self.promote(standby)
        self.await_text("after")

    def test_it_leaves_a_frozen_server(self) -> None:
        standby = self.add_standby()
        self.found(3, postgres=self.where)
        self.await_text("before")
        with self.frozen():
            self.load(KEYS, text="meanwhile")
            self.eventually(lambda: "error" in self.status())
            self.nodes[3].terminate()
            self.assertEqual(self.nodes.pop(3).wait(90), 0)
            self.promote(standby)
            self.await_text("after")
        self.assertNotIn("refused", self.status())

    def test_a_role_that_may_not_create_the_table_says_so(self) -> None:
        self.sql("CREATE ROLE guest LOGIN")
        self.found(1, postgres=self.where + " user=guest")
        self.put("k", text="a")
        self.eventually(lambda: "creating it has failed" in self.ctl("views", "row"))
        self.sql("CREATE TABLE copy (key text PRIMARY KEY, version bigint NOT NULL, "
                 "state jsonb); GRANT SELECT, INSERT, UPDATE ON copy TO guest")
        self.eventually(self.rows)
        self.ctl("views", "row", "--wait")
        self.sql("DROP TABLE copy")
        self.eventually(lambda: "is stale" in self.health())

    def test_a_wrong_connection_string_stops_the_start(self) -> None:
        self.launch(1, postgres="postgresql://bank:hunter%two@/postgres")
        self.assertNotEqual(self.nodes[1].wait(90), 0)
        self.assertIn("connection string cannot be read", self.log())
        self.assertNotIn("hunter", self.log())

    def test_refused_rows_are_retried_or_skipped(self) -> None:
        self.sql("CREATE TABLE copy (key text PRIMARY KEY, version bigint NOT NULL, "
                 "state jsonb, CONSTRAINT a CHECK (key NOT LIKE 'a%'), "
                 "CONSTRAINT b CHECK (key NOT LIKE 'b%'))")
        self.found(3, postgres=self.where, partitions=2)
        self.load([f"a{n}" for n in range(100)] + [f"b{n}" for n in range(2500)])
        self.await_text("healthy")
        self.eventually(lambda: self.status().get("refused") == 2600)
        self.eventually(lambda: "violates check constraint" in self.health())
        self.assertEqual(self.status()["unsent"], 0)
        self.eventually(lambda: 2600 == sum(  # each node samples its own gauge
            sum(self.series("troupe_mirror_refused_keys", i).values())
            for i in self.nodes))
        self.sql("ALTER TABLE copy DROP CONSTRAINT a")
        self.ctl("views", "row", "--retry", "copy")
        self.eventually(lambda: self.status().get("refused") == 2500)
        self.assertIn("1 row(s) skipped",
                      self.ctl("views", "row", "--skip", "copy", "--key", "b7"))
        self.assertIn("2499 row(s) skipped", self.ctl("views", "row", "--skip", "copy"))
        self.await_health()
        self.assertEqual(len(self.rows()), len(KEYS) + 100)

    def test_a_row_that_crashes_the_process_is_set_apart(self) -> None:
        self.found(3, partitions=1)
        self.load(KEYS, text="healthy")
        self.put("k30x", text="crash")
        self.configure(postgres=self.where, partitions=1)
        self.kill(*self.nodes)
        self.is_supervised = True
        for i in 1, 2, 3:
            self.start(i)
        self.eventually(lambda: len(self.rows()) == len(KEYS))
        self.eventually(
            lambda: "refused key 'k30x'" in self.try_ctl("views", "row").stdout)
        self.await_text("again")
        self.assertEqual(len(self.exit_codes), 2)
        self.assertIn("run troupectl resume row 0", self.ctl("views", "row"))
        self.get("/v1/regions/row", {"partitions": 8})
        self.eventually(lambda: self.status()["complete_partitions"] == 8)
        partition = self.get("/v1/regions/row/send?key=k30x", {
            "type": "rows.Row", "message": {"text": "crash"}})["partition"]
        self.assertNotEqual(partition, 0)
        self.eventually(lambda: self.ctl("views", "row", "--retry", "copy").endswith(
            f"resume row {partition}\n"))
        self.assertEqual(len(self.exit_codes), 2)
        self.fix_the_code()
        self.ctl("resume", "row", partition)
        self.eventually(lambda: "k30x" in self.rows())

    def test_a_restored_cluster_repairs_its_table(self) -> None:
        self.found(3, postgres=self.where)
        self.await_text("saved")
        self.ctl("backup", "create", "backup")
        self.load([*KEYS, *(f"later{n}" for n in range(12000))], text="lost")
        self.eventually(lambda: len(self.rows()) == len(KEYS) + 12000)
        self.assertIn("takes it over", self.restore("backup", 3, postgres=self.where))
        wait = self.spawn_ctl("wait", "views", "row", "--wait")
        self.eventually(lambda: self.assertLessEqual(set(KEYS), set(self.rows()))
                        or wait.poll() is not None)
        self.assertEqual(wait.returncode, 0)
        self.assertEqual(self.rows(), dict.fromkeys(KEYS, {"text": "saved"}))
        self.await_health()

    def check_keeps_out(self) -> None:
        """The running cluster changes nothing until it is told to take over."""
        before = self.rows()
        self.put("k1", text="other")
        self.ctl("views", "row", "--rebuild", "copy")
        self.eventually(lambda: "to another mirror" in self.health())
        self.assertEqual(self.rows(), before)
        self.ctl("views", "row", "--rebuild", "copy", "--take-over", "--wait")
        self.assertEqual(self.rows()["k1"], {"text": "other"})
        self.assertNotIn("later", self.rows())
        self.await_health()

    def test_a_rehearsal_leaves_the_table_alone(self) -> None:
        self.found(1, postgres=self.where)
        self.await_text("saved")
        self.ctl("backup", "create", "backup")
        self.put("later", text="kept")
        self.eventually(lambda: "later" in self.rows())
        self.assertIn("--take-over",
                      self.restore("backup", 1, "--hold", postgres=self.where))
        self.ctl("pending", "row", "--resume")
        self.check_keeps_out()

    def test_another_cluster_leaves_the_table_alone(self) -> None:
        for has_owner_row in True, False:
            self.sql("DROP TABLE IF EXISTS copy")
            self.found(1, postgres=self.where)
            self.load(["k1", "later"], text="first")
            self.eventually(lambda: len(self.rows()) == 2)
            self.destroy()
            if not has_owner_row:
                self.sql("DELETE FROM copy WHERE state IS NULL")
            self.found(1, postgres=self.where)
            self.check_keeps_out()
            self.destroy()

    def test_a_table_must_take_the_row_of_its_owner(self) -> None:
        self.sql("CREATE TABLE copy (key text PRIMARY KEY CHECK (key LIKE 'k%'), "
                 "version bigint NOT NULL, state jsonb)")
        self.found(1, postgres=self.where)
        self.put("k1", text="a")
        self.eventually(lambda: "names its owner" in self.ctl("views", "row"))
        self.ctl("views", "row", "--rebuild", "copy", "--take-over", "--wait")
        self.await_text("without an owner")

    def test_an_idle_mirror_refills_its_table(self) -> None:
        self.found(3, postgres=self.where)
        self.await_text("kept")
        for loss in "DROP TABLE copy", "TRUNCATE copy":
            self.sql(loss)
            self.eventually(lambda: "is stale" in self.health())
            self.eventually(lambda: len(self.rows()) == len(KEYS))
            self.await_health()

    def test_the_rows_of_erased_entities_may_be_deleted(self) -> None:
        self.found(1, postgres=self.where, partitions=1)
        self.await_text("kept")
        self.ctl("entity", "row", "k7", "--erase")
        self.eventually(lambda: "k7" not in self.rows() and not self.status()["unsent"])
        self.sql("DELETE FROM copy WHERE state IS NULL")
        version = "SELECT version FROM copy WHERE key = 'k8'"
        before = self.sql(version)
        self.put("k9", text="new")
        self.eventually(lambda: self.rows()["k9"] == {"text": "new"})
        self.ctl("views", "row", "--wait")
        self.assertEqual(self.sql(version), before)

    def test_a_new_table_gets_all_rows(self) -> None:
        self.found(1, postgres=self.where)
        self.await_text("kept")
        self.ctl("views", "row", "--wait")
        self.kill(1)
        self.configure(postgres=self.where, table="other")
        self.start(1)
        self.eventually(lambda: self.rows("other") == self.rows())

    def test_it_repairs_a_failover_that_loses_commits(self) -> None:
        standby = self.add_standby()
        self.found(3, postgres=self.where)
        self.await_text("old")
        self.eventually(lambda: standby.ask(
            "SELECT count(*) FROM pg_tables WHERE tablename = 'copy'", "postgres")
            == ["1"] and standby.ask("SELECT count(state) FROM copy", "postgres")
            == [str(len(KEYS))])
        standby.stop()
        self.ctl("entity", "row", "k0", "--erase")
        self.put("k1", text="new")
        self.eventually(lambda: "k0" not in self.rows()
                        and self.rows()["k1"] == {"text": "new"})
        expected = self.rows()
        self.server.stop()
        standby.serve()
        self.promote(standby)
        self.assertIn("k0", self.rows())
        self.eventually(lambda: self.rows() == expected)
        self.await_health()

    def test_commits_that_wait_do_not_fill_the_server(self) -> None:
        self.found(1, postgres=self.where, partitions=12)
        self.await_text("before")
        self.sql("ALTER SYSTEM SET synchronous_standby_names = absent")
        self.sql("SELECT pg_reload_conf()")
        seen: set[str] = set()

        def has_tried_often() -> bool:
            self.load(KEYS, text=str(len(seen)))
            now = self.sql("SELECT pid FROM pg_stat_activity "
                           "WHERE application_name = 'troupe'")
            self.assertLessEqual(len(now), 7)
            seen.update(now)
            return len(seen) > 8

        self.eventually(has_tried_often)
        self.sql("ALTER SYSTEM RESET synchronous_standby_names")
        self.sql("SELECT pg_reload_conf()")
        self.await_text("after")


if __name__ == "__main__":
    unittest.main()
