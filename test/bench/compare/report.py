"""Figures of all rounds as medians, and ratios between systems."""

from collections import namedtuple
from statistics import median

from rows import ROWS

# With `beside`, the value is the ratio to that system's figure.
Headline = namedtuple("Headline", "row figure system beside",
                      defaults=("troupe", None))

HEADLINES = [
    *(Headline("local", "rate", f"troupe, {x}", beside=f"caf, {x}")
      for x in ("one receiver", "1,000 receivers")),
    Headline("one-way", "rate", beside="nats"),
    Headline("one-way", "cpu_us"),
    Headline("one-way-16", "rate", beside="nats"),
    Headline("request-1024", "rate", beside="nats"),
    Headline("request-1024", "cpu_us"),
    Headline("request-1", "p50_us", beside="asio"),
    Headline("entry", "rate"),
    Headline("half-load", "p999_us"),
    Headline("half-load", "p999_us", "troupe, while partitions move"),
    Headline("idle", "kib"),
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


def measured(runs, headline):
    """The median of all rounds, or of the ratios within each."""
    found = {(x["round"], x["system"]): derived(x)[headline.figure]
             for x in runs if x["row"] == headline.row}
    ours = {i: x for (i, system), x in found.items()
            if system == headline.system}
    if headline.beside:
        ours = {i: x / found[i, headline.beside] for i, x in ours.items()
                if (i, headline.beside) in found}
    return median(ours.values()) if ours else None


def headlines(runs):
    out = []
    for x in HEADLINES:
        value = measured(runs, x)
        if value is None:
            continue
        figure = LABELS[x.figure]
        if x.system != "troupe" or x.beside:
            figure += f", {x.system}"
        if x.beside:
            figure += f" / {x.beside}"
        out.append({"row": x.row, "figure": figure, "value": value})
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


def print_columns(runs, columns):
    """One row for each system, and one column for each pair of row and figure."""
    found = cells(runs)
    print("| |", *(f"{row}, {LABELS[x]} |" for row, x in columns))
    print("|---|" + "---:|" * len(columns))
    for system in dict.fromkeys(system for _, system in found):
        print(f"| {system} |", *(shown(found.get((row, system), {}).get(x)) + " |"
                                 for row, x in columns))


def print_tables(runs):
    found = cells(runs)
    for row, kind in ROWS.items():
        rows = {system: x for (at, system), x in found.items() if at == row}
        if rows:
            print_row(kind.title, row, rows)
    rows = headlines(runs)
    if rows:
        print("\n| summary of troupe | measured |\n|---|---:|")
    for x in rows:
        print(f"| {x['row']}: {x['figure']} | {shown(x['value'])} |")
