"""rclone's S3 server on loopback, behind a proxy that checks signatures and injects faults."""
from __future__ import annotations

import contextlib
import hashlib
import hmac
import http.client
import http.server
import re
import socket
import ssl
import subprocess
import sys
import threading
import urllib.parse
from collections.abc import Callable
from pathlib import Path
from typing import Any

from backup_fixture import isolated_environment
from harness import PATIENCE_S, Ports, start_process, wait_until

ACCESS_KEY, SECRET_KEY = "grey-test", "s3cret/+key"
Reply = tuple[int, dict[str, str], bytes]


def find_rclone() -> str:
    done = subprocess.run([Path(__file__).with_name("install-s3-server.sh")], stdout=subprocess.PIPE, text=True,
                          check=False)
    if done.returncode != 0:
        sys.exit(done.returncode)
    return done.stdout.strip()


def error_reply(status: int, code: str, extra: str = "", headers: dict[str, str] | None = None) -> Reply:
    body = f'<?xml version="1.0"?>\n<Error><Code>{code}</Code><Message>injected</Message>{extra}</Error>'
    return status, headers or {}, body.encode()


def signature_problem(request: Any, secret_key: str = SECRET_KEY) -> str | None:
    """Follows Amazon's description of Signature Version 4, which is stricter than rclone."""
    def encode(text: str) -> str:
        return urllib.parse.quote(urllib.parse.unquote(text), safe="")

    (scope, signed, signature), = re.findall(
        r"AWS4-HMAC-SHA256 Credential=[^/]+/(\S+), ?SignedHeaders=(\S+), ?Signature=(\w+)",
        request.headers["Authorization"])
    required = {"host"} | {name.lower() for name in request.headers if name.lower().startswith("x-amz-")}
    if not required <= set(signed.split(";")):
        return f"only {signed} are signed"
    if request.headers["x-amz-content-sha256"] != hashlib.sha256(request.body).hexdigest():
        return "wrong payload hash"
    path, _, query = request.path.partition("?")
    parameters = sorted(tuple(map(encode, each.partition("=")[::2])) for each in query.split("&") if each)
    canonical = "\n".join([
        request.command, "/".join(map(encode, path.split("/"))), "&".join(map("=".join, parameters)),
        "".join(f"{name}:{request.headers[name]}\n" for name in sorted(signed.split(";"))), signed,
        request.headers["x-amz-content-sha256"]])
    key = f"AWS4{secret_key}".encode()
    for part in [*scope.split("/"), "\n".join(["AWS4-HMAC-SHA256", request.headers["x-amz-date"], scope,
                                               hashlib.sha256(canonical.encode()).hexdigest()])]:
        key = hmac.digest(key, part.encode(), "sha256")
    return None if key.hex() == signature else "wrong signature"


class Request(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Proxy
    body: bytes

    def forward(self) -> Reply:
        upstream = http.client.HTTPConnection("127.0.0.1", self.server.s3.port, PATIENCE_S)
        # Unlike S3, rclone shows an object while it is being written.
        with self.server.s3.one_at_a_time, contextlib.closing(upstream):
            headers = {name: value for name, value in self.headers.items() if name.lower() != "expect"}
            upstream.request(self.command, self.path, self.body or None, headers)
            response = upstream.getresponse()
            return response.status, {}, response.read()

    def serve(self) -> None:
        s3 = self.server.s3
        size = int(self.headers.get("Content-Length", 0))
        self.body = self.rfile.read(size)
        reply = None
        if len(self.body) == size:
            s3.requests.append(f"{self.command} {self.path}")
            if problem := signature_problem(self):
                s3.problems.append(f"{self.path}: {problem}")
            reply = s3.handle(self)
        if reply is None:
            self.close_connection = True
            return
        status, headers, body = reply
        self.send_response(status)
        for name, value in {**headers, "Content-Length": str(len(body))}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_PUT = do_DELETE = serve

    def log_message(self, *arguments: Any) -> None:
        pass


class Proxy(http.server.ThreadingHTTPServer):
    request_queue_size = 64
    s3: S3Server
    tls: ssl.SSLContext | None = None

    def get_request(self) -> tuple[socket.socket, Any]:
        connection, address = super().get_request()
        return self.tls.wrap_socket(connection, server_side=True) if self.tls else connection, address

    def handle_error(self, request: Any, client_address: Any) -> None:
        if not isinstance(sys.exc_info()[1], OSError):  # tests kill clients
            super().handle_error(request, client_address)


class S3Server:
    """`handle` takes a Request and returns (status, headers, body), or None to drop the connection."""

    def __init__(self, rclone: str, directory: Path) -> None:
        self.bucket = directory / "s3" / "bucket"
        self.bucket.mkdir(parents=True)
        self.port = Ports.take()
        self.handle: Callable[[Request], Reply | None] = Request.forward
        self.requests: list[str] = []
        self.problems: list[str] = []
        self.one_at_a_time = threading.Lock()
        with open(directory / "rclone.log", "wb") as log:
            self._process = start_process(
                [rclone, "serve", "s3", str(self.bucket.parent), "--addr", f"127.0.0.1:{self.port}", "--auth-key",
                 f"{ACCESS_KEY},{SECRET_KEY}"], log, isolated_environment(directory))
        wait_until(self._listens, PATIENCE_S, "rclone listens")
        self._proxy = Proxy(("127.0.0.1", 0), Request)
        self._proxy.s3 = self
        threading.Thread(target=self._proxy.serve_forever, args=[0.05], daemon=True).start()
        self.environment = {"AWS_ENDPOINT_URL": f"http://127.0.0.1:{self._proxy.server_port}",
                            "AWS_ACCESS_KEY_ID": ACCESS_KEY, "AWS_SECRET_ACCESS_KEY": SECRET_KEY}

    def require_tls(self, certificate: Path, key: Path) -> str:
        """Returns the new endpoint."""
        self._proxy.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self._proxy.tls.load_cert_chain(certificate, key)
        return f"https://127.0.0.1:{self._proxy.server_port}"

    def _listens(self) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0

    def close(self) -> None:
        self._proxy.shutdown()
        self._proxy.server_close()
        self._process.kill()
        self._process.wait(PATIENCE_S)
