#!/usr/bin/env python3
"""The port for Redis clients: clients of others work unchanged, and counters count each call once while
nodes are killed."""
import random
import socket
import subprocess
import threading
import time

from harness import ClusterTest, Ports, Settings, main, report, wait_until

CALLERS = 6
COUNTING_S = 8

# Run by the system's Python, for which Debian packages the library.
REDIS_PY = """
import redis, sys
r = redis.Redis(port=int(sys.argv[1]), decode_responses=True)
assert r.ping() and r.info()["redis_version"]
assert r.set("greeting", "hello", ex=100, nx=True) and not r.set("greeting", "other", nx=True)
assert r.get("greeting") == "hello" and 50 <= r.ttl("greeting") <= 100
assert r.incr("n") == 1 and r.incrby("n", 41) == 42 and r.decr("n") == 41
assert r.append("greeting", " you") == 9 and r.getrange("greeting", -3, -1) == "you"
assert r.mget("greeting", "missing", "n") == ["hello you", None, "41"]
with r.pipeline(transaction=False) as pipe:
    for i in range(3000):
        pipe.set(f"many:{i}", i)
    assert all(pipe.execute())
assert sorted(map(int, r.mget([f"many:{i}" for i in range(3000)]))) == list(range(3000))
assert len(set(r.scan_iter(match="many:*", count=500))) == 3000
assert r.delete(*[f"many:{i}" for i in range(3000)]) == 3000 and not list(r.scan_iter("many:*"))

r.mset({"bank:ann": 100, "bank:bob": 0})
def pay(pipe):
    left = int(pipe.get("bank:ann"))
    if left == 100:
        r.set("bank:ann", 90)  # somebody else's: so this is tried again
    pipe.multi()
    pipe.decrby("bank:ann", 30)
    pipe.incrby("bank:bob", 30)
assert r.transaction(pay, "bank:ann") == [60, 30]

with r.lock("lock", timeout=50) as lock:
    assert not r.lock("lock", blocking=False).acquire()
    assert lock.extend(50) and r.ttl("lock") > 60 and lock.reacquire() and r.ttl("lock") <= 50
assert not r.exists("lock")

for wrong, error in ((lambda: r.lpush("list", 1), "unknown command"),
                     (lambda: r.incr("greeting"), "not an integer")):
    try:
        wrong()
        raise AssertionError("no error: " + error)
    except redis.ResponseError as told:
        assert error in str(told), told
print("done")
"""


class RedisClient:
    """One connection; what it does not understand is an error."""

    def __init__(self, port):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=10)
        self.file = self.socket.makefile("rb")

    def __call__(self, *words):
        self.socket.sendall(b"*%d\r\n" % len(words) + b"".join(
            b"$%d\r\n%s\r\n" % (len(word), word.encode()) for word in map(str, words)))
        line = self.file.readline()
        if not line.endswith(b"\r\n"):
            raise ConnectionError("the connection has ended")
        kind, text = line[:1], line[1:-2].decode()
        if kind == b":":
            return int(text)
        if kind in b"+-":
            return line[:-2].decode()
        assert kind == b"$", line
        return None if text == "-1" else self.file.read(int(text) + 2)[:-2].decode()

    def close(self):
        self.file.close()
        self.socket.close()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()


def ask(node, *words):
    with RedisClient(node.redis_port) as client:
        return client(*words)


class RedisTest(ClusterTest):
    def start_cluster(self):
        cluster = self.make_cluster(3)
        for node in cluster.nodes:
            node.redis_port = Ports.take()
            with open(node.config_file, "a", encoding="utf-8") as file:
                file.write(f"""
plugins:
  api: [http, resp]
  options:
    resp: {{address: "127.0.0.1:{node.redis_port}"}}
""")
        cluster.start()
        cluster.wait_healthy()
        wait_until(lambda: ask(cluster.nodes[0], "SET", "first", 1, "EX", 1) == "+OK", 60, "times to live are there")
        return cluster

    def test_clients_of_others_work_unchanged(self):
        cluster = self.start_cluster()
        ports = [str(node.redis_port) for node in cluster.nodes]
        told = subprocess.run(["/usr/bin/python3", "-c", REDIS_PY, ports[0]], capture_output=True, text=True,
                              timeout=60, check=False)
        self.assertEqual((told.stdout, told.stderr), ("done\n", ""), told.stderr)
        many = "".join(f"SET bulk:{i} {'v' * 100}\r\n" for i in range(20_000))
        told = subprocess.run(["redis-cli", "-p", ports[1], "--pipe"], input=many, capture_output=True, text=True,
                              timeout=60, check=False)
        self.assertIn("errors: 0, replies: 20000", told.stdout)
        # The same keys by HTTP, and by greyctl.
        with cluster.nodes[2].client() as client:
            self.assertEqual(client.get("greeting").body, b"hello you")
        told = subprocess.run([Settings.greyctl(), "--endpoint", f"127.0.0.1:{cluster.nodes[2].api_port}", "kv", "get",
                               "bulk:19999"], capture_output=True, timeout=20, check=False)
        self.assertEqual(told.stdout.strip(), b"v" * 100)

    def test_counters_count_each_call_once(self):
        cluster = self.start_cluster()
        stop = threading.Event()
        self.addCleanup(stop.set)
        counted, unknown = [], []  # (begin, end, number), and when

        def count(caller):
            client = None
            while not stop.is_set():
                begin = time.monotonic()
                try:
                    client = client or RedisClient(random.choice(cluster.nodes).redis_port)
                    answer = client("INCR", "hits")
                    if isinstance(answer, int):
                        counted.append((begin, time.monotonic(), answer))
                    elif answer.startswith("-UNCERTAIN"):
                        unknown.append(caller)
                except ConnectionRefusedError:
                    time.sleep(0.02)
                except OSError:
                    unknown.append(caller)
                    client.close()
                    client = None
            if client:
                client.close()

        def keep_counting(least_s):
            ends, target = time.monotonic() + least_s, len(counted) + 200
            wait_until(lambda: time.monotonic() >= ends and len(counted) >= target, 60, "200 more increments")

        callers = [threading.Thread(target=count, args=(caller,)) for caller in range(CALLERS)]
        for caller in callers:
            caller.start()
        for node in cluster.nodes[:2]:
            keep_counting(COUNTING_S / 5)
            node.kill()
            time.sleep(COUNTING_S / 10)
            node.start()
        keep_counting(2 * COUNTING_S / 5)
        stop.set()
        for caller in callers:
            caller.join()
        cluster.wait_healthy()
        final = int(ask(cluster.nodes[2], "GET", "hits"))
        numbers = [number for _, _, number in counted]
        report(f"{len(numbers)} counted, {len(unknown)} of unknown outcome, the counter has {final}")
        self.assertGreater(len(numbers), 500)
        self.assertEqual(len(set(numbers)), len(numbers), "two callers got the same number")
        self.assertTrue(len(numbers) <= final <= len(numbers) + len(unknown))
        # Whoever began after another had ended has a higher number.
        counted.sort(key=lambda call: call[1])
        highest, ended = 0, iter(counted)
        last = next(ended)
        for begin, _, number in sorted(counted):
            while last and last[1] < begin:
                highest = max(highest, last[2])
                last = next(ended, None)
            self.assertGreater(number, highest)


if __name__ == "__main__":
    main()
