"""Atomic transfers in troupe and in one PostgreSQL server, in alternating rounds.

Usage: python3 transfers.py BUILD_DIR [ROUNDS]"""

import re
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

# One round trip for each transfer. The order of the locks avoids deadlocks.
SCHEMA = """
create table accounts (id int primary key, cents bigint, note text)
  with (fillfactor = 70);
insert into accounts select n, 0, repeat('x', 100) from generate_series(1, 65536) n;
create function transfer(a int, b int) returns void language plpgsql as $$ begin
  update accounts set cents = cents + sign(a - b) where id = least(a, b);
  update accounts set cents = cents + sign(b - a) where id = greatest(a, b);
end $$"""
SCRIPT = "\\set a random(1, 65536)\n\\set b random(1, 65536)\nselect transfer(:a, :b);"


def compare(build: str, server: Any, script: Path) -> None:
    for clients in 8, 16, 32, 64:
        report = subprocess.check_output(
            [f"{server.programs}/pgbench", *server.to, "-n", "-Mprepared", "-j2", "-T3",
             f"-c{clients}", f"-f{script}", "postgres"], text=True)
        rate = re.findall(r"tps = (\d+)", report)[0]
        print(f"PostgreSQL, {clients} clients: {rate} per second", flush=True)
    subprocess.run(
        [f"{build}/test/bench/bench_catalog", "transfers", "--rounds", "1"], check=True)


def main(build: str, rounds: str = "3") -> None:
    sys.path.append(str(Path(__file__).parents[1] / "raft_peers"))
    from databases import PostgreSQL
    server = PostgreSQL(build)
    server.prepare()
    with tempfile.TemporaryDirectory() as folder:
        try:
            server.start(folder)
            server.ask(SCHEMA)
            script = Path(folder, "transfer.sql")
            script.write_text(SCRIPT)
            for _ in range(int(rounds)):
                compare(build, server, script)
        finally:
            server.end()


if __name__ == "__main__":
    main(*sys.argv[1:])
