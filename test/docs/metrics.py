"""The table of metrics.

Many metrics are registered on first use, so no running node lists them all. They are
read from the sources, and the result is checked against a node's /metrics.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import source
from pages import GeneratorError, Table, code, require_same, sentence
from sample import Node

TYPES = {"count": "counter", "sum": "counter", "level": "gauge",
         "distribution": "histogram"}
METHOD = rf"(?:\.|->)({'|'.join(TYPES)}|computed)(?=\()"
# The first literal is the name, and the second is the help text.
CALL = re.compile(rf'(?:{METHOD}|\b(\w+))\(\s*"(\w+)",\s*({source.LITERALS})[,)]')
NAME = re.compile(r'"((?:troupe|process)_\w*)"')
LABEL = re.compile(r'\{"(\w+)",')


@dataclass(frozen=True)
class Metric:
    name: str
    type: str
    labels: tuple[str, ...]
    help: str


def wrapped_call(text: str, helper: str) -> tuple[str, str]:
    """Returns the registry method and arguments that a local lambda passes on."""
    if start := re.search(rf"auto {helper} = \[[^;]*?\) (?=\{{)", text):
        body = source.enclosed(text, start.end())
        if call := re.search(METHOD, body):
            return call[1], source.enclosed(body, call.end())
        if inner := re.match(r"\s*(\w+)\(", body):
            return wrapped_call(text, inner[1])
    raise GeneratorError(f"cannot tell how {helper}() registers a metric")


def parse(text: str, call: re.Match[str]) -> Metric:
    method, helper, name, literals = call.groups()
    arguments = source.enclosed(text, call.start())
    last = arguments.rpartition(",")[2].strip()
    variable = text.rfind(f"labels {last}{{", 0, call.start())
    if variable >= 0:
        arguments += source.enclosed(text, variable)
    if helper:
        method, forwarded = wrapped_call(text, helper)
        arguments += forwarded
    computed = "counter" if name.endswith("_total") else "gauge"
    labels = tuple(LABEL.findall(arguments))
    kind = TYPES.get(method, computed)
    return Metric(name, kind, labels, source.string_value(literals))


def registered_in(path: Path) -> list[Metric]:
    text = source.read(path)
    names = set(NAME.findall(text))
    found = [parse(text, c) for c in CALL.finditer(text) if c[1] or c[3] in names]
    if missed := names - {metric.name for metric in found}:
        raise GeneratorError(f"{path}: no registration found for {sorted(missed)}")
    return found


def node_sources() -> Iterator[Path]:
    for folder in ("cluster", "actors", "runtime"):
        for path in sorted((source.ROOT / folder).rglob("*.[ch]pp")):
            if not path.is_relative_to(source.ROOT / "runtime/ctl"):
                yield path


def check_against(exported: str, known: dict[str, Metric]) -> None:
    families = re.findall(r"^# TYPE (\w+) (\w+)\n([^#\n].*)?", exported, re.MULTILINE)
    if not families:
        raise GeneratorError("the node exports no metrics")
    for name, kind, series in families:
        if name not in known or known[name].type != kind:
            raise GeneratorError(f"the {kind} {name} was not found in the sources")
        if series:
            labels = set(re.findall(r'(\w+)="', series)) - {"le"}
            require_same(f"the labels of {name}", labels, known[name].labels)


def table(node: Node) -> Table:
    known: dict[str, Metric] = {}
    for path in node_sources():
        for metric in registered_in(path):
            if known.setdefault(metric.name, metric) != metric:
                raise GeneratorError(f"{metric.name} is registered in two ways")
    check_against(node.request("/metrics")[1], known)
    rows = [
        [code(name), metric.type, code(*metric.labels), sentence(metric.help)]
        for name, metric in sorted(known.items())
    ]
    return Table(["Metric", "Type", "Labels", "Description"], rows)
