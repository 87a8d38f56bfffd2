"""The retry policy: failover, backoff, and telling "not applied" from "unknown"."""
import os
import weakref
from dataclasses import replace
from typing import Protocol

from .data import Duration, positive_seconds
from .errors import Error, Unavailable, UnknownOutcome, error_for
from .pool import Pool, Route
from .scope import Scope, backoff, current_scope, now
from .sessions import Sessions
from .settings import Settings
from .transport import Failure, Request, Response, send

FIRST_ATTEMPT_TIMEOUT = 2.0
SHORTEST_ATTEMPT_TIMEOUT = 0.25
LONGEST_ATTEMPT_TIMEOUT = 30.0
SHORTEST_CALL_TIMEOUT = 2.5  # past a scope's deadline, a call can still get past one node that hangs
SLOW_RESPONSE = 0.05
TOKEN_GRACE = 3.0  # a rotated token may reach its file a moment after the old one has ended
TOKEN_POLL_INTERVAL = 0.1
TLS_GRACE = 1.0  # an endpoint may lead to other nodes, whose certificates are valid
TRANSIENT_STATUSES = (0, 408, 429, 500, 502, 503, 504)
# These responses also settle earlier attempts: the session recorded them, or every attempt gets them.
CONCLUSIVE_CODES = ("not_found", "condition_failed", "txn_aborted", "bad_request", "too_large", "not_implemented")


class Resource(Protocol):
    def close(self) -> None:
        """Stops the background work."""


class Api:
    def __init__(self, settings: Settings, timeout: Duration) -> None:
        self.timeout = positive_seconds("timeout", timeout)
        self.settings = settings
        self._pools = [Pool(endpoint, settings.tls) for endpoint in dict.fromkeys(settings.endpoints)]
        self._preferred = self._pools[0]
        self._is_closed = False
        self._sessions = Sessions()
        self._resources: list[weakref.ref[Resource]] = []
        _instances.add(self)

    def limit(self, timeout: Duration | None) -> float:
        """The seconds that a call with this `timeout` argument may take."""
        return self.timeout if timeout is None else positive_seconds("timeout", timeout)

    def call(self, request: Request, scope: Scope | None = None, timeout: float | None = None,
             attempt_timeout: float = FIRST_ATTEMPT_TIMEOUT) -> Response:
        scope = scope or current_scope()
        deadline = now() + (timeout or min(self.timeout, max(scope.deadline - now(), SHORTEST_CALL_TIMEOUT)))
        if not request.is_write or request.resend != "in session":
            return self._retry(request, scope, deadline, attempt_timeout)
        while True:
            try:
                with self._sessions.reserve() as session:
                    request = replace(request, headers={**request.headers, **session})
                    return self._retry(request, scope, deadline, attempt_timeout)
            except Error as error:
                # No attempt was applied, so the write can start again in a new session.
                if error.code != "session_expired" or isinstance(error, UnknownOutcome) or now() > deadline:
                    raise

    def fail_over(self, failed: Route) -> None:
        failed.pool.avoid(failed.address)
        if self._preferred is failed.pool:
            self._preferred = self._pools[(self._pools.index(failed.pool) + 1) % len(self._pools)]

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
        for pool in self._pools:
            pool.close_idle()

    def reset_after_fork(self) -> None:
        """Sharing a client id with the parent would make the cluster drop writes as duplicates."""
        self._sessions = Sessions()
        self._resources = []
        for pool in self._pools:
            pool.reset_after_fork()

    def _retry(self, request: Request, scope: Scope, deadline: float, attempt_timeout: float) -> Response:
        pauses = backoff(min(1.0, attempt_timeout / 2))
        may_have_applied, slow_attempts = False, 0
        rejected_at: dict[Pool, float] = {}
        refusal: Failure | None = None  # it explains more than a later connection error
        grace_end: float | None = None  # set while the token is being rejected
        while True:
            scope.check()
            if self._is_closed_for(request):
                raise final_error(Failure("the client is closed", "closed"), may_have_applied, is_transient=False)
            token = self.settings.token.current()
            route, sent_at = Route(self._preferred), now()
            # Every address gets a short attempt before any gets a longer one.
            timeout = attempt_timeout * 2 ** min(slow_attempts // sum(pool.address_count for pool in self._pools), 8)
            timeout = max(min(timeout, deadline - sent_at, LONGEST_ATTEMPT_TIMEOUT), SHORTEST_ATTEMPT_TIMEOUT)
            try:
                return send(route, request, token, timeout, scope)
            except Failure as failure:
                may_have_applied |= request.is_write and failure.may_have_applied
                slow_attempts += now() - sent_at >= 0.75 * timeout
                refusal = failure if failure.status else refusal
                is_hopeless = may_have_applied and request.resend == "never"
                if failure.code == "tls" and not refusal:
                    has_lasted = now() - rejected_at.setdefault(route.pool, now()) > TLS_GRACE
                    is_hopeless |= has_lasted and len(rejected_at) == len(self._pools)
                is_transient = failure.status in TRANSIENT_STATUSES or failure.code == "no_space"
                if failure.status in (401, 403) and self.settings.token.file:
                    if grace_end is None or now() < grace_end:
                        grace_end = grace_end or min(now() + TOKEN_GRACE, deadline - SHORTEST_ATTEMPT_TIMEOUT)
                        if self._await_token(request, token, failure, grace_end, scope):
                            continue
                    if problem := self.settings.token.problem:
                        refusal = Failure(f"{failure}; the token file is unusable: {problem}", failure.code,
                                          failure.status)
                grace_end = None
                if is_transient:
                    self.fail_over(route)
                pause = max(next(pauses), failure.retry_after)
                is_hopeless |= now() + pause >= deadline
                if is_hopeless or not is_transient:
                    error = final_error(refusal or failure, may_have_applied, is_transient)
                    error.retry_after = failure.retry_after
                    raise error from failure.__cause__
            except BaseException:
                # A caller whose own time limit is shorter than an attempt must not stay with a node that hangs.
                if now() - sent_at >= SLOW_RESPONSE:
                    self.fail_over(route)
                raise
            scope.sleep(pause)

    def _await_token(self, request: Request, sent: str | None, denial: Failure, until: float, scope: Scope) -> bool:
        """Whether to repeat a denied request. After a 401, it first waits for another token in the file.

        An unchanged token gets one more attempt at the end, because the node may not have known it yet."""
        if denial.status == 403:
            return self.settings.token.reread() != sent
        while self.settings.token.reread() == sent and now() < until and not self._is_closed_for(request):
            scope.sleep(min(TOKEN_POLL_INTERVAL, until - now()))
        return True

    def _is_closed_for(self, request: Request) -> bool:
        return self._is_closed and not request.is_cleanup


def final_error(last: Failure, may_have_applied: bool, is_transient: bool) -> Error:
    if may_have_applied and last.code not in CONCLUSIVE_CODES:
        return UnknownOutcome(f"the write may or may not have been applied; last error: {last}", last.code, last.status)
    if is_transient:
        return Unavailable(f"no node served the request; last error: {last}", last.code, last.status)
    return error_for(str(last), last.code, last.status)


_instances: weakref.WeakSet[Api] = weakref.WeakSet()


def _reset_after_fork() -> None:
    for api in _instances:
        api.reset_after_fork()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_reset_after_fork)
