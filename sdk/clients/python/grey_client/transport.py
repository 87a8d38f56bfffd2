"""One attempt of a request, on a pooled connection."""
import json
import re
import select
import socket
import ssl
from collections import deque
from collections.abc import Generator, Mapping
from contextlib import closing, suppress
from dataclasses import dataclass, field
from http.client import HTTPConnection, HTTPException, HTTPResponse, HTTPSConnection
from urllib.parse import quote

from .data import Data, Json, duration, to_bytes
from .errors import Error
from .scope import Scope, now
from .settings import Endpoint, Settings

MAX_IDLE_CONNECTIONS = 64
TLS_REJECTION = re.compile("CERTIFICATE|UNKNOWN_CA|WRONG_VERSION")


@dataclass(frozen=True)
class Request:
    method: str
    path: str
    query: Mapping[str, Data] = field(default_factory=dict)
    headers: Mapping[str, str] = field(default_factory=dict)
    body: bytes | None = None
    is_write: bool = False  # it must be applied only once, and so needs a session
    is_stream: bool = False
    is_cleanup: bool = False  # it is sent even while the client closes


class Failure(Exception):
    """A failed attempt. The status is 0 if there was no complete response."""

    def __init__(self, message: str, code: str = "", status: int = 0, *, may_have_applied: bool = False,
                 retry_after: float = 0) -> None:
        super().__init__(message)
        self.code = code
        self.status = status
        self.may_have_applied = may_have_applied
        self.retry_after = retry_after


class Connection:
    def __init__(self, endpoint: Endpoint, tls: ssl.SSLContext | None, timeout: float) -> None:
        self.http = (HTTPSConnection(endpoint.host, endpoint.port, timeout=timeout, context=tls) if endpoint.is_tls
                     else HTTPConnection(endpoint.host, endpoint.port, timeout=timeout))
        try:
            self.http.connect()
        except BaseException:
            self.http.close()
            raise
        self.socket: socket.socket = self.http.sock

    def has_ended(self) -> bool:
        """An idle connection is readable only if the peer has closed it."""
        if not hasattr(select, "poll"):
            return bool(select.select([self.socket], [], [], 0)[0])
        poll = select.poll()
        poll.register(self.socket, select.POLLIN)
        return bool(poll.poll(0))

    def interrupt(self) -> None:
        with suppress(OSError):
            # SSLSocket.shutdown() is not safe while another thread reads.
            socket.socket.shutdown(self.socket, socket.SHUT_RDWR)

    def close(self) -> None:
        self.http.close()


@dataclass(frozen=True)
class Response:
    endpoint: Endpoint
    sent_at: float
    connection: Connection
    http: HTTPResponse
    body: bytes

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
            with suppress(OSError, HTTPException):
                self.connection.socket.settimeout(silence)
                while (line := self.http.readline()).endswith(b"\n"):
                    yield json.loads(line)


def refusal(response: Response) -> Failure:
    status = response.http.status
    try:
        error = json.loads(response.body)["error"]
        code, message = error["code"], error["message"]
    except (KeyError, TypeError, ValueError):
        code, message = "", f"{response.endpoint} responded with {status} {response.http.reason}"
    retry_after = response.http.getheader("Retry-After", "")
    # A proxy can fail after it has forwarded the request.
    may_have_applied = code in ("unknown_outcome", "internal") or (not code and status >= 500)
    return Failure(message, code, status, may_have_applied=may_have_applied,
                   retry_after=int(retry_after) if retry_after.isdecimal() else 0)


class Transport:
    def __init__(self, settings: Settings) -> None:
        self._settings = settings
        self._idle: dict[Endpoint, deque[Connection]] = {endpoint: deque() for endpoint in settings.endpoints}

    def send(self, endpoint: Endpoint, request: Request, timeout: float, scope: Scope) -> Response:
        """Returns a 2xx response, or raises Failure."""
        sent_at, connection = now(), None
        try:
            connection = self._take_idle(endpoint) or Connection(endpoint, self._settings.tls, timeout)
            with scope.on_cancel(connection.interrupt):
                http = self._exchange(connection, request, timeout)
                is_streaming = request.is_stream and http.status == 200
                response = Response(endpoint, sent_at, connection, http, b"" if is_streaming else http.read())
        except BaseException as error:
            if connection:
                connection.close()
            if not isinstance(error, (OSError, HTTPException)):
                raise
            scope.check()
            self.close_idle([endpoint])  # they may be dead too, and each would cost an attempt
            is_rejected = isinstance(error, ssl.SSLError) and TLS_REJECTION.search(str(error))
            raise Failure(f"{endpoint}: {error}", "tls" if is_rejected else "",
                          may_have_applied=bool(connection and not is_rejected)) from error
        if is_streaming:
            return response
        if http.will_close or request.is_stream or len(self._idle[endpoint]) >= MAX_IDLE_CONNECTIONS:
            connection.close()
        else:
            self._idle[endpoint].append(connection)
        if http.status >= 300:
            raise refusal(response)
        return response

    def close_idle(self, endpoints: list[Endpoint] | None = None) -> None:
        for endpoint in endpoints or self._idle:
            while connection := self._take_idle(endpoint):
                connection.close()

    def _take_idle(self, endpoint: Endpoint) -> Connection | None:
        with suppress(IndexError):
            while (connection := self._idle[endpoint].pop()).has_ended():
                connection.close()
            return connection
        return None

    def _exchange(self, connection: Connection, request: Request, timeout: float) -> HTTPResponse:
        # The node gives up first, so that its reason arrives.
        query: dict[str, Data] = {**request.query, "timeout": duration(timeout * 0.8)}
        target = request.path + "?" + "&".join(f"{name}={quote(to_bytes(query[name]), safe='')}" for name in query)
        token = self._settings.token()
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
