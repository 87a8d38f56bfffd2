#!/usr/bin/env python3
"""Unusual forms of JSON, HTTP and gRPC have the same outcome in Grey as in etcd 3.5."""
import gzip
import re
import socket
import struct

from etcd_fixture import PATIENCE_S, EtcdTest, main
from gateway import RpcError
from grpc_client import Connection, encode

NUMBERS = ["30.0", "3e1", '"3E+1"', '"30.0"', "300e-1", "-0", "null", "30.5", '" 30"', '"+30"', '""', "true", "1e19"]
IDS = ["9007199254740993.0", "9.007199254740995e15", "9223372036854775807.0", "-9223372036854775808",
       "9223372036854775808", "1.0000000000000000001"]
BYTES = ['"+/8="', '"-_8="', '"-_8"', '"-_9"', r'"\u002b/8="', '"Y"', '"Y Q="', '"YQ==YQ=="', "1234", "[1]"]
JSON = [
    *(("lease/grant", f'{{"TTL":{text},"ID":{number + 1}}}') for number, text in enumerate(NUMBERS)),
    *(("lease/grant", f'{{"TTL":30,"ID":{text}}}') for text in IDS),
    *(("kv/range", f'{{"key":{text},"countOnly":true}}') for text in BYTES),
    *(("kv/range", f'{{"key":"+/8=","count_only":true,{text}}}')
      for text in ('"sort_order":2.0', '"sort_order":4294967298', '"keys_only":"true"', '"x":{"key":[1e999]}')),
    *(("kv/txn", text) for text in ("", " ", "null", "{} x", '{"success":null}', '{"success":[null]}', '{"a":1,}',
                                    '{"success":[{"request_put":{"key":"YQ=="},"request_txn":{}}]}')),
]

LAST = " HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"
POST = 'POST /v3/kv/range HTTP/1.{}\r\nHost: a\r\n{}Content-Length: 14\r\n\r\n{{"key":"eA=="}}'
HTTP = [
    *(line + LAST for line in ("OPTIONS *", "OPTIONS /health", "GET http://a/version", "GET /%76ersion?x",
                               "POST /health", "GET /v3/kv/range", "POST /v3/nothing", "GET /")),
    "GET /version HTTP/1.1\nHost: a\nConnection: close\n\n",
    "GET /health HTTP/1.0\r\nConnection: keep-alive\r\n\r\nGET /version HTTP/1.0\r\n\r\n",
    POST.format(1, "") + "\r\nGET /version" + LAST,
    POST.format(0, "Expect: 100-continue\r\n"),
    *(POST.format(1, f"Connection: close\r\n{header}\r\n")
      for header in ("Expect: 100-continue", "Expect: other", "Content-Length: 14", "Content-Length: 15",
                     "Transfer-Encoding: gzip", "Content-Type: text/plain", "Grpc-Timeout: 1H", "Grpc-Timeout: x")),
]


def framed(message, flag=0):
    return struct.pack(">BI", flag, len(message)) + message


COUNT = encode("Range", {"key": b"\xfb\xff", "count_only": True})
GZIP = {"grpc-encoding": "gzip"}
GRPC = [
    *(("KV/Range", framed(COUNT), {"content-type": f"application/grpc{end}"}) for end in (";charset=utf-8", "+proto")),
    *(("KV/Range", framed(COUNT), {"grpc-timeout": text}) for text in ("99999999H", "1", "123456789S")),
    *(("KV/Range", data, headers) for data, headers in (
        (framed(gzip.compress(COUNT), 1), GZIP), (framed(COUNT), GZIP), (framed(COUNT, 1), GZIP),
        (framed(COUNT, 1), {}), (framed(COUNT, 2), GZIP), (framed(COUNT), {"grpc-encoding": "snappy"}))),
    # A group, its end alone, a reserved field number, and an enumerator with more than 32 bits.
    *(("KV/Range", framed(COUNT + end), {})
      for end in (b"\xa3\x06\x0a\x01x\xa4\x06", b"\xa4\x06", b"\xc0\xa3\x09\x01", b"\x28\x81\x80\x80\x80\x10")),
    ("KV/Txn", {"compare": [{"key": b"\xfb\xff", "version": 1, "value": "x"}]}, {}),
    ("KV/Txn", {"compare": [{"key": b"\xfb\xff", "value": "x", "version": 1}]}, {}),
    ("KV/Txn", {"success": [{"request_range": {}, "request_txn": {}}]}, {}),
]


def json_outcome(client, path, body):
    status, response = client.request("POST", f"/v3/{path}", body)
    return status, {name: value for name, value in response.items() if name not in ("header", "error", "message")}


def http_outcome(client, text):
    with socket.create_connection((client.host, client.port), PATIENCE_S) as connection:
        connection.sendall(text.encode())
        return re.findall(rb"HTTP/1\.[01] (\d+)", connection.makefile("rb").read())


def grpc_outcome(client, method, request, headers):
    with Connection(client.port, client.host) as connection:
        stream = connection.open(method, request, headers=headers)
        connection.wait(lambda: stream.status is not None)
        if stream.status or "grpc-encoding" in headers:  # etcd compresses its response too
            return stream.status
        return {name: value for name, value in stream.next().items() if name in ("count", "succeeded")}


def stream_outcome(client, method, request):
    with Connection(client.port, client.host) as connection:
        stream = connection.open(method, *request, end=False, headers={"grpc-timeout": "200m"})
        try:
            while True:
                stream.next()
        except RpcError as error:
            return error.code


class Protocols(EtcdTest):
    def test_outcomes(self):
        grey = self.start_cluster(1)
        etcd = self.start_etcd()
        for client in (grey, etcd):
            client.put(b"\xfb\xff")
        for outcome, requests in ((json_outcome, JSON), (http_outcome, zip(HTTP)), (grpc_outcome, GRPC)):
            for request in requests:
                with self.subTest(request=request):
                    self.assertEqual(outcome(grey, *request), outcome(etcd, *request))
        # Not compared with etcd, which sometimes responds before it notices that the deadline has passed.
        self.assertEqual(grpc_outcome(grey, "KV/Range", framed(COUNT), {"grpc-timeout": "0n"}), 4)
        for request in (("Watch/Watch", [{"create_request": {"key": "a"}}]), ("Lease/LeaseKeepAlive", [{"ID": 1}]),
                        ("v3electionpb.Election/Observe", [{"name": b"a"}]), ("KV/Put", [])):
            self.assertEqual(stream_outcome(grey, *request), 4, request)


if __name__ == "__main__":
    main()
