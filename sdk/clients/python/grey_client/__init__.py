"""Clients for the Grey Distributed key-value store. Durations are in seconds."""
from .aio import AsyncClient, AsyncLease, AsyncLock, AsyncWatch
from .client import Client
from .data import Event, Item
from .errors import (AccessDenied, BatchFailed, Compacted, ConditionFailed, Error, LockBusy, LockLost,
                     ResultUnavailable, TxnAborted, Unavailable, UnknownOutcome)
from .lease import Lease
from .lock import Lock
from .mirror import Mirror
from .txn import If, Op, OpResult, TxnResult
from .watch import Watch

__all__ = [
    "AccessDenied", "AsyncClient", "AsyncLease", "AsyncLock", "AsyncWatch", "BatchFailed", "Client", "Compacted",
    "ConditionFailed", "Error", "Event", "If", "Item", "Lease", "Lock", "LockBusy", "LockLost", "Mirror", "Op",
    "OpResult", "ResultUnavailable", "TxnAborted", "TxnResult", "Unavailable", "UnknownOutcome", "Watch",
]
