"""The table of health conditions, from their declarations."""

import re

import source
from pages import GeneratorError, Table, code

TEXT = rf"\s*({source.LITERALS}|\w+\.\w+)"


def table() -> Table:
    header = source.read("runtime/health/conditions.hpp")
    texts: dict[str, str] = {}
    rows = []
    for name, severity, *both in re.findall(
            rf"\nTROUPE_CONDITION\(\s*(\w+),\s*(\w+),{TEXT},{TEXT}\);", header):
        rows.append([code(name), severity])
        for part, text in zip(("what", "remedy"), both):
            texts[f"{name}.{part}"] = texts.get(text) or re.sub(
                r"\{(\w+)\}", r"`\1`", source.string_value(text)).replace("``", "` `")
            rows[-1].append(texts[f"{name}.{part}"])
    if len(rows) != header.count("\nTROUPE_CONDITION("):
        raise GeneratorError("a health condition cannot be parsed")
    return Table(["Condition", "Severity", "Message", "Remedy"], sorted(rows))
