"""For tests of greyctl with TLS: a server, and certificates as the deployment guide makes them.

The program is named by the environment variable GREYCTL.
"""

import http.server
import json
import os
import ssl
import subprocess
import threading
import time

GREYCTL = os.environ["GREYCTL"]
DEADLINE_S = 30
LEADER = {"leader": "node-1", "api_addr": "node-1.grey.internal:8080", "term": 7}


class TlsNode:
    """An HTTPS server with a file's certificate that answers every request with the leader."""

    def __init__(self, certificate, key, client_ca=None, version=None):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate, key)
        if client_ca:
            context.verify_mode = ssl.CERT_REQUIRED
            context.load_verify_locations(client_ca)
        if version:
            context.maximum_version = version
        self.requests = []
        node = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def setup(self):
                self.request = context.wrap_socket(self.request, server_side=True)
                super().setup()

            def finish(self):
                super().finish()
                self.request.close()

            def answer(self):
                self.rfile.read(int(self.headers.get("Content-Length", 0)))
                node.requests.append((self.command, self.path, self.connection.getpeercert()))
                body = json.dumps(LEADER).encode()
                self.send_response(200)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            do_GET = do_PUT = answer

            def log_message(self, *_):
                pass

        class Server(http.server.ThreadingHTTPServer):
            daemon_threads = True

            def handle_error(self, request, client_address):
                pass  # a handshake that fails

        self.server = Server(("127.0.0.1", 0), Handler)
        self.port = self.server.server_address[1]
        self.url = f"https://localhost:{self.port}"
        threading.Thread(target=self.server.serve_forever, args=(0.02,), daemon=True).start()

    def stop(self):
        self.server.shutdown()
        self.server.server_close()


def run(*words, env=None, greyctl=(GREYCTL,)):
    environment = {k: v for k, v in os.environ.items() if k not in ("GREY_ENDPOINTS", "NO_COLOR")}
    environment |= {"GREY_CONFIG": "/nonexistent"} | (env or {})
    return subprocess.run([*greyctl, *words], capture_output=True, env=environment, text=True,
                          timeout=DEADLINE_S, check=False)


def openssl(folder, *words):
    subprocess.run(["openssl", *words], cwd=folder, check=True, capture_output=True)


def make_authority(folder, name):
    """As the deployment guide does it, where everybody presses Enter at the questions: all have one name."""
    openssl(folder, "genrsa", "-out", name + ".key", "2048")
    openssl(folder, "req", "-new", "-x509", "-key", name + ".key", "-out", name + ".crt", "-days", "365",
            "-subj", "/C=AU/ST=Some-State/O=Internet Widgits Pty Ltd")


def validity(days):
    """Arguments of openssl x509. Negative days give an expired certificate, which newer versions need dates for."""
    usage = subprocess.run(["openssl", "x509", "-help"], capture_output=True, text=True, check=False)
    if days >= 0 or "-not_after" not in usage.stdout + usage.stderr:
        return ["-days", str(days)]
    end = time.gmtime(time.time() + days * 86400)
    return ["-not_before", "20200101000000Z", "-not_after", time.strftime("%Y%m%d%H%M%SZ", end)]


def make_certificate(folder, authority, name, common_name, days=365):
    openssl(folder, "genrsa", "-out", name + ".key", "2048")
    openssl(folder, "req", "-new", "-key", name + ".key", "-out", name + ".csr", "-subj", "/CN=" + common_name)
    openssl(folder, "x509", "-req", "-in", name + ".csr", "-CA", authority + ".crt", "-CAkey",
            authority + ".key", "-CAcreateserial", "-out", name + ".crt", *validity(days))
