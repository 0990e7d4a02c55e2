"""Behind test/bench/compare/run: all systems in turn, row by row."""

import argparse
import contextlib
import ctypes.util
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile

import against
import report
from rows import BUSY, ROWS
from systems import SYSTEMS, Failure, Stage, say


def arguments():
    parser = argparse.ArgumentParser("compare/run", add_help=False)
    parser.add_argument("build")
    parser.add_argument("--only", default=",".join(ROWS))
    parser.add_argument("--systems",
                        default=",".join(x.name for x in SYSTEMS))
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=1.5)
    parser.add_argument("--idle-partitions", type=int, default=200_000)
    output = parser.add_mutually_exclusive_group()
    output.add_argument("--json", action="store_true")
    output.add_argument("--columns")
    output.add_argument("--against")
    out = parser.parse_args()
    out.only = out.only.split(",")
    if out.columns:
        out.columns = [x.split(":") for x in out.columns.split(",")]
        out.only = list(dict.fromkeys(row for row, _ in out.columns))
    out.systems = out.systems.split(",")
    for given, known in ((out.only, ROWS),
                         (out.systems, [x.name for x in SYSTEMS])):
        unknown = [x for x in given if x not in known]
        if unknown:
            parser.error(f"no {unknown[0]}; there are {', '.join(known)}")
    if not 1 <= out.rounds <= 100 or not 0.2 <= out.seconds <= 60:
        parser.error("--rounds goes from 1 to 100, --seconds from 0.2 to 60")
    return out


def installed(wanted):
    out = []
    for kind in SYSTEMS:
        if kind.name not in wanted.systems:
            continue
        one = kind(wanted.build)
        if not one.missing():
            out.append(one)
        elif one.packages:
            say(f"{one.name} is left out: apt-get install {one.packages}, "
                "then build again")
        else:
            raise Failure(f"{one.path} is missing: ninja bench_compare")
    return out


def use_jemalloc():
    """For all systems, unless LD_PRELOAD says otherwise: with glibc's malloc
    those that hand messages from thread to thread wait for its locks."""
    library = ctypes.util.find_library("jemalloc")
    if library:
        os.environ.setdefault("LD_PRELOAD", library)
    else:
        say("measured with glibc's malloc: apt-get install libjemalloc2")


@contextlib.contextmanager
def busy_neighbours(wanted):
    loops = [subprocess.Popen([sys.executable, "-c", "while True: pass"])
             for _ in range(2 if wanted else 0)]
    try:
        yield
    finally:
        for loop in loops:
            loop.kill()
            loop.wait()


def measure(wanted, systems, scratch, runs):
    """Of each row one system after the other, so that what is compared was
    measured in the same minute. Another one begins in each round."""
    for i in range(wanted.rounds):
        first = i % max(1, len(systems))
        for row in wanted.only:
            for x in systems[first:] + systems[:first]:
                kind = row.removesuffix(BUSY)
                if kind not in x.rows:
                    continue
                with (Stage(scratch, wanted.seconds,
                            wanted.idle_partitions) as stage,
                      busy_neighbours(row.endswith(BUSY))):
                    found = x.measure(kind, stage)
                runs += [{"round": i, "row": row, "system": name, **figures}
                         for name, figures in found.items()]
        say(f"round {i + 1} of {wanted.rounds}")


def main():
    wanted = arguments()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    use_jemalloc()
    scratch = tempfile.mkdtemp(prefix="troupe-compare.")
    runs = []
    try:
        if wanted.against:
            against.print_ratios(wanted)
            return 0
        measure(wanted, installed(wanted), scratch, runs)
    except Failure as why:
        say(f"compare/run: {why}")
        return 1
    except (KeyboardInterrupt, SystemExit):
        say("compare/run: ended early; what there is:")
    finally:
        shutil.rmtree(scratch, ignore_errors=True)
    if wanted.json:
        print(json.dumps({"runs": runs, "summary": report.headlines(runs)}))
    elif wanted.columns:
        report.print_columns(runs, wanted.columns)
    else:
        report.print_tables(runs)
    return 0


if __name__ == "__main__":
    sys.exit(main())
