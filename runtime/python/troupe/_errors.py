"""The exceptions that calls and watches raise."""

from typing import Any


class CallError(Exception):
    """A call has failed. Unless it is an `OutcomeUnknown`, it has had no effect, or
    a handler of a partition actor or a procedure has failed."""

    def __init__(self, code: str, text: str) -> None:
        super().__init__(f"{code}: {text}")
        self.code = code
        self.text = text

    def __reduce__(self) -> tuple[Any, ...]:
        return type(self), (self.code, self.text)


class Rejected(CallError):
    """A handler or procedure has refused the call with `troupe::reject`."""


class OutcomeUnknown(CallError):
    """The call may or may not have taken effect."""


def error_for(code: str, text: str) -> CallError:
    kinds = {"rejected": Rejected, "outcome_unknown": OutcomeUnknown}
    return kinds.get(code, CallError)(code, text)
