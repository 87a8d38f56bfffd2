"""Client ids and serials, with which the cluster applies a retried write only once."""
import secrets
import threading
from collections.abc import Iterator
from contextlib import contextmanager

from .errors import Error

WINDOW = 64  # the serials of one client id that the cluster remembers


class Session:
    def __init__(self) -> None:
        self.id = secrets.token_hex(16)
        self.next_serial = 1
        self.in_flight: set[int] = set()

    def has_room(self) -> bool:
        return self.next_serial - min(self.in_flight, default=self.next_serial) < WINDOW


class Sessions:
    """Uses a further client id while a slow write fills the window, so that it delays no other write."""

    def __init__(self) -> None:
        self._mutex = threading.Lock()
        self._sessions: list[Session] = []

    @contextmanager
    def reserve(self) -> Iterator[dict[str, str]]:
        """The headers for all attempts of one write."""
        with self._mutex:
            session = next(filter(Session.has_room, self._sessions), None)
            if session is None:
                session = Session()
                self._sessions.append(session)
            serial = session.next_serial
            session.next_serial += 1
            session.in_flight.add(serial)
        try:
            yield {"Grey-Client-Id": session.id, "Grey-Serial": str(serial)}
        except Error as error:
            if error.code == "session_expired":
                with self._mutex:
                    self._sessions.clear()  # the others have been idle for longer
            raise
        finally:
            with self._mutex:
                session.in_flight.remove(serial)
