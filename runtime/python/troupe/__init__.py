"""A client for troupe clusters, blocking (`Client`) or for asyncio (`AsyncClient`).

    with troupe.Client("127.0.0.1:8101") as client:
        balance = client.call("wallet", "alice", "wallet.Deposit", {"cents": 5})
"""

from troupe._async_client import AsyncClient, Item, Page
from troupe._blocking_client import Client
from troupe._errors import CallError, OutcomeUnknown, Rejected
from troupe._options import Options

__all__ = ["AsyncClient", "CallError", "Client", "Item", "Options", "OutcomeUnknown",
           "Page", "Rejected"]
