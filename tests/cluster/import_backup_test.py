#!/usr/bin/env python3
"""greyctl kv import restores a prefix into a running cluster, from a backup or any other format."""
import contextlib
import http.client
import http.server
import json
import os
import pathlib
import pty
import struct
import subprocess
import threading

from access_fixture import AccessTest
from harness import PATIENCE_S, SOURCE_DIR, Settings, main, quote, wait_until

COMPAT = pathlib.Path(SOURCE_DIR, "tests/compat")
HOUR_MS = 3_600_000


def jsonl(values):
    return "".join(json.dumps({"key": key, "value": value}) + "\n" for key, value in values.items()).encode()


def crc32c(data, crc=0):
    crc ^= 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF


def without_first_shards_source(stale):
    """The same format-2 backup, with a heading that calls shard 0 missing (docs/formats/backup.md)."""
    blocks, at = [], 12
    while at < len(stale):
        kind, size = struct.unpack_from("<BI", stale, at)
        blocks.append([kind, stale[at + 9:at + 9 + size]])
        at += 9 + size
    heading = blocks[0][1]
    source = 44 + struct.unpack_from("<I", heading, 40)[0] + 32
    blocks[0][1] = heading[:source] + bytes(4) + heading[source + 4 + struct.unpack_from("<I", heading, source)[0]:]
    data, crc = stale[:12], crc32c(stale[:12])
    for kind, body in blocks:
        head = struct.pack("<BI", kind, len(body))
        crc = crc32c(head + body, crc)
        data += head + struct.pack("<I", crc) + body
    return data


@contextlib.contextmanager
def intercepted(port, before_request):
    """Yields the port of a proxy that first calls before_request(method, path, body)."""
    class Handler(http.server.BaseHTTPRequestHandler):
        def forward(self):
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            before_request(self.command, self.path, body)
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=PATIENCE_S)) as node:
                node.request(self.command, self.path, body, dict(self.headers))
                response = node.getresponse()
                content = response.read()
            self.send_response(response.status)
            self.send_header("Content-Length", str(len(content)))
            self.end_headers()
            self.wfile.write(content)

        do_GET = do_PUT = do_POST = do_DELETE = forward

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        try:
            yield server.server_address[1]
        finally:
            server.shutdown()


class ImportTest(AccessTest):
    def greyctl(self, *words, code=0, stdin=b"", port=None, **variables):
        """`stdin` is bytes or a file descriptor. Returns the output and the errors."""
        source = {"input": stdin} if isinstance(stdin, bytes) else {"stdin": stdin}
        endpoint = f"127.0.0.1:{port or self.cluster.nodes[0].api_port}"
        done = subprocess.run([Settings.greyctl(), *words, "--endpoint", endpoint, "--timeout", "30s"], **source,
                              env={"TMPDIR": self.cluster.directory, **variables}, capture_output=True,
                              timeout=4 * PATIENCE_S, check=False)
        self.assertEqual(done.returncode, code, done.stderr)
        return done.stdout.decode(), done.stderr.decode()

    def counts(self, *words, **options):
        """Added, changed, deleted, unchanged and skipped."""
        result = json.loads(self.greyctl("kv", "import", *words, "-o", "json", **options)[0])
        self.warnings = "\n".join(result["warnings"])
        return tuple(result[name] for name in ("added", "changed", "deleted", "unchanged", "skipped"))

    def refusal(self, *words, **options):
        return self.greyctl("kv", "import", *words, code=1, **options)[1]

    def backup(self):
        path = pathlib.Path(self.cluster.directory, self._testMethodName + ".snap")
        self.greyctl("snapshot", "create", "--output", path)
        return path

    def call(self, method, target, body=None):
        response = self.cluster.nodes[0].served(self.cluster.admin, method, target, body)
        self.assertLess(response.status, 300, response)
        return response

    def put(self, values, query=""):
        for key, value in values.items():
            self.call("PUT", f"/v1/kv/{quote(key)}{query}", value)

    def items(self, prefix):
        return {item["key"]: item for item in self.call("GET", f"/v1/kv?limit=10000&prefix={prefix}").json()["items"]}

    def values(self, prefix):
        return {key: item["value"] for key, item in self.items(prefix).items()}


