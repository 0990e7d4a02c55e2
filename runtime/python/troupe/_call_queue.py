"""The calls of one channel that have certainly not run. Those of each key stay in
order. A key that holds up the others becomes busy: busy keys take turns, in every
second batch."""

import itertools
from collections import deque
from collections.abc import Iterator

from troupe._protocol import Call


class CallQueue:
    def __init__(self) -> None:
        self._arrived: deque[Call] = deque()
        self._busy: dict[bytes, deque[Call]] = {}  # before the key's arrived calls
        self._last_busy = b""
        # By the last batch. Its calls may still be among the arrived ones.
        self._marked: bytes | None = None
        self._took_busy = True

    def __bool__(self) -> bool:
        return bool(self._arrived) or any(self._busy.values())

    def __iter__(self) -> Iterator[Call]:
        return itertools.chain(*map(self._busy.__getitem__, sorted(self._busy)),
                               self._arrived)

    def push(self, call: Call) -> None:
        self._arrived.append(call)

    def give_back(self, call: Call) -> None:
        """Returns a call that was taken, the last one first."""
        self._busy.get(call.key, self._arrived).appendleft(call)

    def take(self, room: int) -> list[Call]:
        """The calls of one batch, at least one if there is any room."""
        calls: list[Call] = []
        while room > 0 and self and not calls:
            self._took_busy = not self._took_busy
            source = self._pop_busy() if self._took_busy else self._pop_ordinary()
            while room > 0 and (call := next(source, None)):
                calls.append(call)
                room -= call.size()
        return calls

    def _pop_ordinary(self) -> Iterator[Call]:
        while self._arrived:
            if (call := self._arrived.popleft()).key in self._busy:
                self._busy[call.key].append(call)
            else:
                yield call

    def _pop_busy(self) -> Iterator[Call]:
        for key in sorted(self._busy, key=lambda key: (key <= self._last_busy, key)):
            while self._busy[key]:
                yield self._busy[key].popleft()

    def end_batch(self, busy_key: bytes | None) -> None:
        """A batch was answered, and this key, if any, has used it up."""
        self._busy = {key: calls for key, calls in self._busy.items()
                      if calls or key == self._marked}
        self._marked = busy_key
        if busy_key is not None:
            self._busy.setdefault(busy_key, deque())
            if self._took_busy:
                self._last_busy = busy_key

    def drop_expired(self, now: int) -> None:
        for calls in self._arrived, *self._busy.values():
            rest = [call for call in calls if now < call.deadline]
            calls.clear()
            calls += rest
