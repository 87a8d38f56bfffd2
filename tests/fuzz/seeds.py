"""Starting inputs and dictionaries for libFuzzer. Both come from the source tree, so they follow the product."""
import gzip
import json
import pathlib
import re
import struct

TREE = pathlib.Path(__file__).resolve().parents[2]
FILES = {
    "backup": ["tests/compat/*/*.snap"],
    "config": ["config/grey*.yaml", "kernel/config/testdata/*.yaml"],
    "master_keys": ["tests/sdk/master_keys.txt"],
}
# What the example configurations lack: plugin options, aliases and variables.
CONFIG_WITH_OPTIONS = b"""\
node:
  id: ${A}
plugins:
  options:
    http: &shared
      a.b: [1, "${B}"]
      c: {d: &size 4MiB, e: *size}
    resp: *shared
"""
OPERATIONS = [
    {"put": {"key": "a", "value": "1", "ttl": "5s"}}, {"get": {"key_base64": "/w=="}}, {"delete": {"key": "a"}},
]
TRANSACTION = {
    "if": [{"key": "a", "exists": False}, {"key": "a", "revision": "2"}, {"key": "a", "value": "x"}],
    "then": [*OPERATIONS, {"add": {"key": "a", "by": 5}}, {"append": {"key": "a", "value": "x"}}],
    "else": [{"touch": {"key": "a", "ttl": None}}],
}
HEADERS = ["", 'If-Match: "2", W/"3"\r\n', f"Grey-Client-Id: {'ab' * 16}\r\nGrey-Serial: 1\r\n", "Origin: http://x\r\n"]
QUERY = "?prefix=a&start=a&end=b&limit=5&keys_only=true&reverse=true&consistency=stale&timeout=1s"


def literals(sources: str) -> list[str]:
    """The short string literals of the source files whose path matches the pattern."""
    found: set[str] = set()
    for top in ("cli", "kernel", "plugins", "sdk"):
        for path in (TREE / top).rglob("*.cc"):
            if re.match(sources, str(path.relative_to(TREE))) and not path.stem.endswith("_test"):
                found.update(re.findall(r'(?<!include )"([\w/.:*-]{2,32})"', path.read_text(), re.ASCII))
    return sorted(found)


def dictionary(sources: str) -> str:
    return "".join(f'"{word}"\n' for word in ["\\x00\\x00\\x00\\x00", *literals(sources)])


def http_request(method: str, target: str, body: str = "", headers: str = "") -> bytes:
    text = f"{method} {target} HTTP/1.1\r\nHost: x\r\n{headers}Content-Length: {len(body)}\r\n\r\n{body}"
    return b"\xff" + text.replace("\r\n", "\x02").encode()  # see kWords in http_fuzz.cc


def http_inputs() -> list[bytes]:
    bodies = {"/v1/batch": json.dumps({"ops": OPERATIONS}), "/v1/txn": json.dumps(TRANSACTION)}
    paths = [word for word in literals("plugins/api_http/") if word.startswith("/")]
    methods = ("GET", "PUT", "POST", "DELETE")
    return [*(body.encode() for body in bodies.values()), http_request("GET", "/v1/kv" + QUERY),
            *(http_request(method, path, bodies.get(path, "{}")) for path in paths for method in methods),
            *(http_request(method, "/v1/kv/a?ttl=5s", "1", headers) for headers in HEADERS for method in methods)]


def resp_inputs() -> list[bytes]:
    commands = [word for word in literals("plugins/api_resp/.*commands") if word.isalpha()]
    lines = [f"{command}{rest}\x00" for command in commands for rest in ("", " a", " a 1", " a 1 b", " a 1 b 2")]
    return [b"\xff" + "".join(lines[first:first + 5]).encode() for first in range(0, len(lines), 5)]


def lua_inputs() -> list[bytes]:
    """The string literals of the interpreter's tests, most of which are scripts, and two that need escapes."""
    tests = "".join(path.read_text() for path in sorted(TREE.glob("plugins/api_resp/lua/*_test.cc")))
    with_escapes = [b"#!lua flags=no-writes,allow-oom\nreturn 1", rb'["\u00e9\ud83d\ude00"]']
    return [text.encode() for text in re.findall(r'"([^"\n]*)"', tests) if "(" in text] + with_escapes


