"""One attempt of a request, on a pooled connection."""
from __future__ import annotations

import math
import re
import ssl
import threading
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from http.client import HTTPException
from urllib.parse import quote

from .connection import Connection
from .data import Data, duration, to_bytes
from .failover import Router
from .pool import Route, is_interrupt
from .scope import Scope, now, spawn
from .transport import Failure, Request, Response, refusal

FIRST_ATTEMPT_TIMEOUT = 2.0
TIMEOUT_STEPS = 8  # a pause of the process counts as one, so that a response that has arrived is still read
MAX_BACKGROUND_REQUESTS = 64
SLOWEST_UPLOAD = 8 << 10  # bytes per second
LARGE_BODY = 2 * SLOWEST_UPLOAD
LARGEST_WRITE_GAP = 2 << 20  # a blocked writer wakes up when the kernel has sent at most this much
LONGEST_UPLOAD = 30.0  # a node waits this long for a whole request
TLS_REJECTION = re.compile("CERTIFICATE|UNKNOWN_CA|WRONG_VERSION")


@dataclass(frozen=True)
class Timeouts:
    timeout: float = FIRST_ATTEMPT_TIMEOUT  # the silence that the call tolerates
    patience: float = FIRST_ATTEMPT_TIMEOUT  # the silence that counts against the endpoint; at least `timeout`
    deadline: float = math.inf  # it ends even an upload that makes progress


class Exchange:
    """One HTTP request, which can outlive its call."""

    def __init__(self, route: Route, request: Request, timeouts: Timeouts) -> None:
        self.route = route
        self.request = request
        self.timeouts = timeouts
        self.size = len(request.body or b"")
        self.is_large = self.size > LARGE_BODY
        self.connection: Connection | None = None

    def start(self, token: str | None, scope: Scope) -> Connection:
        connection = self.route.pool.take(self.route, self.timeouts.timeout)
        if scope.is_cancelled:
            self.route.pool.give_back(connection)
            scope.check()
        self.connection = connection
        # The node gives up first, so that its reason arrives.
        query: dict[str, Data] = {**self.request.query, "timeout": duration(self.timeouts.timeout * 0.8)}
        parameters = "&".join(f"{name}={quote(to_bytes(query[name]), safe='')}" for name in query)
        headers = {**self.request.headers, **({"Authorization": f"Bearer {token}"} if token else {})}
        if self.is_large:
            headers["Expect"] = "100-continue"  # the body does not wait for it
        connection.is_confirmed = False
        connection.http.request(self.request.method, f"{self.request.path}?{parameters}", self.request.body, headers)
        connection.socket.setblocking(False)
        return connection

    def await_response(self, connection: Connection, silence: float, scope: Scope, probe: Callable[[], None]) -> bool:
        """Sends the request. False after a silence, a cancellation or the deadline.

        Megabytes can drain from buffers unseen, so for a while the node's responses to other requests, or to
        probes, count as the progress of a large request. They say nothing about this connection, so they count
        only after 100 Continue has arrived on it."""
        quiet, accepted_at, health = 0, now(), self.route.pool.health
        seen, is_confirmed = health.responded_at, False
        deadline = max(self.timeouts.deadline, now() + silence) if self.is_large else math.inf
        while quiet < TIMEOUT_STEPS and not scope.is_cancelled and now() < deadline:
            if connection.send_some():
                quiet, accepted_at = 0, now()
            if connection.wait(silence / TIMEOUT_STEPS):
                if connection.receive_some():
                    return True
                if self.is_large and connection.is_confirmed and not is_confirmed:
                    quiet, is_confirmed = 0, True
            elif health.responded_at > seen and now() - accepted_at + silence < self._hidden_progress(connection):
                quiet, seen = 0, health.responded_at
            elif (quiet := quiet + 1) == 2 and is_confirmed:
                probe()
        return not scope.is_cancelled and connection.receive_some()

    def receive(self, connection: Connection, scope: Scope) -> Response:
        """Reads a response that has begun, and gives up the connection unless that is a stream."""
        pool, took = self.route.pool, now() - self.route.sent_at
        connection.socket.settimeout(self.timeouts.timeout)
        with scope.on_cancel(connection.interrupt):
            http = connection.http.getresponse()
            if http.length is None and not http.chunked and not self.request.is_stream:
                http.close()
                raise HTTPException("the response is truncated")  # http.client accepts an incomplete header
            pool.health.responded(0 if self.is_large or http.status > 412 else took)
            is_streaming = self.request.is_stream and http.status == 200
            response = Response(self.route, self.route.sent_at, connection, http, b"" if is_streaming else http.read())
        if is_streaming:
            return response
        self.connection = None
        if http.will_close or self.route.is_fresh or connection.wire.unsent:
            connection.close()
        else:
            pool.give_back(connection)
        return response

    def close(self) -> None:
        if self.connection:
            self.connection.close()

    def _hidden_progress(self, connection: Connection) -> float:
        """For how long buffers can hide the progress of an upload that a node would still accept."""
        if not (self.is_large and connection.is_confirmed):
            return 0
        share = min(LARGEST_WRITE_GAP / self.size, 1) if connection.wire.unsent else 1
        return min(self.size / SLOWEST_UPLOAD, LONGEST_UPLOAD * share)


