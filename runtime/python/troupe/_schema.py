"""The message types of a region, as a node has served them."""

from typing import Any

from google.protobuf import descriptor_pool, message_factory
from google.protobuf.message import Message

from troupe._dicts import advice
from troupe._errors import CallError
from troupe.proto import client_pb2 as wire


def class_in(pool: Any, name: str) -> type[Message] | None:
    try:
        descriptor = pool.FindMessageTypeByName(name)
    except KeyError:
        return None
    factory: Any = message_factory
    found: type[Message] = (
        factory.GetMessageClass(descriptor) if hasattr(factory, "GetMessageClass")
        else factory.MessageFactory(pool).GetPrototype(descriptor))
    return found


def imported_class(name: str) -> type[Message] | None:
    """The class of a generated module that the program has imported."""
    pools: Any = descriptor_pool
    return class_in(pools.Default(), name)


class Schema:
    def __init__(self, region: str, encoded: bytes) -> None:
        served = wire.Schema.FromString(encoded)
        self.state_type = served.state_type
        self.has_objects = served.objects
        self.methods = [method.type for method in served.methods]
        self._region = region
        pools: Any = descriptor_pool
        self._pool = pools.DescriptorPool()
        for file in served.files:
            self._pool.AddSerializedFile(file)
        self._classes: dict[str, type[Message] | None] = {}

    def find(self, name: str) -> type[Message] | None:
        if not self._classes.get(name) and (found := class_in(self._pool, name)):
            self._classes[name] = found
        return self._classes.get(name)

    def unknown_type(self, name: str) -> CallError:
        return CallError("unknown_type", f"region {self._region!r} has no message "
                         f"{name!r}; {advice(name, self.methods)}")
