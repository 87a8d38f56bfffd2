#!/usr/bin/env python3
"""The everyday data commands of greyctl on a real cluster, and its import from a real Redis server."""
import base64
import json
import os
import pathlib
import pty
import shutil
import subprocess

from harness import ClusterTest, Ports, Settings, main, on_each, shard_of, start_process, wait_until

# Debian's redis-server is a link to this program of redis-tools.
REDIS_SERVER = shutil.which("redis-server") or shutil.which("redis-check-rdb")
REDIS_PASSWORD = "s3cret@/"
HOUR_MS = 3_600_000
# As printed by etcdctl 3.4.23.
ETCD_OUTPUT = (b'{"header":{"cluster_id":14841639068965178418,"member_id":10276657743932975437,"revision":3,'
               b'"raft_term":2},"kvs":[{"key":"ZXRjZC9h","create_revision":2,"mod_revision":2,"version":1,'
               b'"value":"AP8="},{"key":"ZXRjZC9i","create_revision":3,"mod_revision":3,"version":1}],"count":2}\n')


def base64_lines(pairs):
    return b"".join(b'{"key_base64":"%s","value_base64":"%s"}\n' % (base64.b64encode(key), base64.b64encode(value))
                    for key, value in pairs)


class DataCommandsTest(ClusterTest):
    @classmethod
    def setUpClass(cls):
        cls.share_cluster(3).start().wait_healthy(60)
        cls.client = cls.cluster.nodes[1].client()
        cls.addClassCleanup(cls.client.close)
        session = {"Grey-Client-Id": "ab" * 16, "Grey-Serial": "1"}
        wait_until(lambda: cls.client.request("POST", "/v1/txn", '{"then":[{"delete":{"key":"a"}}]}', session).status
                   == 200, 60, "the cluster has reached its feature level")

    def greyctl(self, *words, code=0, stdin=b""):
        """`stdin` is bytes or a file descriptor."""
        endpoints = ",".join(f"127.0.0.1:{node.api_port}" for node in self.cluster.nodes)
        source = {"input": stdin} if isinstance(stdin, bytes) else {"stdin": stdin}
        done = subprocess.run([Settings.greyctl(), *words, "--endpoints", endpoints], **source, env={},
                              capture_output=True, timeout=120, check=False)
        self.assertEqual(done.returncode, code, done.stderr)
        return done

    def kv(self, *words, **options):
        return self.greyctl("kv", *words, **options).stdout.decode()

    def error(self, code, *words, **options):
        return self.greyctl("kv", *words, code=code, **options).stderr.decode()

    def values(self, prefix):
        return {item["key"]: item["value"] for item in self.client.scan_all(prefix=prefix)[0]}

    def ttl_ms(self, key):
        return int(self.client.get(key).headers.get("Grey-Ttl-Ms", 0))

    def test_transfer_across_shards(self):
        self.assertNotEqual(shard_of("bank/ann"), shard_of("bank/bob"))
        self.client.put("bank/ann", "15")
        transfer = ("txn", "--if", "bank/ann >= 10", "--then", "add bank/ann -10", "--then", "add bank/bob 10",
                    "--else", "get bank/ann")
        self.assertRegex(self.kv(*transfer), r"^Succeeded\n.*\nadd +bank/ann +\d+ +5\nadd +bank/bob +\d+ +10\n$")
        refused = json.loads(self.kv(*transfer, "-o", "json", code=4))
        self.assertEqual((refused["succeeded"], refused["results"][0]["value"]), (False, "5"))
        self.kv("txn", "--if", "bank/ann = 5", "--if", "bank/bob <= 10", "--if", "bank/note missing",
                "--then", "put bank/note paid in full", "--then", "del bank/ann", "--then", "get bank/none")
        self.assertEqual(self.values("bank/"), {"bank/bob": "10", "bank/note": "paid in full"})

    def test_a_failed_operation_aborts(self):
        self.client.put("abort/text", "x")
        txn = {"then": [{"put": {"key": "abort/a", "value": "1"}}, {"add": {"key": "abort/text", "by": 1}}]}
        self.assertIn("txn_aborted", self.error(1, "txn", stdin=json.dumps(txn).encode("utf-8-sig")))
        self.assertIn("txn_aborted", self.error(1, "txn", "--then", "put abort/a 1", "--then", "add abort/text 1"))
        self.assertIn("integer", self.error(1, "incr", "abort/text"))
        self.assertEqual(self.values("abort/"), {"abort/text": "x"})

    def test_concurrent_increments_get_distinct_values(self):
        self.assertEqual(sorted(on_each(range(8), lambda _: int(self.kv("incr", "n")))), list(range(1, 9)))
        self.assertEqual(self.kv("incr", "n", "--by", "-10"), "-2\n")
        self.assertEqual(self.kv("incr", "window", "5", "--ttl", "1h"), "5\n")
        self.assertGreater(self.ttl_ms("window"), 0)

    def test_ttl(self):
        revision = self.client.put("ttl", "v").etag
        self.assertEqual(self.kv("ttl", "ttl"), "none\n")
        self.assertEqual(self.kv("ttl", "ttl", "90m"), "1h30m\n")
        self.assertRegex(self.kv("ttl", "ttl"), r"^1h\d+m")
        self.assertRegex(self.kv("scan", "ttl"), r" 1h\d+m")
        self.assertRegex(json.loads(self.kv("ttl", "ttl", "-o", "json"))["ttl"], r"^\d+ms$")
        self.kv("ttl", "ttl", "--remove")
        self.assertEqual((self.ttl_ms("ttl"), self.client.get("ttl").etag), (0, revision))
        for words in ((), ("1h",), ("--remove",)):
            self.assertIn("no such key", self.error(4, "ttl", "no-ttl", *words))

    def test_list_count_and_delete_a_prefix(self):
        for key in ("dir/a/1", "dir/a/2", "dir/b", "dir0"):
            self.client.put(key, "v")
        self.assertEqual(self.kv("ls", "dir/", "--separator", "/", "--keys-only"), "dir/a/\ndir/b\n")
        self.assertEqual(self.kv("get", "dir/a/", "--prefix", "--keys-only"), "dir/a/1\ndir/a/2\n")
        self.assertEqual(self.kv("del", "dir/", "--prefix", "--dry-run", "--yes"), "Would delete 3 keys\n")
        self.assertIn("--yes", self.error(2, "del", "--prefix", "dir/", stdin=b"y\n"))
        keyboard, terminal = pty.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        os.write(keyboard, b"\ny\n")
        self.assertIn("Delete 3 keys with the prefix 'dir/'?", self.error(1, "del", "--prefix", "dir/", stdin=terminal))
        self.assertEqual(self.kv("count", "dir/"), "3\n")
        self.assertEqual(self.kv("del", "--prefix", "dir/", stdin=terminal), "Deleted 3 keys\n")
        self.assertEqual(self.values("dir"), {"dir0": "v"})

    def test_export_and_import_round_trip(self):
        awkward = {b"trip/\xff": bytes(range(256)), b"trip/empty": b"", b"trip/large": bytes(3 << 20)}
        records = {**{b"trip/%05d" % i: b"%d" % i for i in range(10_500)}, **awkward}
        self.kv("import", stdin=base64_lines(records.items()))
        path = pathlib.Path(self.cluster.directory, "trip.jsonl")
        self.assertEqual(json.loads(self.kv("export", "trip/", "--output", path, "-o", "json")), {"exported": 10_503})
        self.assertEqual(self.kv("del", "--all", "--yes")[:8], "Deleted ")
        self.assertEqual(self.kv("count"), "0\n")
        self.assertEqual(self.kv("import", path), "Imported 10503 keys\n")
        self.assertEqual(self.greyctl("kv", "export").stdout, path.read_bytes())
        for key in (*awkward, b"trip/10499"):
            self.assertEqual(self.client.get(key).body, records[key])

    def test_export_and_import_keep_ttls(self):
        for key in ("keep/a", "keep/b"):
            self.client.put(key, "v", "?ttl=1h")
        for prefix in ("keep/", "keep/a"):  # a batch, and a single record
            exported = self.greyctl("kv", "export", prefix).stdout
            self.client.delete("keep/a")
            self.kv("import", stdin=exported)
            self.assertAlmostEqual(self.ttl_ms("keep/a"), HOUR_MS, delta=HOUR_MS / 4)

    def grant(self, *keys):
        lease = self.greyctl("lease", "grant", "--ttl", "1h").stdout.decode().strip()
        for key in keys:
            self.kv("put", key.replace("LEASE", lease), "old", "--lease", lease)
        return lease

    def test_import_keeps_a_key_attached_to_its_lease(self):
        lease = self.grant("leased/b", "leased/d")
        self.client.put("leased/a", "old")
        self.client.put("leased/c", "old", "?ttl=1h")
        exported = self.greyctl("kv", "export", "leased/")
        self.assertIn(b"2 keys with a lease", exported.stderr)
        self.client.put("leased/c", "old", "?ttl=10m")
        self.assertEqual(self.kv("import", stdin=exported.stdout.replace(b"old", b"new")), "Imported 4 keys\n")
        self.assertEqual(list(self.values("leased/").values()), ["new"] * 4)
        self.assertGreater(self.ttl_ms("leased/c"), HOUR_MS / 2)
        self.greyctl("lease", "revoke", lease)
        self.assertEqual(list(self.values("leased/")), ["leased/a", "leased/c"])

    def test_import_does_not_bring_back_a_released_lock(self):
        lease = self.grant("lock/{job}/LEASE", "lock/{job}.owner")
        self.client.put("lock/{plain}/" + lease, "old")
        inputs = [self.greyctl("kv", *words, "lock/").stdout for words in (["export"], ["scan", "-o", "json"])]
        self.greyctl("lease", "revoke", lease)
        for exported in inputs:
            done = self.greyctl("kv", "import", stdin=exported)
            self.assertEqual(done.stdout, b"Imported 2 keys, skipped 1\n")
            self.assertIn(b"locks or elections", done.stderr)
            self.assertEqual(list(self.values("lock/")), ["lock/{job}.owner", "lock/{plain}/" + lease])

    def test_import_stops_at_a_bad_record(self):
        text = b'{"key":"bad/a","value":"1"}\r\n\r\n{"key":"bad/b"}\r\n{"key":"bad/c","value":"3"}\r\n'
        self.assertRegex(self.error(1, "import", "--dry-run", stdin=text), "line 3: .*Nothing was imported")
        self.assertEqual(self.values("bad/"), {})
        self.assertRegex(self.error(1, "import", stdin=text), "line 3: .*Imported 1 key before")
        self.assertEqual(self.values("bad/"), {"bad/a": "1"})
        too_long = base64_lines([(b"bad/d", b""), (b"k" * 40_000, b"")])
        self.assertRegex(self.error(1, "import", stdin=too_long), "line 2, key 'k{100}\\.\\.\\.'.*Imported 1 key")

    def test_import_tells_a_wrong_encoding_from_curly_quotes(self):
        self.assertIn("must be UTF-8", self.error(1, "import", stdin='{"key":"é","value":"1"}'.encode("cp1252")))
        self.assertIn("use straight quotes", self.error(1, "import", stdin='{“key”:“a”}'.encode()))

    def test_import_from_etcd_and_consul(self):
        self.kv("import", stdin=ETCD_OUTPUT)
        self.assertEqual([self.client.get(key).body for key in ("etcd/a", "etcd/b")], [b"\x00\xff", b""])
        consul = json.dumps([{"key": "consul/a", "flags": 0, "value": "MQ=="}], indent="\t")
        self.kv("import", "--format", "consul", stdin=consul.encode())
        self.assertEqual(self.values("consul/"), {"consul/a": "1"})

    def start_redis(self):
        if not REDIS_SERVER:
            self.skipTest("Redis is not installed")
        port = str(Ports.take())
        program = pathlib.Path(self.cluster.directory, "redis-server")
        program.symlink_to(REDIS_SERVER)
        server = start_process([program, "--bind", "127.0.0.1", "--port", port, "--save", "", "--requirepass",
                                REDIS_PASSWORD, "--dir", self.cluster.directory], subprocess.DEVNULL)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)

        def redis(commands):
            return subprocess.run(["redis-cli", "-p", port], input=commands, capture_output=True, text=True, timeout=60,
                                  env={**os.environ, "REDISCLI_AUTH": REDIS_PASSWORD}, check=False).stdout

        wait_until(lambda: "PONG" in redis("PING\n"), 30, "Redis responds")
        return port, redis

    def test_import_from_redis(self):
        port, redis = self.start_redis()
        redis('SET r/other-database 1\nSELECT 2\nSET r/ttl "\\xff\\r\\n" EX 3600\nLPUSH r/list 1\n'
              + "".join(f"SET r/{i} {i}\n" for i in range(600)))
        done = self.greyctl("kv", "import", f"redis://:{REDIS_PASSWORD}@127.0.0.1:{port}/2")
        self.assertRegex(done.stdout, b"^Imported .* skipped 1\n")
        self.assertIn(b"'r/list': it is not a string", done.stderr)
        self.assertEqual(self.kv("count", "r/"), "601\n")
        self.assertEqual([self.client.get(key).body for key in ("r/599", "r/ttl")], [b"599", b"\xff\r\n"])
        self.assertAlmostEqual(self.ttl_ms("r/ttl"), HOUR_MS, delta=HOUR_MS / 4)
        self.assertEqual(self.ttl_ms("r/0"), 0)
        redis("SET far/never 1 EXAT 253402300799\nSETRANGE far/huge 34000000 x\nSET far/z 1\n")
        url = f"redis://:{REDIS_PASSWORD}@127.0.0.1:{port}"
        self.assertIn("exceeds Grey's size limit", self.error(1, "import", url, "--prefix", "far/"))
        done = self.greyctl("kv", "import", url, "--prefix", "far/", "--skip-invalid")
        self.assertRegex(done.stderr, b"'far/huge'.*skipped.*\n.*shortened the TTL of 1 key")
        self.assertEqual(list(self.values("far/")), ["far/never", "far/z"])
        self.assertIn("complete input", self.error(1, "import", url + "/2", "--prefix", "r/", "--replace"))
        self.assertIn("password is required", self.error(1, "import", f"redis://127.0.0.1:{port}"))
        wrong = f"redis://:wrong-s3cret@127.0.0.1:{port}"
        self.assertNotIn("s3cret", self.error(1, "import", wrong) + self.error(2, "import", "extra", wrong))


if __name__ == "__main__":
    main()
