"""Counts the requests that a test had to repeat, so that retries cannot hide a cluster that often fails them."""
import collections
import threading


class RetryLog:
    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._errors: list[str] = []  # the first error of each repeated request
        self._retries = 0

    def add(self, first_error: str, retries: int) -> None:
        with self._lock:
            self._errors.append(first_error)
            self._retries += retries

    def take(self) -> tuple[int, str]:
        """Returns the number of repeated requests since the last call, and a description of them."""
        with self._lock:
            errors, retries = self._errors, self._retries
            self._errors, self._retries = [], 0
        common = "; ".join(f"{count} x {error[:160]}" for error, count in collections.Counter(errors).most_common(3))
        return len(errors), f"{len(errors)} requests needed {retries} retries: {common}"
