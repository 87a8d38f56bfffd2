"""Requests, responses and failed attempts."""
import json
import math
import re
from collections.abc import Generator, Mapping
from contextlib import closing, suppress
from dataclasses import dataclass, field
from http.client import HTTPException, HTTPResponse
from typing import Literal

from .connection import Connection
from .data import Data, Json
from .errors import Error
from .pool import Route
from .scope import Scope
from .settings import Endpoint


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
    defers_verdict: bool = False  # the caller tells the itinerary whether a 2xx response has served it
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
        self.was_abandoned = False  # the call stopped waiting before the silence counted against the endpoint


@dataclass(frozen=True)
class Response:
    route: Route
    sent_at: float
    connection: Connection
    http: HTTPResponse
    body: bytes
    may_be_repeat: bool = False  # an earlier attempt of this write may have been applied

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
    if status < 400 and (target := response.http.getheader("Location")):
        message += f", a redirect to {target}; the client does not follow redirects, so correct the endpoint"
    retry_after = response.http.getheader("Retry-After", "")
    # A proxy can fail after it has forwarded the request.
    may_have_applied = code in ("unknown_outcome", "internal") or (not code and status >= 500) or bool(deleted)
    return Failure(message, code, status, may_have_applied=may_have_applied,
                   retry_after=int(retry_after) if retry_after.isdecimal() else 0)
