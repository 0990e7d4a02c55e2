"""Durable entities and one PostgreSQL server, in alternating rounds.

Usage: python3 entities.py BUILD_DIR calls|transfers|checkouts [ROUNDS]"""

import subprocess
import sys
import tempfile
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path
from statistics import median
from typing import Any

# One round trip for each transfer. The order of the locks avoids deadlocks.
SCHEMA = """
create table accounts (id int primary key, cents bigint, note text)
  with (fillfactor = 70);
insert into accounts select n, 0, repeat('x', 100) from generate_series(1, 65536) n;
create function transfer(a int, b int) returns void language plpgsql as $$ begin
  update accounts set cents = cents + sign(a - b) where id = least(a, b);
  update accounts set cents = cents + sign(b - a) where id = greatest(a, b);
end $$;
create table stock (id int primary key, units bigint check (units >= 0))
  with (fillfactor = 10);
insert into stock select n, 1000000000000 from generate_series(1, 3) n;
create table orders (id bigserial primary key, note text);
create function checkout() returns void language plpgsql as $$ begin
  insert into orders (note) values (repeat('x', 100));
  update stock set units = units - 1 where id = 1;
  update stock set units = units - 1 where id = 2;
  update stock set units = units - 1 where id = 3;
end $$"""
KEYS = "\\set a random(1, 65536)\n\\set b random(1, 65536)\n"
STATEMENTS = {"calls": "update accounts set cents = cents + 1 where id = :a;",
              "transfers": "select transfer(:a, :b);",
              "checkouts": "select checkout();"}

Row = tuple[str, list[float]]  # the workload and its concurrency; figures


def postgresql(server: Any, workload: str, script: Path) -> Iterator[Row]:
    for clients in 1, 4, 16, 64:
        yield f"PostgreSQL's {workload} | {clients}", [server.rate(script, clients, 3)]


def troupe(build: str, workload: str) -> Iterator[Row]:
    """The stores apply changes every 5 s, so each slice includes its own."""
    report = subprocess.check_output(
        [f"{build}/test/bench/bench_catalog", workload, "--rounds", "1",
         "--warm-up", "5", "--seconds", "5"], text=True)
    for line in report.splitlines()[2:]:
        name, outstanding, *figures = line.strip("| ").split(" | ")
        yield f"{name} | {outstanding}", [float(x.replace(",", "")) for x in figures]


def main(build: str, workload: str, rounds: str = "3") -> None:
    sys.path.append(str(Path(__file__).parents[1] / "raft_peers"))
    from databases import PostgreSQL
    server = PostgreSQL(build)
    server.prepare()
    results = defaultdict(list)
    with tempfile.TemporaryDirectory() as folder:
        try:
            server.start(folder)
            server.ask(SCHEMA)
            script = Path(folder, "script.sql")
            script.write_text(KEYS + STATEMENTS[workload])
            for _ in range(int(rounds)):
                for name, row in (*troupe(build, workload),
                                  *postgresql(server, workload, script)):
                    results[name].append(row)
        finally:
            server.end()
    print("| workload | outstanding | per second | CPU us | p50 us |\n" + "|---" * 5)
    for name, rows in results.items():
        cells = [f"{median(column):,.0f}" for column in zip(*rows)]
        print(f"| {name} |", " | ".join([*cells, "", ""][:3]), "|")


if __name__ == "__main__":
    main(*sys.argv[1:])
