"""The retry policy: failover, backoff, and telling "not applied" from "unknown"."""
import os
import weakref
from dataclasses import dataclass, field, replace
from typing import Protocol

from .attempt import FIRST_ATTEMPT_TIMEOUT, Timeouts, Transport
from .data import Duration, positive_seconds
from .errors import Error, Unavailable, UnknownOutcome, error_for
from .failover import Itinerary, Router
from .pool import Pool
from .scope import Scope, backoff, current_scope, now
from .sessions import Sessions
from .settings import Settings
from .slots import current_turn, pause
from .transport import Failure, Request, Response

SHORTEST_ATTEMPT_TIMEOUT = 0.25
LONGEST_ATTEMPT_TIMEOUT = 30.0
SHORTEST_CALL_TIMEOUT = 2.5  # past a scope's deadline, a call can still get past one node that hangs
TOKEN_GRACE = 3.0  # a rotated token may reach its file a moment after the old one has ended
TOKEN_POLL_INTERVAL = 0.1
TLS_GRACE = 1.0  # an endpoint may lead to other nodes, whose certificates are valid
TRANSIENT_STATUSES = (0, 408, 429, 500, 502, 503, 504)
# These responses also settle earlier attempts: the session recorded them, or every attempt gets them.
CONCLUSIVE_CODES = ("not_found", "condition_failed", "txn_aborted", "bad_request", "too_large", "not_implemented")


class Resource(Protocol):
    def close(self) -> None:
        """Stops the background work."""


@dataclass
class Call:
    """The state of one call."""

    scope: Scope
    deadline: float
    attempt_timeout: float
    itinerary: Itinerary
    may_have_applied: bool = False
    slow_attempts: int = 0
    refusals: int = 0
    refusal: Failure | None = None  # the last one; it explains more than a later connection error
    rejected_at: dict[Pool, float] = field(default_factory=dict)  # the first TLS rejection

    def add(self, failure: Failure, pool: Pool, is_write: bool, was_slow: bool) -> None:
        self.may_have_applied |= is_write and failure.may_have_applied
        self.slow_attempts += was_slow
        if failure.status:
            self.refusal, self.refusals = failure, self.refusals + 1
        elif failure.code == "tls":
            self.rejected_at.setdefault(pool, now())