class RestorePrefixTest(ImportTest):
    @classmethod
    def setUpClass(cls):
        cls.start_shared_cluster(3, 4)

    def setUp(self):
        self.greyctl("kv", "del", "--all", "--yes")

    def grant(self):
        return self.call("POST", "/v1/leases?ttl=1h").json()["lease"]

    def test_undo_changes_to_a_prefix(self):
        original = {"app/deleted": "1", "app/edited": "2", "app/same": "3", "app/é": "4"}
        self.put(original | {"other": "old"})
        path = self.backup()
        self.call("DELETE", "/v1/kv/app/deleted")
        self.put({"app/edited": "new", "app/new": "new", "app/ü": "new", "other": "new", "app0": "new"})
        before = self.items("")
        for flags, expected in (([], (1, 1, 0, 2, 0)), (["--if-absent"], (1, 0, 0, 3, 0)),
                                (["--replace"], (1, 1, 2, 2, 0))):
            self.assertEqual(self.counts(path, "--prefix", "app/", "--dry-run", *flags), expected)
        self.assertEqual(self.items(""), before)
        self.assertEqual(self.greyctl("kv", "import", "--prefix", "app/", "--if-absent", stdin=path.read_bytes()),
                         ("Added 1 key, changed 0, deleted 0, left 3 unchanged\n", ""))
        self.assertEqual(self.values("app/edited"), {"app/edited": "new"})
        self.assertEqual(self.counts(path, "--prefix", "app/", "--replace"), (0, 1, 2, 3, 0))
        self.assertIn("deleting up to 2 keys", self.warnings)
        self.assertEqual(self.values(""), original | {"other": "new", "app0": "new"})
        self.assertEqual(self.items("app/same")["app/same"], before["app/same"])

    def test_many_keys_and_large_values_into_another_prefix(self):
        values = {f"{i * 7919 % 1200}": str(i) for i in range(1200)} | {"large": "l" * (1 << 20), "mid": "m" * 20_000}
        data = jsonl({"from/5": "superseded", "else": "x"}) + jsonl({"from/" + key: values[key] for key in values})
        self.assertEqual(self.counts("--prefix", "from/", "--into", "to/", stdin=data), (1202, 0, 0, 0, 0))
        self.assertEqual(self.values(""), {"to/" + key: values[key] for key in values})
        self.assertEqual(self.counts("--prefix", "from/", "--into", "to/", "--replace", stdin=jsonl({"from/5": "new"})),
                         (0, 1, 1201, 0, 0))
        self.assertEqual(self.values(""), {"to/5": "new"})

    def test_released_formats(self):
        for version, name in enumerate(("c485336/backup.snap", "bde5898d/format-2.snap", "bde5898d/format-3.snap"), 1):
            self.assertEqual((COMPAT / name).read_bytes()[8], version)
            self.assertGreater(self.counts(COMPAT / name, "--into", f"v{version}/")[0], 50)
            self.assertEqual("stale backup" in self.warnings, version == 2)
            for key, value in (("key/49", b"value 49"), ("binary", bytes(range(256))), ("large", b"large" * 20_000)):
                self.assertEqual(self.call("GET", f"/v1/kv/v{version}/{key}").body, value)

    def test_bad_input_writes_nothing(self):
        self.put({"key/kept": "1"})
        good = (COMPAT / "bde5898d/format-2.snap").read_bytes()
        flipped = good[:-1] + bytes([good[-1] ^ 1])
        page = b'{"items":[{"key":"key/a","value":"1"}],"next":"x"}'
        for data, reason in ((good[:-1], "truncated"), (good[:-25], "truncated"), (flipped, "corrupt"), (b"", "empty"),
                             (good + b"x", "trailing"), (without_first_shards_source(good), "lacks shards"),
                             (page, "one page"), (jsonl({"key/a": "1"}) + b"{", "line 2"),
                             (jsonl({"typo/a": "1"}), "no keys with the prefix")):
            self.assertRegex(self.refusal("--prefix", "key/", "--replace", stdin=data),
                             reason + ".*Nothing was imported")
        self.assertIn("corrupt", self.refusal(stdin=flipped))
        data = jsonl({f"{i}": "1" for i in range(600)} | {"k" * (32 << 10): "1"})
        self.assertRegex(self.refusal("--into", "longer/", stdin=data), "key is larger.*Nothing was imported")
        self.assertEqual(self.values(""), {"key/kept": "1"})

    def test_oversized_records_can_be_skipped(self):
        data = jsonl({"a": "1", "k" * 40_000: "", "b": "2", "huge": "x" * ((8 << 20) + 1), "z": "3"})
        for words in ([], ["--into", "staged/"]):
            out, err = self.greyctl("kv", "import", "--skip-invalid", *words, stdin=data)
            self.assertRegex(out, " 3 keys.*skipped 2\n")
            self.assertEqual([f"line {line}, key" in err for line in range(1, 6)], [False, True, False, True, False])
        self.assertEqual(list(self.values("")), ["a", "b", "staged/a", "staged/b", "staged/z", "z"])

    def test_leases_and_locks_are_left_alone(self):
        released, lease = self.grant(), self.grant()
        self.put({f"lock/{{job}}/{released}": "old"}, f"?lease={released}")
        self.put({"lock/owner": "old"})
        path = self.backup()
        self.call("DELETE", f"/v1/leases/{released}")
        held = {f"lock/{{job}}/{lease}": "live", "lock/new": "live", "lock/owner": "live"}
        self.put(held, f"?lease={lease}")
        self.assertEqual(self.counts(path), (0, 0, 0, 0, 2))
        self.assertEqual(self.counts(path, "--prefix", "lock/", "--replace"), (0, 0, 0, 0, 4))
        self.assertRegex(self.warnings, "(?s)1 key of locks.*3 keys with a live lease")
        self.assertEqual(self.values(""), held)

    def test_a_lease_attached_just_before_the_write_is_left_alone(self):
        for keys in (["r/added"], ["r/changed"], ["r/added", "r/changed", "r/deleted"]):
            self.call("DELETE", "/v1/kv?prefix=r/")
            self.put(dict.fromkeys(set(keys) - {"r/added"} | {"r/deleted"}, "old"))
            lease, waiting = self.grant(), {*keys, "r/deleted"}

            def attach(method, path, body):
                if method != "GET" and not path.startswith(("/v1/batch", "/v1/restores")):
                    deletes = method == "DELETE" or b'"delete"' in body
                    for key in [key for key in waiting if (key == "r/deleted") == deletes]:
                        waiting.remove(key)
                        self.put({key: "live"}, f"?lease={lease}")

            data = jsonl({key: "imported" for key in keys if key != "r/deleted"})
            with intercepted(self.cluster.nodes[0].api_port, attach) as port:
                counts = self.counts("--prefix", "r/", "--replace", stdin=data, port=port)
            self.assertEqual(counts, (0, 0, 0, 0, len({*keys, "r/deleted"})))
            self.assertEqual(self.values("r/"), dict.fromkeys([*keys, "r/deleted"], "live"))

    def test_a_terminal_is_asked_before_anything_is_written(self):
        self.put({"ask/kept": "old"})
        path = self.backup()
        self.put({"ask/kept": "new", "ask/extra": "new"})
        keyboard, terminal = pty.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        os.write(keyboard, b"\ny\n")
        words = (path, "--prefix", "ask/", "--replace")
        self.assertRegex(self.refusal(*words, stdin=terminal), r"delete up to 1 key .*\[y/N\].*cancelled")
        self.assertEqual(self.values(""), {"ask/kept": "new", "ask/extra": "new"})
        self.assertEqual(self.counts(*words, stdin=terminal), (0, 1, 1, 0, 0))

    def test_namespace_markers(self):
        database = jsonl({"__db1__/": "reserved", "__db1__/a": "1"})
        self.assertEqual(self.counts("--prefix", "__db1__/", "--into", "plain/", stdin=database), (1, 0, 0, 0, 1))
        self.assertEqual(self.counts("--prefix", "__db1__/", "--into", "__db2__/", stdin=database), (2, 0, 0, 0, 0))
        self.assertEqual(self.warnings, "")
        self.counts("--prefix", "p/", "--into", "__db2__/", "--replace", stdin=jsonl({"p/b": "2"}))
        self.assertEqual(self.values(""), {"plain/a": "1", "__db2__/": "reserved", "__db2__/b": "2"})
        self.counts("--prefix", "__db1__/a", stdin=database)
        self.assertIn("greyctl kv put __db1__/ reserved", self.warnings)