class Transport:
    def __init__(self, router: Router) -> None:
        self._router = router
        self._background = threading.Semaphore(MAX_BACKGROUND_REQUESTS)
        self._life = Scope()

    def close(self) -> None:
        """Ends the requests in the background."""
        self._life.cancel()

    def send(self, route: Route, request: Request, token: str | None, timeouts: Timeouts, scope: Scope) -> Response:
        """Returns a 2xx response, or raises Failure."""
        exchange = Exchange(route, request, timeouts)
        try:
            # The thread may notice a cancellation only after the application's next call has begun.
            with scope.on_cancel(lambda: self._router.abandoned(route, exchange.size)):
                connection = exchange.start(token, scope)
                has_begun = exchange.await_response(connection, timeouts.timeout, scope, lambda: self._probe(route))
            response = exchange.receive(connection, scope) if has_begun else None
        except BaseException as error:
            exchange.close()
            if isinstance(error, (OSError, HTTPException)) and not is_interrupt(error, route.sent_at, timeouts.timeout):
                scope.check()
                raise self._failure(exchange, error) from error
            if not scope.is_cancelled:
                self._router.abandoned(route, exchange.size)
            if exchange.connection:
                self._probe(route)
            raise
        if response is None:
            timeout = TimeoutError("timed out")
            raise self._failure(exchange, timeout, scope, is_intact=True) from timeout
        if response.http.status >= 300:
            raise refusal(response)
        return response

    def _failure(self, exchange: Exchange, error: Exception, scope: Scope | None = None,
                 is_intact: bool = False) -> Failure:
        """Also disposes of the exchange. Raises Cancelled instead if the scope is."""
        route, timeouts = exchange.route, exchange.timeouts
        is_rejected = isinstance(error, ssl.SSLError) and TLS_REJECTION.search(str(error))
        failure = Failure(f"{route.pool.endpoint}: {error}", "tls" if is_rejected else "",
                          may_have_applied=bool(exchange.connection and not is_rejected))
        is_cancelled = bool(scope and scope.is_cancelled)
        is_impatient = timeouts.timeout < timeouts.patience or (exchange.is_large and now() > timeouts.deadline)
        failure.was_abandoned = is_cancelled or (is_impatient and isinstance(error, TimeoutError))
        if not failure.was_abandoned:
            exchange.close()
            return failure
        # A small request finishes in the background. That saves its connection, which a short deadline may
        # leave no time to replace, and shows whether the node responds.
        if not is_intact or exchange.is_large or exchange.request.is_stream or not self._linger(exchange):
            exchange.close()
            self._probe(route)
        if scope and is_cancelled:
            scope.check()
        self._router.abandoned(route, exchange.size)
        return failure

    def _probe(self, route: Route) -> None:
        """Asks in the background whether a node responds, and leaves a connection in the pool."""
        self._linger(Exchange(Route(route.pool), Request("GET", "/healthz"), Timeouts()))

    def _linger(self, exchange: Exchange) -> bool:
        """Finishes the exchange in a thread, unless there are too many."""
        if self._life.is_cancelled or not self._background.acquire(blocking=False):
            return False
        with suppress(RuntimeError):  # no thread can start while the interpreter exits
            spawn(lambda: self._finish(exchange)).add_done_callback(lambda _: self._background.release())
            return True
        self._background.release()
        return False

    def _finish(self, exchange: Exchange) -> None:
        try:
            with suppress(OSError, HTTPException):
                connection = exchange.connection or exchange.start(None, self._life)
                silence = max(exchange.route.sent_at + exchange.timeouts.patience - now(), 0.01)
                if exchange.await_response(connection, silence, self._life, lambda: None):
                    exchange.receive(connection, self._life)
            self._router.silent(exchange.route)
        finally:
            exchange.close()
