"""An OpenID Connect provider on loopback, which signs with the openssl command."""
import base64
import http.server
import json
import subprocess
import threading
import time
from pathlib import Path
from typing import Any


def base64url(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def encode_part(value: dict[str, Any]) -> str:
    return base64url(json.dumps(value).encode())


def run_openssl(*arguments: str | Path, data: bytes = b"") -> bytes:
    return subprocess.run(["openssl", *map(str, arguments)], input=data, capture_output=True, check=True).stdout


class Issuer:
    """`keys` are the published ones. While `is_down`, it responds with 503. It responds after `delay_s`."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.keys: list[dict[str, str]] = []
        self.is_down = False
        self.delay_s = 0
        self.key_fetches = 0
        issuer = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                time.sleep(issuer.delay_s)
                body = json.dumps(issuer.document(self.path)).encode()
                self.send_response(503 if issuer.is_down else 200)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_: Any) -> None:
                pass

        self._server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self._server.server_port}"
        threading.Thread(target=self._server.serve_forever, daemon=True).start()
        self.publish_key("first")

    def close(self) -> None:
        self._server.shutdown()
        self._server.server_close()

    def document(self, path: str) -> dict[str, Any]:
        if path == "/.well-known/openid-configuration":
            return {"issuer": self.url, "jwks_uri": f"{self.url}/keys"}
        self.key_fetches += 1
        return {"keys": self.keys}

    def publish_key(self, name: str) -> None:
        file = self.directory / f"{name}.pem"
        run_openssl("genrsa", "-out", file, "2048")
        modulus = bytes.fromhex(run_openssl("rsa", "-in", file, "-noout", "-modulus").decode().split("=")[1])
        self.keys.append({"kty": "RSA", "kid": name, "n": base64url(modulus), "e": "AQAB"})

    def claims(self, subject: str, ttl_s: int = 3600, **more: Any) -> dict[str, Any]:
        return {"iss": self.url, "aud": "grey", "sub": subject, "exp": int(time.time()) + ttl_s, **more}

    def token(self, subject: str, key: str = "first", algorithm: str = "RS256", **claims: Any) -> str:
        text = f"{encode_part({'alg': algorithm, 'kid': key})}.{encode_part(self.claims(subject, **claims))}"
        signature = run_openssl("dgst", f"-sha{algorithm[2:]}", "-sign", self.directory / f"{key}.pem",
                                data=text.encode())
        return f"{text}.{base64url(signature)}"
