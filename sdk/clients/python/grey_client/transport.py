"""One attempt of a request, on a pooled connection."""
import json
import math
import re
import ssl
from collections.abc import Generator, Mapping
from contextlib import closing, suppress
from dataclasses import dataclass, field
from http.client import HTTPException, HTTPResponse
from typing import Literal
from urllib.parse import quote

from .data import Data, Json, duration, to_bytes
from .errors import Error
from .pool import Connection, Route, is_interrupt
from .scope import Scope, now
from .settings import Endpoint

TLS_REJECTION = re.compile("CERTIFICATE|UNKNOWN_CA|WRONG_VERSION")


@dataclass(frozen=True)
class Request:
    method: str
    path: str
    query: Mapping[str, Data] = field(default_factory=dict)
    headers: Mapping[str, str] = field(default_factory=dict)
    body: bytes | None = None
    is_write: bool = False
    is_stream: bool = False
    is_cleanup: bool = False  # it is sent even while the client closes
    resend: Literal["in session", "freely", "never"] = "in session"  # a write that may have been applied


class Failure(Exception):
    """A failed attempt. The status is 0 if there was no complete response."""

    def __init__(self, message: str, code: str = "", status: int = 0, *, may_have_applied: bool = False,
                 retry_after: float = 0) -> None:
        super().__init__(message)
        self.code = code
        self.status = status
        self.may_have_applied = may_have_applied
        self.retry_after = retry_after


@dataclass(frozen=True)
class Response:
    route: Route
    sent_at: float
    connection: Connection
    http: HTTPResponse
    body: bytes

    @property
    def endpoint(self) -> Endpoint:
        return self.route.pool.endpoint

    def age(self) -> float:
        age_ms = self.http.getheader("Grey-Age-Ms", "")
        return int(age_ms) / 1000 if age_ms.isdecimal() else math.inf

    def json(self) -> Json:
        try:
            return dict(json.loads(self.body))
        except (TypeError, ValueError):
            raise Error(f"the response of {self.endpoint} is not JSON; is it a Grey node?") from None

    def revision(self) -> int:
        if etag := re.fullmatch(r'(?:W/)?"(\d+)"', self.http.getheader("ETag", "")):
            return int(etag[1])
        raise Error(f"the response of {self.endpoint} has no revision; is it a Grey node?")

    def lines(self, scope: Scope, silence: float) -> Generator[Json, None, None]:
        """The documents of a stream, until it ends, breaks, or is silent for too long."""
        with closing(self.connection), self.http, scope.on_cancel(self.connection.interrupt):
            with suppress(OSError, HTTPException, json.JSONDecodeError):
                self.connection.socket.settimeout(silence)
                while (line := self.http.readline()).endswith(b"\n"):
                    yield json.loads(line)


def refusal(response: Response) -> Failure:
    status, deleted = response.http.status, 0
    try:
        document = json.loads(response.body)
        code, message, deleted = document["error"]["code"], document["error"]["message"], document.get("deleted")
    except (KeyError, TypeError, ValueError):
        code, message = "", f"{response.endpoint} responded with {status} {response.http.reason}"
    retry_after = response.http.getheader("Retry-After", "")
    # A proxy can fail after it has forwarded the request.
    may_have_applied = code in ("unknown_outcome", "internal") or (not code and status >= 500) or bool(deleted)
    return Failure(message, code, status, may_have_applied=may_have_applied,
                   retry_after=int(retry_after) if retry_after.isdecimal() else 0)


def send(route: Route, request: Request, token: str | None, timeout: float, scope: Scope) -> Response:
    """Returns a 2xx response, or raises Failure."""
    sent_at, connection = now(), None
    try:
        connection = route.pool.take(route, timeout)
        with scope.on_cancel(connection.interrupt):
            http = exchange(connection, request, token, timeout)
            is_streaming = request.is_stream and http.status == 200
            response = Response(route, sent_at, connection, http, b"" if is_streaming else http.read())
    except BaseException as error:
        if connection:
            connection.close()
        if not isinstance(error, (OSError, HTTPException)) or is_interrupt(error, sent_at, timeout):
            raise
        scope.check()
        is_rejected = isinstance(error, ssl.SSLError) and TLS_REJECTION.search(str(error))
        raise Failure(f"{route.pool.endpoint}: {error}", "tls" if is_rejected else "",
                      may_have_applied=bool(connection and not is_rejected)) from error
    if is_streaming:
        return response
    if http.will_close or request.is_stream or http.status >= 500:
        connection.close()
    else:
        route.pool.give_back(connection)
    if http.status >= 300:
        raise refusal(response)
    return response


def exchange(connection: Connection, request: Request, token: str | None, timeout: float) -> HTTPResponse:
    # The node gives up first, so that its reason arrives.
    query: dict[str, Data] = {**request.query, "timeout": duration(timeout * 0.8)}
    target = request.path + "?" + "&".join(f"{name}={quote(to_bytes(query[name]), safe='')}" for name in query)
    headers = {**request.headers, **({"Authorization": f"Bearer {token}"} if token else {})}
    connection.socket.settimeout(timeout)
    # A node that refuses a request may respond and close before it has read the body.
    with suppress(ConnectionError, ssl.SSLEOFError):
        connection.http.request(request.method, target, request.body, headers)
    response = connection.http.getresponse()
    if response.length is None and not response.chunked and not request.is_stream:
        response.close()
        raise HTTPException("the response is truncated")  # http.client accepts an incomplete header
    return response
