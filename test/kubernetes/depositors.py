"""Clients that deposit single cents through the Service, and check every balance."""

import http.client
import itertools
import json
import select
import ssl
import time
from collections.abc import Callable

import troupe
from control_plane import NAMESPACE
from sandbox import STATE, in_background

CERTS = STATE / "certs"
SERVICE = f"wallet.{NAMESPACE}.svc:8101"
WALLETS = 16


class HttpCaller:
    """Never repeats a request."""

    def __init__(self, token: str, keeps_alive: bool, address: str = SERVICE) -> None:
        self._headers = {"Authorization": f"Bearer {token}"} if token else {}
        self._keeps_alive = keeps_alive
        self._connection = http.client.HTTPSConnection(
            address, timeout=20,
            context=ssl.create_default_context(cafile=CERTS / "ca.pem"))

    def deposit(self, key: str) -> int:
        connection = self._connection
        # Like any connection pool, discard a connection that the server has closed.
        if connection.sock and select.select([connection.sock], [], [], 0)[0]:
            connection.close()
        is_reusable = False
        try:
            connection.request(
                "POST", f"/v1/regions/wallet/call/wallet.Deposit?key={key}",
                '{"cents": 1}', self._headers)
            response = connection.getresponse()
            body = response.read().decode()
            if response.status != 200:
                raise http.client.HTTPException(f"{response.status} {body}")
            is_reusable = self._keeps_alive
            return int(json.loads(body)["cents"])
        finally:
            if not is_reusable:
                connection.close()


class PythonCaller:
    def __init__(self, token: str, direct: bool) -> None:
        self._client = troupe.Client(troupe.Options(
            f"https://{SERVICE}", direct, token, ca=str(CERTS / "ca.pem")))

    def deposit(self, key: str) -> int:
        reply = self._client.call("wallet", key, "wallet.Deposit", {"cents": 1})
        return int(reply["cents"])


class Depositor:
    """The only writer of its wallets, so it knows what each balance may be."""

    def __init__(self, name: str, deposit: Callable[[str], int]) -> None:
        self.name = name
        self.acknowledged = 0
        self.failures: list[str] = []
        self.wrong_balances: list[str] = []
        self._deposit = deposit
        self._balances = {f"{name}-{i}": 0 for i in range(WALLETS)}
        self._attempts = dict(self._balances)
        #: The wallets without a checked balance since `begin_audit`.
        self.unchecked: set[str] = set()
        self.start()

    def start(self) -> None:
        self._is_stopped = False
        self._thread = in_background(self._run)

    def begin_audit(self) -> None:
        self.unchecked = set(self._balances)

    def stop(self) -> None:
        self._is_stopped = True
        self._thread.join()

    def _run(self) -> None:
        keys = itertools.cycle(self._balances)
        while not self._is_stopped:
            self._deposit_and_check(next(keys))
            time.sleep(0.1)

    def _deposit_and_check(self, key: str) -> None:
        unchecked = self.unchecked
        self._attempts[key] += 1
        try:
            balance = self._deposit(key)
        except (OSError, http.client.HTTPException, troupe.CallError) as error:
            self.failures.append(f"{time.strftime('%T', time.gmtime())} {error!r}")
            # A refused connection is certain to have had no effect.
            self._attempts[key] -= isinstance(error, ConnectionRefusedError)
            return
        if not self._balances[key] < balance <= self._attempts[key]:
            self.wrong_balances.append(
                f"{key} went from {self._balances[key]} to {balance}, "
                f"after {self._attempts[key]} attempts")
        self._balances[key] = balance
        self.acknowledged += 1
        unchecked.discard(key)