def jwt_inputs() -> list[bytes]:
    """Token headers, key sets, and claims that jwt_fuzz.cc appends to those of a valid token."""
    headers = [{"alg": "ES256", "kid": "k", "typ": "application/at+jwt"}, {"alg": "RS256", "crit": ["a"]}]
    keys = [{"kty": "RSA", "kid": "a", "alg": "RS256", "use": "sig", "n": "_" * 340, "e": "AQAB"},
            {"kty": "EC", "key_ops": ["verify"], "crv": "P-256", "x": "A" * 43, "y": "A" * 43}]
    documents = [*headers, *({"keys": [key]} for key in keys)]
    claims = [b',"nbf":1.5e0', b',"groups":["a","b"]', b',"groups":"a","sub":""', b',"aud":["other","grey"]']
    return [json.dumps(document).encode() for document in documents] + claims


def sized(data: bytes) -> bytes:
    return struct.pack("<I", len(data)) + data


def service_inputs() -> list[bytes]:
    """One valid example of each encoding in docs/formats/watch.md and leases.md."""
    lease, key, groups = bytes(range(1, 17)), sized(b"a/k"), struct.pack("<3I", 2, 4, 6)
    change_set = struct.pack("<H16sBB16sQQ", 2, bytes(16), 1, 1, lease, 7, 1000) + key + sized(b"value")
    token_body = bytes(8) + bytes([3, 0x85, 1, 9, 6])
    read = sized(b"a/") + key + struct.pack("<BQQI", 1, 8191, 2**64 - 1, 1000) + key
    page = struct.pack("<B5Q", 1, 9, 0, 0, 8191, 2**64 - 1) + key + struct.pack("<Q", 9) + sized(change_set)
    table = struct.pack("<B3QB", 1, 4096, 2000, 0, 0) + sized(b"a/") + struct.pack("<3QI4Q", 1, 1, 5, 1, 9, 80, 5, 5)
    area = struct.pack("<BBHQQ", 12, 1, 0, 4096, 2000) + sized(b"a/")
    steps = struct.pack("<BBHQIB16sQ", 11, 1, 2, 5, 1, 0, lease, 10) + sized(b"owner")
    result = struct.pack("<BQ", 0, 1000) + sized(b"owner") + groups + struct.pack("<Q", 7)
    record = struct.pack("<3BQQ", 1, 1, 0, 5, 9) + sized(b"owner") + groups
    sweep = (struct.pack("<BBHQI", 10, 1, 2, 5, 2) + struct.pack("<BQ16s", 4, 5, lease) + key
             + struct.pack("<BQ16s", 5, 5, lease) + sized(b""))
    timer = struct.pack(">HQB16s", 0x11, 5, 1, lease)
    value = struct.pack("<BBQQ16s", 2, 1, 7, 0, lease) + b"value"
    return [change_set, token_body, read, page, table, area, steps, result, record, sweep, timer, value]


def compressed_snapshot_chunk() -> bytes:
    """Without its checksum. The zstd frame has one block, which repeats a byte 200 times."""
    frame = struct.pack("<IBB", 0xFD2FB528, 0x20, 200) + (200 << 3 | 3).to_bytes(3, "little") + b"x"
    return struct.pack("<BI", 2, 200) + frame


def fact_inputs() -> list[bytes]:
    """A traffic and a health reply (docs/formats/service-messages.md)."""
    head, one = struct.pack("<3Q", 1, 2, 3), struct.pack("<I", 1)
    traffic = struct.pack("<20Q", *range(1, 21)) + one + struct.pack("<IQQ", 1, 5, 7)
    links = one + struct.pack("<IBB", 2, 1, 0)
    lookups = one + struct.pack("<I", 2) + sized(b"host") + sized(b"") + one + sized(b"127.0.0.1")
    certificates = one + sized(b"cert_file") + struct.pack("<Q", 9)
    config = one + sized(b"node.id") + sized(b"a")
    health = struct.pack("<I8Q", 5, *range(8)) + links + lookups + certificates + config + sized(b'{"plugins":[]}')
    return [head + traffic, head + health]


