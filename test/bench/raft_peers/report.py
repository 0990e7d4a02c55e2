"""Figures of all rounds as medians, and ratios between systems."""

from statistics import median

# (operation, outstanding, figure, peer): troupe's figure divided by the peer's.
RATIOS = [
    ("write", 1, "p50_us", "libraft"),
    ("write", 1, "p50_us", "fdatasync"),
    *(("write", n, "rate", peer)
      for n in (256, 1024) for peer in ("etcd", "hashicorp", "libraft")),
    *(("linearizable", n, "rate", "etcd") for n in (256, 1024)),
    *(("lease", n, "rate", "linearizable") for n in (256, 1024)),
]


def summary(runs):
    """The median of each figure of each (system, operation, outstanding)."""
    cells = {}
    for x in runs:
        cells.setdefault((x["system"], x["what"], x["outstanding"]),
                         []).append(x)
    return {key: {figure: median(x[figure] for x in rows)
                  for figure in ("rate", "p50_us", "p99_us", "cpu_us", "failed",
                                 "sync_p50_us", "sync_p99_us", "sync3_p50_us")}
            for key, rows in cells.items()}


def ratio(runs, what, outstanding, figure, peer):
    """The median of the ratios within each round; none: not measured."""
    ours, theirs = {}, {}
    for x in runs:
        if x["outstanding"] != outstanding:
            continue
        if x["system"] == "troupe" and x["what"] == what:
            ours[x["round"]] = x[figure]
            if peer == "fdatasync":
                theirs[x["round"]] = x["sync_p50_us"]
        if x["system"] == "troupe" and x["what"] == peer:
            theirs[x["round"]] = x[figure]
        if x["system"] == peer and x["what"] == what:
            theirs[x["round"]] = x[figure]
    both = [ours[i] / theirs[i] for i in ours if theirs.get(i)]
    return median(both) if both else None


def ratios(runs):
    """A row for each ratio that was measured."""
    return [{"what": what, "outstanding": n, "figure": figure, "beside": peer,
             "value": value}
            for what, n, figure, peer in RATIOS
            if (value := ratio(runs, what, n, figure, peer)) is not None]


def print_tables(runs):
    print(f"{'':28} {'system':10} {'a second':>11} {'p50 us':>9}"
          f" {'p99 us':>9} {'CPU us':>8} {'failed':>6}   fdatasync p50, p99 us;"
          " by three at once")
    last = None
    for (system, what, n), x in sorted(
            summary(runs).items(), key=lambda i: (i[0][1:], -i[1]["rate"])):
        first = (what, n) != last
        last = (what, n)
        label = f"{what:12} {n:5} at once" if first else ""
        print(f"{label:28} {system:10} {x['rate']:11,.0f}"
              f" {x['p50_us']:9,.0f} {x['p99_us']:9,.0f} {x['cpu_us']:8.2f}"
              f" {x['failed']:6.0f}   {x['sync_p50_us']:5,.0f}"
              f" {x['sync_p99_us']:7,.0f} {x['sync3_p50_us']:7,.0f}")
    print("\nCPU: of the three nodes together, for each operation. The load runs"
          " inside\nthe leader, for etcd in a process of its own that does not"
          " count.\n")
    rows = ratios(runs)
    if rows:
        print(f"{'troupe':46} {'ratio':>12}")
    for x in rows:
        label = (f"{x['what']}, {x['outstanding']} at once, "
                 f"{x['figure'].removesuffix('_us')} beside {x['beside']}")
        print(f"{label:46} {x['value']:12,.2f}")
    found = summary(runs)
    systems = ("troupe", "libraft", "hashicorp", "etcd")
    print("\n| a second | at once | " + " | ".join(systems) + " |\n" + "|---" * 6)
    for what, n in dict.fromkeys(key[1:] for key in found):
        print(f"| {what} | {n:,} |", *(
            f"{found[x, what, n]['rate']:,.0f} |" if (x, what, n) in found else "|"
            for x in systems))
