#!/usr/bin/env python3
"""Malformed, oversized and excessive requests are refused, and the node keeps serving."""
import ctypes
import itertools
import socket
import struct
import subprocess

from etcd_fixture import PATIENCE_S, EtcdTest, Settings, main
from gateway import Gateway

DATA, HEADERS, RST_STREAM, SETTINGS, PING, WINDOW_UPDATE = 0, 1, 3, 4, 6, 8
END_STREAM, END_HEADERS = 1, 4


def field(number, payload):
    size, length = len(payload), b""
    while size > 127:
        length, size = length + bytes([size & 127 | 128]), size >> 7
    return bytes([number << 3 | 2]) + length + bytes([size]) + payload


def framed(message):
    return struct.pack(">BI", 0, len(message)) + message


def http2_frame(kind, flags, stream, payload=b""):
    return struct.pack(">I", len(payload))[1:] + struct.pack(">BBI", kind, flags, stream) + payload


PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + http2_frame(SETTINGS, 0, 0)


def request_head(stream, method):
    """The authority is malformed, like that of older Go clients."""
    fields = {":method": "POST", ":scheme": "http", ":authority": "#initially=[http://a]",
              ":path": f"/etcdserverpb.{method}", "content-type": "application/grpc"}
    return http2_frame(HEADERS, END_HEADERS, stream, b"".join(
        b"\0" + b"".join(bytes([len(text)]) + text.encode() for text in pair) for pair in fields.items()))


def frames(connection):
    with connection.makefile("rb") as reader:
        while head := reader.read(9):
            yield head[3], head[4], reader.read(int.from_bytes(head[:3], "big"))


def inflate(blocks):
    """Decodes a connection's header blocks with nghttp2."""
    library, inflater, fields = ctypes.CDLL("libnghttp2.so.14"), ctypes.c_void_p(), {}
    library.nghttp2_hd_inflate_new(ctypes.byref(inflater))
    pair, flags = (ctypes.c_char_p * 5)(), ctypes.c_int()  # an nghttp2_nv begins with its name and value
    for block in blocks:
        while block:
            used = library.nghttp2_hd_inflate_hd2(inflater, pair, ctypes.byref(flags), block,
                                                  ctypes.c_size_t(len(block)), 1)
            assert used > 0, used
            fields[pair[0].decode()], block = pair[1].decode(), block[used:]
        library.nghttp2_hd_inflate_end_headers(inflater)
    library.nghttp2_hd_inflate_del(inflater)
    return fields


