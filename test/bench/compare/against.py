"""Two builds of troupe at once on one processor. A shared machine's speed
changes by more than most commits do, but then it does so for both."""

import os
import tempfile
from concurrent.futures import ProcessPoolExecutor
from statistics import median

from rows import BUSY, ROWS
from systems import Entities, Failure, Stage, Troupe, Typed


def cpu_of_a_message(program, row, seconds):
    os.sched_setaffinity(0, {max(os.sched_getaffinity(0))})
    with (tempfile.TemporaryDirectory(prefix="troupe-compare.") as scratch,
          Stage(scratch, seconds) as stage):
        found = program.measure(row, stage)[program.name]
    return found["cpu"] / found["messages"]


def ratio(builds, row, seconds):
    with ProcessPoolExecutor(2) as pool:
        this, that = pool.map(cpu_of_a_message, builds, [row] * 2,
                              [seconds] * 2)
    return this / that


def print_ratios(wanted):
    kind = {"entities": Entities, "typed": Typed}.get(wanted.systems[0], Troupe)
    builds = kind(wanted.build), kind(wanted.against)
    for one in builds:
        if one.missing():
            raise Failure(f"{one.path} is missing: ninja bench_compare")
    rows = [x for x in wanted.only if ROWS[x].what and not x.endswith(BUSY)]
    if not rows:
        raise Failure("--against is for one-way, request, entry and http")
    print("| CPU of a message, this build / that | median | least | most |\n"
          "|---|---:|---:|---:|")
    for row in rows:
        found = [ratio(builds, row, wanted.seconds)
                 for _ in range(wanted.rounds)]
        print(f"| {row} | {median(found):.3f} | {min(found):.3f} "
              f"| {max(found):.3f} |", flush=True)
