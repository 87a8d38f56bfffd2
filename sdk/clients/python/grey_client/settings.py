"""Endpoints and credentials, from arguments or from the environment variables that greyctl reads."""
import os
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from urllib.parse import urlsplit

from .tls import File, TlsFiles
from .tokens import TokenSource

Endpoints = str | Sequence[str]
DEFAULT_PORT = 8080


@dataclass(frozen=True)
class Endpoint:
    is_tls: bool
    host: str
    port: int

    def __str__(self) -> str:
        return f"[{self.host}]:{self.port}" if ":" in self.host else f"{self.host}:{self.port}"


def parse_endpoint(text: str, default_scheme: str) -> Endpoint:
    url = urlsplit(text if "://" in text else f"{default_scheme}://{text}")
    if url.scheme not in ("http", "https") or not url.hostname or url.path.strip("/") or url.query or url.username:
        raise ValueError(f"endpoint {text!r} must have the form [http[s]://]HOST[:PORT]")
    return Endpoint(url.scheme == "https", url.hostname, url.port or DEFAULT_PORT)


class Settings:
    def __init__(self, endpoints: Endpoints | None, token: str | None, token_file: File | None,
                 ca_file: File | None, cert_file: File | None, key_file: File | None) -> None:
        wants_tls = ca_file or cert_file or key_file  # the variables may be meant for another cluster
        ca_file = ca_file or os.getenv("GREY_CACERT") or None
        if not cert_file:
            cert_file, key_file = os.getenv("GREY_CERT"), key_file or os.getenv("GREY_KEY") or None
        if key_file and not cert_file:
            raise ValueError("key_file requires cert_file")
        if endpoints is None:
            endpoints = os.getenv("GREY_ENDPOINTS") or "127.0.0.1"
        if isinstance(endpoints, Mapping):
            raise TypeError("the first argument must be the endpoints, as a string or a list of strings")
        texts = (endpoints if isinstance(endpoints, str) else ",".join(endpoints)).replace(",", " ").split()
        self.endpoints = [parse_endpoint(text, "https" if ca_file or cert_file else "http") for text in texts]
        if not self.endpoints:
            raise ValueError("the list of endpoints is empty")

        self.tls: TlsFiles | None = None
        if any(endpoint.is_tls for endpoint in self.endpoints):
            self.tls = TlsFiles(ca_file, cert_file, key_file)
        elif wants_tls:
            raise ValueError("ca_file, cert_file and key_file require TLS, but every endpoint is http://; use https://")

        if token and token_file:
            raise ValueError("pass either token or token_file")
        if not token and not token_file:
            token, token_file = os.getenv("GREY_TOKEN"), os.getenv("GREY_TOKEN_FILE")
        self.token = TokenSource(token, token_file)