class BadInput(EtcdTest):
    def setUp(self):
        self.client = self.start_cluster(1, etcd={"max_streams": 10})

    def tearDown(self):
        self.client.put("still", "serving")
        self.assertEqual(self.client.values(), {"still": "serving"})
        self.assertEqual(self.cluster.nodes[0].stop(), 0)

    def grpc(self, method, body):
        """Returns the headers and trailers."""
        with socket.create_connection((self.client.host, self.client.port), PATIENCE_S) as connection:
            parts = [body[start:start + 16_384] for start in range(0, len(body), 16_384)]
            data = b"".join(http2_frame(DATA, 0, 1, part) for part in parts) + http2_frame(DATA, END_STREAM, 1)
            connection.sendall(PREFACE + request_head(1, method) + data)
            blocks = []
            for kind, flags, payload in frames(connection):
                blocks += [payload] if kind == HEADERS else []
                if kind == HEADERS and flags & END_STREAM:
                    return inflate(blocks)

    def send(self, data):
        """Returns what the node sends until it closes the connection."""
        with socket.create_connection((self.client.host, self.client.port), PATIENCE_S) as connection:
            connection.sendall(data)
            return connection.makefile("rb").read()

    def test_grpc(self):
        nested = b""
        for _ in range(2000):
            nested = field(2, field(4, nested))
        for method, body, status, text in (
                ("KV/Range", framed(field(1, b"a")), 0, ""),
                ("KV/Put", framed(b"\x0a\x7fshort"), 13, "unmarshal"),
                ("KV/Put", framed(b"\x08\x01"), 13, "unmarshal"),
                ("KV/Put", framed(field(1, b"a"))[:-1], 13, "truncated"),
                ("KV/Put", b"", 13, "no request"),
                ("KV/Put", b"\1" + framed(field(1, b"a"))[1:], 13, "compression flag"),
                ("KV/Put", b"\0\xff\xff\xff\xff", 3, "request is too large"),
                ("KV/Put", framed(field(1, b"k" * 40_000)), 3, "limits.key"),
                ("KV/Txn", framed(nested), 3, "too many operations"),
                ("KV/Txn", framed(field(2, field(1, field(1, b"a"))) * 129), 3, "too many operations"),
                ("Watch/Watch", framed(field(1, b"\xff")), 13, "unmarshal"),
                ("KV/RangeStream", framed(b""), 12, "unknown method"),
                ("Maintenance/HashKV", framed(b""), 12, "greyctl cluster verify")):
            with self.subTest(method=method, text=text):
                fields = self.grpc(method, body)
                self.assertEqual(int(fields["grpc-status"]), status, fields)
                self.assertIn(text, fields.get("grpc-message", ""))

    def test_json(self):
        for path, body, status, text in (
                ("/v3/kv/put", "{", 400, "not JSON"), ("/v3/kv/put", "[]", 400, "object"),
                ("/v3/kv/put", '{"key": "!"}', 400, "base64"), ("/v3/kv/range", '{"limit": "x"}', 400, '"limit"'),
                ("/v3/kv/txn", '{"success": 1}', 400, "array"), ("/v3/kv/txn", '{"x":' + "[" * 9000, 400, "not JSON"),
                ("/v3/kv/put", " " * (7 << 20), 400, "too large"), ("/v2/keys", "{}", 404, "v3 API"),
                ("/v3/auth/user/add", "{}", 501, "greyctl access"), ("/v3/watch", "{}" * 1001, 400, "1000 messages")):
            with self.subTest(path=path, text=text):
                actual, error = self.client.request("POST", path, body)
                self.assertEqual(actual, status)
                self.assertIn(text, (error["error"] if path == "/v3/watch" else error)["message"])
        browser = Gateway(self.client.host, self.client.port)
        browser.headers["Origin"] = "http://page.example"
        self.assert_error(7, "Origin", browser.put, "a")

    def test_config(self):
        node = self.cluster.nodes[0]
        for entry in ("staging", "Staging=127.0.0.1:1", "staging=127.0.0.1:99999"):
            config = self.directory / "wrong.yaml"
            config.write_text(self.cluster.config_of(node).replace('"keyspaces": []', f'"keyspaces": ["{entry}"]'))
            done = subprocess.run([Settings.greyd(), "--config", config, "--check"], capture_output=True, text=True,
                                  check=False)
            self.assertEqual(done.returncode, 78)
            self.assertIn("NAME=HOST:PORT", done.stderr)

    def test_a_large_request_beside_unread_responses(self):
        """The window update behind the request must still be read."""
        for number in range(5):
            self.client.put(f"large/{number}", "x" * 3_000_000)
        put, window = framed(field(1, b"large/put") + field(2, b"v" * 30_000)), struct.pack(">I", 1 << 30)
        with socket.create_connection((self.client.host, self.client.port), PATIENCE_S) as connection:
            received = frames(connection)
            connection.sendall(PREFACE + request_head(1, "KV/Range")
                               + http2_frame(DATA, END_STREAM, 1, framed(field(1, b"large/") + field(2, b"large0"))))
            next(kind for kind, _, _ in received if kind == DATA)
            connection.sendall(request_head(3, "KV/Put") + http2_frame(DATA, 0, 3, put[:16_000])
                               + http2_frame(PING, 0, 0, bytes(8)))
            next(kind for kind, _, _ in received if kind == PING)
            connection.sendall(http2_frame(DATA, END_STREAM, 3, put[16_000:])
                               + b"".join(http2_frame(WINDOW_UPDATE, 0, stream, window) for stream in (0, 1)))
            ends = (flags for kind, flags, _ in received if kind == HEADERS and flags & END_STREAM)
            self.assertEqual(len(list(itertools.islice(ends, 2))), 2)
        self.assertEqual(self.client.call("kv/deleterange", key="large/", range_end="large0")["deleted"], 6)

    def test_a_write_that_counts_too_many_bytes(self):
        self.client.put_all({f"k/{number}": "x" * 1_000_000 for number in range(3)})
        count = {"request_range": {"key": "k/", "range_end": "k0", "count_only": True}}
        delete = {"request_delete_range": {"key": "k/", "range_end": "k0"}}
        self.assert_error(3, "too many keys or bytes", self.client.call, "kv/txn", success=[count] * 100 + [delete])
        response = self.client.call("kv/txn", success=[count] * 80 + [delete])
        self.assertEqual(response["responses"][-1]["response_delete_range"]["deleted"], 3)

    def test_http1(self):
        self.assertRegex(self.send(b"\x16\x03\x01 not HTTP"), rb"^HTTP/1.1 400 ")
        self.assertRegex(self.send(b"GET /version HTTP/1.1\r\nX: " + b"y" * 16_500 + b"\r\n\r\n"), rb"^HTTP/1.1 431 ")
        pipelined = b"GET /version HTTP/1.1\r\n\r\nGET /health HTTP/1.1\r\nConnection: close\r\n\r\n"
        self.assertRegex(self.send(pipelined), rb'(?s)"etcdserver":"3.5.26".*"health":"true"')

    def test_too_many_streams(self):
        with socket.create_connection((self.client.host, self.client.port), PATIENCE_S) as connection:
            connection.sendall(PREFACE + b"".join(request_head(2 * number + 1, "Watch/Watch") for number in range(50)))
            responses = (kind for kind, _, _ in frames(connection) if kind in (HEADERS, RST_STREAM))
            kinds = list(itertools.islice(responses, 50))
        self.assertEqual((kinds.count(HEADERS), kinds.count(RST_STREAM)), (10, 40))


if __name__ == "__main__":
    main()