def etcd_inputs() -> list[bytes]:
    """A nested transaction as JSON and as protobuf, and a keyspace command (docs/formats/keyspaces.md)."""
    key, txn_request = {"key": "YQ==", "range_end": "Yg=="}, bytes([13])
    branch = [{"request_range": {**key, "limit": "2", "sort_order": "DESCEND"}}, {"request_put": {"key": "Yw=="}}]
    txn = {"compare": [{**key, "target": "MOD", "mod_revision": 3}], "success": [{"request_txn": {"success": branch}}],
           "failure": [{"request_delete_range": key}]}
    root = b"__keyspace__/{a}"
    command = (struct.pack("<4BQ", 16, 1, 0, 0, 0) + sized(root) + struct.pack("<I4BH", 9, 0, 0, 0, 0, 0)
               + sized(root + b"/a") + sized(root + b"0") + sized(b""))
    nested = bytes.fromhex("12092207120512030a0161")
    return [txn_request + each for each in (json.dumps(txn).encode(), nested, command)]


def etcd_scripts(requests: list[bytes]) -> list[bytes]:
    """Each request with a few courses of events; api_etcd's fuzz_script.h defines the steps."""
    serve, second, large_put = bytes([0, 29]), bytes([27]), bytes([25, 255, 29])
    stall, read, occupy, drain = bytes([19, 0]), bytes([19, 31]), bytes([26, 3]), bytes([31, 0])
    courses = [serve, serve + large_put + second * 6 + drain, bytes([0, 22, 0, 5, 23, 0, 5]),
               serve + stall + occupy + large_put * 3 + second * 2 + read + serve]
    return [request + course for request in requests for course in courses]


def etcd_http1_inputs() -> list[bytes]:
    body = b'{"create_request":{"key":"YQ==","filters":["NOPUT"],"fragment":true}}'
    chunk = b"%x\r\n%s\r\n" % (len(body), body)
    return etcd_scripts([*(bytes([1, call]) for call in range(20)), bytes([2, 0, len(body)]) + body,
                         bytes([5, 12, 15, 4, 16, len(chunk)]) + chunk + bytes([7]), bytes([8, 4, 9, 4]),
                         bytes([18, 0, 5, 4, 7]), bytes([5, 4, 6, 16, 6]) + b"0\r\nA:b" + bytes([4, 4])])


def etcd_http2_inputs() -> list[bytes]:
    watch_requests = bytes([1, 0, 4, 0, 1, 4, 0, 3, 4, 0, 2])
    timeout = bytes([14, 5, 0, 2]) + b"5S" + bytes([4, 0, 5])
    message = gzip.compress(b"\n\1a", mtime=0)
    frame = struct.pack(">BI", 1, len(message)) + message
    compressed = bytes([14, 5, 7, 4]) + b"gzip" + bytes([9, 0, len(frame)]) + frame
    return etcd_scripts([*(bytes([kind, call]) for kind in (1, 3) for call in range(20)), watch_requests, timeout,
                         compressed, bytes([11, 0, 0, 1, 0, 0, 7, 0, 1, 1]), bytes([1, 4] * 14 + [6, 0, 13, 0])])


def inputs(target: str) -> list[bytes]:
    if target == "etcd_http1":
        return etcd_http1_inputs()
    if target == "etcd_http2":
        return etcd_http2_inputs()
    if target == "etcd":
        return etcd_inputs()
    if target == "http":
        return http_inputs()
    if target == "jwt":
        return jwt_inputs()
    if target == "lua":
        return lua_inputs()
    if target == "service_message":
        return service_inputs() + fact_inputs() + [compressed_snapshot_chunk()]
    if target == "resp":
        return resp_inputs()
    if target == "table_block":  # uncompressed, with the key "a" as its only entry
        return [b"\0\1a" + bytes([0, 9, 1]) + b"a\1" + bytes(7) + b"v" + bytes(4)]
    files = [path.read_bytes() for pattern in FILES.get(target, []) for path in sorted(TREE.glob(pattern))]
    return [*files, CONFIG_WITH_OPTIONS] if target == "config" else files
