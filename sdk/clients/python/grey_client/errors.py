"""The exceptions of this package."""
from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from .txn import OpResult


class Error(Exception):
    """The base class. `code` and `status` are those of the HTTP API's response, if there was one."""

    retry_after = 0.0  # the delay that the last response asked for

    def __init__(self, message: str, code: str = "", status: int = 0) -> None:
        super().__init__(message)
        self.code = code
        self.status = status


class Unavailable(Error):
    """No node served the request in time. It had no effect."""


class UnknownOutcome(Error):
    """The write may have been applied, or may still be. Repeating the call could apply it twice."""


class ResultUnavailable(Error):
    """The write was applied exactly once, but its result was lost."""


class ConditionFailed(Error):
    """The key has another revision, or the lease has ended. Nothing was written."""


class TxnAborted(Error):
    """An operation of the transaction failed. Nothing was written."""


class BatchFailed(Error):
    """Some operations of a batch failed. `results` has the result or the error of each operation."""

    results: list[OpResult | Error | None]


class AccessDenied(Error):
    """The credentials are missing or invalid, or lack a permission."""


class Compacted(Error):
    """The events that a watch has missed are no longer stored."""


class LockBusy(Error):
    """Another client still held the lock after `wait` seconds."""


class LockLost(Error):
    """Another client may hold the lock now."""


class NotFound(Error):
    """Internal: the public methods report a missing key or lease in their result."""


def error_for(message: str, code: str, status: int) -> Error:
    kinds = {"condition_failed": ConditionFailed, "txn_aborted": TxnAborted, "compacted": Compacted,
             "unauthenticated": AccessDenied, "forbidden": AccessDenied, "not_found": NotFound}
    return kinds.get(code, Error)(message, code, status)
