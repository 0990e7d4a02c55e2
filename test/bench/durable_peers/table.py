"""Figures of all rounds as medians, in Markdown, and their ratios."""

import os
import subprocess
from statistics import median

WHAT = {
    "troupe": "troupe, 3 nodes, 3 copies",
    "least": "least: its actors, sockets and syncs alone",
    "postgresql": "PostgreSQL, 1 node, 64 clients",
    "etcd": "etcd, 3 nodes",
    "jetstream": "NATS JetStream, 3 nodes, 3 copies",
    "redis": "Redis, 1 node, appendfsync always",
}
PEERS = ("postgresql", "etcd", "jetstream", "redis")


def machine(scratch):
    """One line on what this ran on, and how busy that was before."""
    with open("/proc/cpuinfo") as text:
        models = [x.split(":")[1].strip() for x in text
                  if x.startswith("model name")]
    disk = subprocess.run(["findmnt", "-nfo", "FSTYPE,SOURCE", "-T", scratch],
                          capture_output=True, text=True).stdout.split()
    return (f"{os.cpu_count()} processors ({models[0] if models else '?'}), "
            f"{' on '.join(disk) or 'a disk'}; load before: "
            f"{os.getloadavg()[0]:.1f}")


def of(runs, system, figure):
    return [x[figure] for x in runs if x["system"] == system and figure in x]


def ratio(runs, peer):
    """The median of the ratios within each round; none: not measured."""
    rates = {(x["round"], x["system"]): x["rate"] for x in runs}
    both = [rate / rates[i, peer] for (i, system), rate in rates.items()
            if system == "troupe" and rates.get((i, peer))]
    return median(both) if both else None


def ratios(runs):
    return [{"beside": peer, "value": value} for peer in PEERS
            if (value := ratio(runs, peer)) is not None]


def cell(values, form):
    return format(median(values), form) if values else ""


def print_report(on, runs, skipped):
    print(f"Events of 100 bytes, synced before they are acknowledged, 1,024 at "
          f"once.\n{on}.\n")
    print("| | events/s | CPU us each | the load's cores | failed |\n"
          "|---|" + "---:|" * 4)
    for name, what in WHAT.items():
        rates = of(runs, name, "rate")
        if not rates:
            continue
        row = [what, cell(rates, ",.0f"), cell(of(runs, name, "cpu_us"), ".1f"),
               cell(of(runs, name, "load_cores"), ".2f"),
               str(sum(of(runs, name, "failed")))]
        print("| " + " | ".join(row) + " |")
    print("\nCPU: of the three nodes; for troupe and least, with the load. The "
          "load's cores:\nwhat the process that sends used; near 1 it is the "
          "limit, not the system.")
    for own in ("troupe", "least"):
        one = of(runs, own, "one_p50_us")
        if one:
            sync = median(of(runs, own, "sync_p50_us"))
            print(f"\n{own}, one event at a time: p50 {median(one):,.0f} us, "
                  f"p99 {cell(of(runs, own, 'one_p99_us'), ',.0f')} us. One "
                  f"fdatasync of 4 KiB: p50 {sync:,.0f} us.")
    for name, why in skipped.items():
        print(f"\nSkipped: {WHAT[name]}: {why}")
