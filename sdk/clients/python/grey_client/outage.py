"""Whether a watch, mirror, lease or lock is cut off from the cluster."""
import logging
import threading
from collections import deque
from collections.abc import Callable
from contextlib import suppress
from functools import partial

from .errors import Error
from .scope import spawn

OnOutage = Callable[[Error | None], object]


class Outage:
    def __init__(self, report: OnOutage | None = None) -> None:
        if report is not None and not callable(report):
            raise TypeError(f"on_outage must be callable, not {report!r}")
        self.error: Error | None = None
        self._report = report
        self._mutex = threading.Lock()
        self._unreported: deque[Error | None] = deque()  # the first is being reported

    def set(self, error: Error | None) -> None:
        """Begins the outage, updates its reason, or ends it. The callback has a thread, and delays no renewal."""
        with self._mutex:
            has_changed, self.error = (error is None) != (self.error is None), error
            if has_changed and (report := self._report):
                self._unreported.append(error)
                if len(self._unreported) == 1:
                    with suppress(RuntimeError):  # no thread can start while the interpreter exits
                        spawn(partial(self._report_all, report))

    def _report_all(self, report: OnOutage) -> None:
        while True:
            try:
                report(self._unreported[0])
            except BaseException:  # sys.exit() would end only this thread, and with it the later callbacks
                logging.getLogger("grey_client").exception("an on_outage callback failed")
            with self._mutex:
                self._unreported.popleft()
                if not self._unreported:
                    return