class Api:
    def __init__(self, settings: Settings, timeout: Duration) -> None:
        self.timeout = positive_seconds("timeout", timeout)
        self.settings = settings
        self.router = Router([Pool(endpoint, settings.tls) for endpoint in dict.fromkeys(settings.endpoints)])
        self._transport = Transport(self.router)
        self._is_closed = False
        self._sessions = Sessions()
        self._resources: list[weakref.ref[Resource]] = []
        _instances.add(self)

    def limit(self, timeout: Duration | None) -> float:
        """The seconds that a call with this `timeout` argument may take."""
        return self.timeout if timeout is None else positive_seconds("timeout", timeout)

    def call(self, request: Request, scope: Scope | None = None, timeout: float | None = None,
             attempt_timeout: float = FIRST_ATTEMPT_TIMEOUT, itinerary: Itinerary | None = None) -> Response:
        """`itinerary` continues that of earlier requests."""
        scope = scope or current_scope()
        deadline = now() + (timeout or min(self.timeout, max(scope.deadline - now(), SHORTEST_CALL_TIMEOUT)))
        call = Call(scope, deadline, attempt_timeout, itinerary or Itinerary(self.router))
        if not request.is_write or request.resend != "in session":
            return self._retry(request, call)
        while True:
            try:
                with self._sessions.reserve() as session:
                    return self._retry(replace(request, headers={**request.headers, **session}), call)
            except Error as error:
                # No attempt was applied, so the write can start again in a new session.
                if error.code != "session_expired" or isinstance(error, UnknownOutcome) or now() > call.deadline:
                    raise
                call.refusal = None

    def adopt(self, resource: Resource) -> None:
        """Makes close() close the resource too."""
        self._resources.append(weakref.ref(resource, self._resources.remove))
        if self._is_closed:
            resource.close()
            raise Error("the client is closed", "closed")

    def close(self) -> None:
        self._is_closed = True
        for reference in self._resources.copy():
            if (resource := reference()) is not None:
                resource.close()
        self._transport.close()
        for pool in self.router.pools:
            pool.close_idle()

    def reset_after_fork(self) -> None:
        """Sharing a client id with the parent would make the cluster drop writes as duplicates."""
        self._sessions = Sessions()
        self._resources = []
        self._transport = Transport(self.router)
        for pool in self.router.pools:
            pool.reset_after_fork()

    def _try(self, request: Request, token: str | None, call: Call) -> Response:
        """Makes one attempt, and records it in the call and its itinerary."""
        # Every address gets a short attempt before any gets a longer one.
        rounds = min(call.slow_attempts // self.router.address_count, 8)
        wanted = min(call.attempt_timeout * 2 ** rounds, LONGEST_ATTEMPT_TIMEOUT)
        timeout = max(min(wanted, call.deadline - now()), SHORTEST_ATTEMPT_TIMEOUT)
        timeouts = Timeouts(timeout, max(wanted, FIRST_ATTEMPT_TIMEOUT), call.deadline)
        itinerary, route = call.itinerary, call.itinerary.next()
        proves_health = "consistency" not in request.query  # a node that is cut off serves stale reads too
        try:
            response = self._transport.send(route, request, token, timeouts, call.scope)
        except Failure as failure:
            was_slow = now() - route.sent_at >= 0.75 * timeout
            call.add(failure, route.pool, request.is_write, was_slow)
            if is_transient(failure):
                itinerary.failed(route, failure, was_slow)
            elif proves_health:
                itinerary.served(route)
            raise
        except BaseException:
            itinerary.abandoned(route)
            raise
        finally:
            if turn := current_turn.get():
                turn.end_attempt()
        if proves_health and not request.defers_verdict:
            itinerary.served(route)
        return replace(response, may_be_repeat=True) if call.may_have_applied else response

    def _retry(self, request: Request, call: Call) -> Response:
        try:
            return self._repeat(request, call)
        except BaseException:
            call.itinerary.gave_up()
            raise

    def _repeat(self, request: Request, call: Call) -> Response:
        scope, pauses = call.scope, backoff(min(1.0, call.attempt_timeout / 2))
        grace_end: float | None = None  # set while the token is being rejected
        while True:
            scope.check()
            if self._is_closed_for(request):
                raise final_error(Failure("the client is closed", "closed"), call.may_have_applied, False)
            token = self.settings.token.current()
            try:
                return self._try(request, token, call)
            except Failure as failure:
                if failure.status in (401, 403) and self.settings.token.file:
                    if grace_end is None or now() < grace_end:
                        grace_end = grace_end or min(now() + TOKEN_GRACE, call.deadline - SHORTEST_ATTEMPT_TIMEOUT)
                        if self._await_token(request, token, failure, grace_end, scope):
                            continue
                    if problem := self.settings.token.problem:
                        call.refusal = Failure(f"{failure}; the token file is unusable: {problem}", failure.code,
                                               failure.status)
                grace_end = None
                error = final_error(call.refusal or failure, call.may_have_applied, is_transient(failure))
                error.retry_after, error.__cause__ = failure.retry_after, failure.__cause__
                if not is_transient(failure):
                    raise error from error.__cause__
                call.itinerary.on_failure(error)
                delay = max(next(pauses), failure.retry_after)
                if self._is_hopeless(request, failure, call) or now() + delay >= call.deadline:
                    raise error from error.__cause__
            if not self._pause(delay, call):
                raise error

    def _is_hopeless(self, request: Request, failure: Failure, call: Call) -> bool:
        if failure.code == "tls" and not call.refusal and len(call.rejected_at) == len(self.router.pools):
            if now() - max(call.rejected_at.values()) > TLS_GRACE:
                return True
        return call.may_have_applied and request.resend == "never"

    def _pause(self, seconds: float, call: Call) -> bool:
        """False if the deadline passes while an AsyncClient's call waits for its next attempt."""
        pause(call.scope, seconds)
        if (turn := current_turn.get()) and call.refusal and call.refusals > 1:
            deadline = turn.await_retry(call.scope, call.deadline, call.refusal.status)
            call.scope.check()
            if deadline is None:
                return False
            call.deadline = deadline
        return True

    def _await_token(self, request: Request, sent: str | None, denial: Failure, until: float, scope: Scope) -> bool:
        """Whether to repeat a denied request. After a 401, it first waits for another token in the file.

        An unchanged token gets one more attempt at the end, because the node may not have known it yet."""
        if denial.status == 403:
            return self.settings.token.reread() != sent
        while self.settings.token.reread() == sent and now() < until and not self._is_closed_for(request):
            pause(scope, min(TOKEN_POLL_INTERVAL, until - now()))
        return True

    def _is_closed_for(self, request: Request) -> bool:
        return self._is_closed and not request.is_cleanup


def is_transient(failure: Failure) -> bool:
    return failure.status in TRANSIENT_STATUSES or failure.code == "no_space"


def final_error(last: Failure, may_have_applied: bool, is_retryable: bool) -> Error:
    if may_have_applied and last.code not in CONCLUSIVE_CODES:
        return UnknownOutcome(f"the write may or may not have been applied; last error: {last}", last.code, last.status)
    if is_retryable:
        return Unavailable(f"no node served the request; last error: {last}", last.code, last.status)
    return error_for(str(last), last.code, last.status)


_instances: weakref.WeakSet[Api] = weakref.WeakSet()


def _reset_after_fork() -> None:
    for api in _instances:
        api.reset_after_fork()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_reset_after_fork)