class SingleNodeTest(ImportTest):
    def test_ttls(self):
        self.cluster = self.start_cluster(1)  # A leader change could lengthen a TTL.
        self.put(dict.fromkeys(("t/deleted", "t/same", "t/shortened", "t/persisted"), "v"), "?ttl=1h")
        self.put({"t/permanent": "v"})
        path = self.backup()
        self.call("DELETE", "/v1/kv/t/deleted")
        self.put(dict.fromkeys(("t/shortened", "t/permanent", "t/new"), "v"), "?ttl=10m")
        self.put({"t/persisted": "v"})
        self.assertEqual(self.counts(path, "--prefix", "t/", "--replace"), (1, 3, 1, 1, 0))
        items = self.items("t/")
        self.assertNotIn("ttl", items.pop("t/permanent"))
        for item in items.values():
            self.assertAlmostEqual(int(item["ttl"].removesuffix("ms")), HOUR_MS, delta=HOUR_MS / 4)

    def test_permissions_and_quotas_stop_the_import_before_it_writes(self):
        self.cluster = self.start_cluster(1)
        self.put({"app/extra": "1", "full/extra": "large"})
        self.greyctl("quota", "set", "full/", "--bytes", "1")
        writer = self.cluster.create_identity("writer", read=["app/"], write=["app/a", "app/extra"])
        self.cluster.enable()
        data = jsonl({"app/a": "1", "app/b": "2"})
        for flag in ("--dry-run", "--yes"):
            self.assertRegex(self.refusal("--prefix", "app/", "--replace", flag, stdin=data, GREY_TOKEN=writer),
                             "line 2, key 'app/b'.*403.*Nothing was imported")
        self.assertRegex(self.refusal("--into", "secret/", stdin=data, GREY_TOKEN=writer),
                         "forbidden.*Nothing was imported")
        self.assertEqual(list(self.values("app/")), ["app/extra"])
        node, admin = self.cluster.nodes[0], self.cluster.admin
        wait_until(lambda: node.call(admin, "PUT", "/v1/kv/full/extra", "large").status == 507, PATIENCE_S, "the quota")
        self.assertRegex(self.refusal("--prefix", "app/", "--into", "full/", "--replace", stdin=data, GREY_TOKEN=admin),
                         "quota.*Nothing was imported")
        self.assertEqual(list(self.values("full/")), ["full/extra"])

    def test_a_tenant_is_checked_against_the_clusters_limits_and_audited(self):
        self.cluster = self.start_cluster(1, configure=lambda _, sections: sections.update(limits={"value": "64KiB"}))
        self.put({"app/a": "x" * 600})
        for prefix in ("app/", "other/"):
            self.greyctl("quota", "set", prefix, "--bytes", "1000")
        tenant = self.cluster.create_identity("tenant", read=["app/"], write=["app/"])
        self.cluster.enable()

        def capacity():
            return self.cluster.nodes[0].served(tenant, "GET", "/v1/restores/capacity").json()

        wait_until(lambda: [each["available_bytes"] for each in capacity()["quotas"]] == [395], PATIENCE_S, "the usage")
        self.assertNotIn("node", capacity()["disks"][0])
        for size, reason in ((70_000, "limits.value"), (1000, "the quota of 'app/'")):
            data = jsonl({"app/a": "", "app/b": "x" * size})
            for flag in ("--dry-run", "--yes"):
                self.assertRegex(self.refusal("--prefix", "app/", flag, stdin=data, GREY_TOKEN=tenant),
                                 reason + ".*Nothing was imported")
        self.assertEqual(self.values(""), {"app/a": "x" * 600})
        for flag in ("--dry-run", "--yes"):
            self.counts("--prefix", "app/", flag, stdin=jsonl({"app/a": "y" * 900}), GREY_TOKEN=tenant)
        events = [each for each in self.cluster.audit("action") if each["operation"] == "restore"]
        self.assertEqual([(each["identity"], each["object"]) for each in events],
                         [("token:tenant", "the prefix 'app/' from standard input")])


if __name__ == "__main__":
    main()
