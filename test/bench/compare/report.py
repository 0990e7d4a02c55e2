"""Figures of all rounds as medians, and what is asked of them."""

from collections import namedtuple
from statistics import median

from rows import ROWS

Required = namedtuple("Required", "row system figure beside way bound")


def least(row, figure, bound, system="troupe", beside=None):
    return Required(row, system, figure, beside, "least", bound)


def most(row, figure, bound, system="troupe", beside=None):
    return Required(row, system, figure, beside, "most", bound)


# With `beside`, the bound is for the ratio to that system's figure.
REQUIRED = [
    *(least("local", "rate", 0.95, f"troupe, {x}", beside=f"caf, {x}")
      for x in ("one receiver", "1,000 receivers")),
    least("one-way", "rate", 2, beside="nats"),
    most("one-way", "cpu_us", 0.7),
    least("one-way-16", "rate", 3, beside="nats"),
    least("request-1024", "rate", 3, beside="nats"),
    most("request-1024", "cpu_us", 2),
    most("request-1", "p50_us", 1.25, beside="asio"),
    least("entry", "rate", 350_000),
    most("half-load", "p999_us", 2000),
    most("half-load", "p999_us", 10_000, "troupe, while partitions move"),
    most("idle", "kib", 1.5),
]

LABELS = {"rate": "messages/s", "mb": "MB/s", "cpu_us": "CPU us/message",
          "p50_us": "p50 us", "p99_us": "p99 us", "p999_us": "p99.9 us",
          "kib": "KiB", "moves": "moves/s", "stolen": "stolen %"}


def derived(run):
    out = dict(run)
    if "messages" in run:
        out["rate"] = run["messages"] / run["seconds"]
        out["cpu_us"] = run["cpu"] * 1e6 / max(run["messages"], 1)
        if payload := ROWS[run["row"]].options.get("payload"):
            out["mb"] = out["rate"] * payload / 1e6
    return out


def cells(runs):
    """(row, system) -> figure -> the median of all rounds."""
    out = {}
    for x in runs:
        out.setdefault((x["row"], x["system"]), []).append(derived(x))
    return {key: {figure: median(x[figure] for x in found)
                  for figure in (*LABELS, "failed") if figure in found[0]}
            for key, found in out.items()}


def measured(runs, wanted):
    """The median of all rounds, or of the ratios within each."""
    found = {(x["round"], x["system"]): derived(x)[wanted.figure]
             for x in runs if x["row"] == wanted.row}
    ours = {i: x for (i, system), x in found.items()
            if system == wanted.system}
    if wanted.beside:
        ours = {i: x / found[i, wanted.beside] for i, x in ours.items()
                if (i, wanted.beside) in found}
    return median(ours.values()) if ours else None


def verdicts(runs):
    out = []
    for x in REQUIRED:
        value = measured(runs, x)
        if value is None:
            continue
        figure = LABELS[x.figure]
        if x.system != "troupe" or x.beside:
            figure += f", {x.system}"
        if x.beside:
            figure += f" / {x.beside}"
        reached = value >= x.bound if x.way == "least" else value <= x.bound
        out.append({"row": x.row, "figure": figure, "value": value,
                    "required": x.way, "bound": x.bound, "reached": reached})
    return out


def shown(value):
    if not value:
        return ""
    return f"{value:,.0f}" if value >= 1000 else f"{value:.3g}"


def print_row(title, row, rows):
    figures = [f for f in LABELS if any(x.get(f) for x in rows.values())]
    failed = any(x.get("failed") for x in rows.values())
    ours = rows.get("troupe", {}).get("rate")
    head = ["", *(LABELS[f] for f in figures)]
    head += ["failed"] * failed + ["troupe is"] * bool(ours)
    print(f"\n**{row}**: {title}\n")
    print("| " + " | ".join(head) + " |")
    print("|---|" + "---:|" * (len(head) - 1))
    for system, x in rows.items():
        cols = [system, *(shown(x.get(f)) for f in figures)]
        cols += [f"{x.get('failed', 0):.0f}"] * failed
        if ours:
            cols.append("" if system == "troupe"
                        else f"{ours / x['rate']:.3g} times")
        print("| " + " | ".join(cols) + " |")


def print_tables(runs):
    found = cells(runs)
    for row, kind in ROWS.items():
        rows = {system: x for (at, system), x in found.items() if at == row}
        if rows:
            print_row(kind.title, row, rows)
    rows = verdicts(runs)
    if rows:
        print("\n| required of troupe | measured | bound | |\n"
              "|---|---:|---:|---|")
    for x in rows:
        bound = f"at {x['required']} {x['bound']:,}"
        print(f"| {x['row']}: {x['figure']} | {shown(x['value'])} | {bound} | "
              f"{'reached' if x['reached'] else 'SHORT'} |")
