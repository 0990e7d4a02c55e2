"""Converts between protobuf messages and plain Python values.

Unlike protobuf's JSON mapping, this keeps 64-bit numbers, bytes and the keys of maps
as they are. Enums are their names. Only protobuf's well-known types, such as
Timestamp, have their JSON form.
"""

import contextlib
import difflib
from collections.abc import Iterable, Mapping
from typing import Any

from google.protobuf import json_format
from google.protobuf.message import DecodeError

from troupe._errors import CallError


def advice(written: str, names: Iterable[str]) -> str:
    known = list(names)
    by_short_name = {name.rpartition(".")[2].lower(): name for name in known}
    short = written.rpartition(".")[2].lower()
    if near := difflib.get_close_matches(short, by_short_name, 1):
        return f"did you mean {by_short_name[near[0]]!r}?"
    return "it has " + (", ".join(known[:20]) or "none")


def _is_repeated(field: Any) -> bool:
    if hasattr(field, "is_repeated"):  # newer versions of protobuf have no `label`
        return bool(field.is_repeated)
    return bool(field.label == field.LABEL_REPEATED)


def _map_value(field: Any) -> Any:
    is_map = field.message_type and field.message_type.GetOptions().map_entry
    return field.message_type.fields_by_name["value"] if is_map else None


def _is_well_known(message: Any) -> bool:
    return bool(message.DESCRIPTOR.file.package == "google.protobuf")


def _plain(field: Any, value: Any) -> Any:
    if field.message_type:
        return to_dict(value)
    if field.enum_type and value in field.enum_type.values_by_number:
        return field.enum_type.values_by_number[value].name
    return value


def to_dict(message: Any) -> Any:
    """A field that can be absent is None if it is. A well-known type that has no
    JSON form, such as an Any of an unknown type, is shown by its fields."""
    if _is_well_known(message):
        with contextlib.suppress(TypeError, ValueError, OverflowError, DecodeError,
                                 json_format.Error):
            return json_format.MessageToDict(
                message, descriptor_pool=message.DESCRIPTOR.file.pool)
    out: dict[str, Any] = {}
    for field in message.DESCRIPTOR.fields:
        name, value = field.name, getattr(message, field.name)
        if element := _map_value(field):
            out[name] = {key: _plain(element, value[key]) for key in sorted(value)}
        elif _is_repeated(field):
            out[name] = [_plain(field, one) for one in value]
        elif field.has_presence and not message.HasField(name):
            out[name] = None
        else:
            out[name] = _plain(field, value)
    return out


def _scalar(field: Any, value: Any) -> Any:
    if field.enum_type and isinstance(value, str):
        names = field.enum_type.values_by_name
        if value not in names:
            raise ValueError(f"{field.enum_type.full_name} has no value {value!r}; "
                             + advice(value, names.keys()))
        return names[value].number
    return value


def _fill_field(message: Any, field: Any, value: Any) -> None:
    target = getattr(message, field.name)
    if element := _map_value(field):
        for key, one in dict(value).items():
            if element.message_type:
                fill(target[key], one)
            else:
                target[key] = _scalar(element, one)
    elif _is_repeated(field):
        if isinstance(value, (str, bytes, Mapping)):
            raise TypeError("it takes a list")
        for one in value:
            if field.message_type:
                fill(target.add(), one)
            else:
                target.append(_scalar(field, one))
    elif (other := field.containing_oneof
          and message.WhichOneof(field.containing_oneof.name)):
        raise ValueError(f"it excludes {other!r}")
    elif field.message_type:
        target.SetInParent()
        fill(target, value)
    else:
        setattr(message, field.name, _scalar(field, value))


def fill(message: Any, values: Any) -> None:
    """Takes the names of the schema or of JSON. None leaves a field unset."""
    kind = message.DESCRIPTOR
    subject = kind.full_name
    try:
        if _is_well_known(message):
            json_format.ParseDict(values, message, descriptor_pool=kind.file.pool)
            return
        if not isinstance(values, Mapping):
            raise TypeError(f"it takes a dict, not {type(values).__name__}")
        for name, value in values.items():
            field = kind.fields_by_name.get(name) or next(
                (one for one in kind.fields if one.json_name == name), None)
            subject = (field or kind).full_name
            if not field:
                raise ValueError(f"there is no field {name!r}; "
                                 + advice(name, kind.fields_by_name.keys()))
            if value is not None:
                _fill_field(message, field, value)
    except (TypeError, ValueError, json_format.Error) as error:
        raise CallError("malformed_message", f"{subject}: {error}") from None
