"""S3, STS and a container credential endpoint on one loopback port. It refuses wrong signatures."""
from __future__ import annotations

import http.server
import json
import time
from collections.abc import Callable
from typing import Any
from urllib.parse import parse_qsl, quote_plus, unquote
from xml.sax.saxutils import escape

from backup_fixture import rfc3339
from s3_server import ACCESS_KEY, SECRET_KEY, Reply, error_reply, signature_problem

PAGE_TOKEN = "1+/= &%2B~*é?#"


class AwsRequest(http.server.BaseHTTPRequestHandler):
    server: AwsMock
    body: bytes

    def serve(self) -> None:
        self.body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        status, headers, body = self.server.intercept(self) or self.server.respond(self)
        self.send_response(status)
        for name, value in {**headers, "Content-Length": str(len(body))}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_PUT = do_POST = do_DELETE = serve

    def log_message(self, *arguments: Any) -> None:
        pass


class AwsMock(http.server.HTTPServer):
    """`intercept` may return a reply of its own. A listing has one key on each page."""

    request_queue_size = 64

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), AwsRequest)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.intercept: Callable[[AwsRequest], Reply | None] = lambda request: None
        self.objects: dict[str, bytes] = {}
        self.keys: dict[str, tuple[str, str | None]] = {ACCESS_KEY: (SECRET_KEY, None)}
        self.issued: list[dict[str, str]] = []  # The parameters of each request for credentials.
        self.last_s3_key = ""
        self.lifetime_s = 3600

    def issue(self, parameters: dict[str, str], token_field: str = "SessionToken") -> dict[str, str]:
        self.issued.append(parameters)
        key = f"temporary-{len(self.issued)}"
        secret, token = f"secret/{key}", f"token+{key}="
        self.keys[key] = secret, token
        return {"AccessKeyId": key, "SecretAccessKey": secret, token_field: token,
                "Expiration": rfc3339(int((time.time() + self.lifetime_s) * 1000))}

    def respond(self, request: AwsRequest) -> Reply:
        authorization = request.headers.get("Authorization", "")
        if request.path == "/credentials":
            return 200, {}, json.dumps(self.issue({"Authorization": authorization}, "Token")).encode()
        form = dict(parse_qsl(request.body.decode())) if request.command == "POST" else {}
        if form.get("Action") == "AssumeRoleWithWebIdentity":
            return self._sts(form)
        key, _, _, service, _ = authorization.partition("Credential=")[2].split("/")
        if key not in self.keys:
            return error_reply(400, "ExpiredToken")
        secret, token = self.keys[key]
        if (signature_problem(request, secret) or request.headers["x-amz-security-token"] != token
                or service != ("sts" if form else "s3")):
            return error_reply(403, "SignatureDoesNotMatch")
        if form:
            return self._sts({**form, "caller": key})
        self.last_s3_key = key
        return self._s3(request)

    def _sts(self, form: dict[str, str]) -> Reply:
        xml = "".join(f"<{name}>{value}</{name}>" for name, value in self.issue(form).items())
        for tag in ("Credentials", form["Action"] + "Result", form["Action"] + "Response"):
            xml = f"<{tag}>\n{xml}\n</{tag}>"
        return 200, {}, xml.encode()

    def _s3(self, request: AwsRequest) -> Reply:
        path, _, query = request.path.partition("?")
        name = unquote(path).split("/", 2)[2]
        if request.command == "PUT":
            self.objects[name] = request.body
        elif request.command == "DELETE":
            self.objects.pop(name, None)
        elif name:
            return (200, {}, self.objects[name]) if name in self.objects else error_reply(404, "NoSuchKey")
        else:
            return self._page(dict(parse_qsl(query)))
        return 200, {}, b""

    def _page(self, query: dict[str, str]) -> Reply:
        token = query.get("continuation-token", PAGE_TOKEN + query.get("start-after", ""))
        if not token.startswith(PAGE_TOKEN):
            return error_reply(400, "InvalidArgument")
        names = sorted(name for name in self.objects if name.startswith(query["prefix"]) and PAGE_TOKEN + name > token)
        xml = f"<EncodingType>url</EncodingType><IsTruncated>{json.dumps(len(names) > 1)}</IsTruncated>"
        if names:
            xml += (f"<NextContinuationToken>{escape(PAGE_TOKEN + names[0])}</NextContinuationToken>"
                    f"<Contents><Key>{quote_plus(names[0])}</Key></Contents>")
        return 200, {}, f"<ListBucketResult>{xml}</ListBucketResult>".encode()
