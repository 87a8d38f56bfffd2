"""What all requests together have shown about an endpoint."""
import math
from typing import Literal

from .scope import now

SLOW_RESPONSE = 0.05  # no shorter silence counts against an endpoint
MISS_TOLERANCE = 1.0  # for how long calls may run out of time on an endpoint that serves none


class Health:
    """It has no lock, which a fork could inherit. A race can only delay or repeat a failover."""

    def __init__(self) -> None:
        self.responded_at = -math.inf
        self._usual = 0.0  # the average response time; 0 until it is known
        self._dropped_at = -math.inf
        self._unanswered = 0  # the attempts abandoned since the last response
        self._silent_since = math.inf  # when the first of them was sent
        self._missed_since = math.inf  # the first call that ran out of time since one was served

    def responded(self, took: float) -> None:
        """Takes 0 for a response whose delay says nothing about the endpoint."""
        self.responded_at, self._unanswered, self._silent_since = now(), 0, math.inf
        if took:
            self._usual = (7 * (self._usual or took) + took) / 8

    def served(self) -> None:
        self._missed_since = math.inf

    def abandoned(self, sent_at: float, body_size: int) -> Literal["silent", "hanging", None]:
        """Records an attempt whose caller stopped waiting.

        The endpoint is silent if the wait is unusual for it, and hanging if that discredits its idle connections."""
        if self.responded_at > sent_at:
            return None
        self._unanswered += 1
        self._silent_since = min(self._silent_since, sent_at)
        silence = now() - self._silent_since - body_size / 1e6  # at 1 MB/s
        if silence < max(SLOW_RESPONSE, 1.5 * self._usual):
            return None
        return "hanging" if self._unanswered > 1 and 0 < 4 * self._usual <= silence else "silent"

    def missed(self) -> bool:
        """Records a call that ran out of time, and returns whether to try another endpoint."""
        self._missed_since = min(self._missed_since, now())
        if now() - self._missed_since < MISS_TOLERANCE:
            return False
        self._missed_since = math.inf
        return True

    def claim_drop(self, time: float) -> bool:
        """Whether to drop the connections, which is needless if that was done since `time`."""
        if self._dropped_at > time:
            return False
        self._dropped_at, self._unanswered, self._silent_since = now(), 0, math.inf
        return True
