#!/usr/bin/env python3
"""Runs every HTTP route and Redis command with no, wrong and expired credentials, and as each of several roles.

A row states the rights that it needs. It must be denied to every role that lacks one of them and allowed to all
others. A new route or command fails this test until it has a row."""
import collections
import hashlib
import pathlib
import re

from access_fixture import PATIENCE_S, WRONG_SECRET, AccessTest, Redis, error_code
from harness import SOURCE_DIR, main, shard_of, wait_until

# Sets of rights. READ and WRITE refer to the prefix app/.
PUBLIC = frozenset()
CONNECT = frozenset({"connect"})
READ = CONNECT | {"read"}
WRITE_ANY = CONNECT | {"write any"}
WRITE = WRITE_ANY | {"write"}
READ_WRITE = READ | WRITE
READ_ALL = READ | {"read all"}
READ_WRITE_ALL = READ_ALL | WRITE | {"write all"}
CLUSTER_READ = CONNECT | {"cluster read"}
CLUSTER_WRITE = CLUSTER_READ | {"cluster write"}
ALL_BUT_ADMIN = READ_WRITE_ALL | CLUSTER_WRITE
ADMIN = ALL_BUT_ADMIN | {"admin"}

ROLES = {
    "no-rights": (CONNECT, {}),
    "other-prefixes": (WRITE_ANY, {"read": ["other/", "app/sub/"], "write": ["other/", "app/sub/"]}),
    "reader": (READ, {"read": ["app/"]}),
    "writer": (WRITE, {"write": ["app/"]}),
    "reader-writer": (READ_WRITE, {"read": ["app/"], "write": ["app/"]}),
    "reads-all": (READ_ALL, {"read": [""]}),
    "reads-all-writes-app": (READ_ALL | WRITE, {"read": [""], "write": ["app/"]}),
    "reads-and-writes-all": (READ_WRITE_ALL, {"read": [""], "write": [""]}),
    "monitor": (CLUSTER_READ, {"cluster": "read"}),
    "operator": (CLUSTER_WRITE, {"cluster": "write"}),
    "operator-reads-all": (READ_ALL | CLUSTER_WRITE, {"read": [""], "cluster": "write"}),
    "all-but-admin": (ALL_BUT_ADMIN, {"read": [""], "write": [""], "cluster": "write"}),
}

# `target` defaults to `path`. A denied caller sends `body`. An allowed caller sends the body `harmless` instead, if
# there is one, and must get one of `statuses`.
Route = collections.namedtuple("Route", "method path needs target body harmless statuses",
                               defaults=(None, None, None, (200,)))
REJECTED = (400, 404, 409)
UNKNOWN_LEASE = "0001" + "ab" * 14
CHAIN = "/v1/snapshot/chains/" + "c" * 32
OTHER_SHARD = next(key for key in map("app/{}".format, range(99)) if shard_of(key, 2) != shard_of("app/key", 2))

ROUTES = [
    Route("GET", "/v1/kv/{key}", READ, "/v1/kv/app/key"),
    Route("GET", "/v1/kv/{key}", READ, "/v1/kv/app/key?consistency=stale"),
    Route("PUT", "/v1/kv/{key}", WRITE, "/v1/kv/app/key", "changed"),
    Route("DELETE", "/v1/kv/{key}", WRITE, "/v1/kv/app/key", statuses=(204,)),
    Route("GET", "/v1/kv", READ, "/v1/kv?prefix=app/"),
    Route("GET", "/v1/kv", READ_ALL),
    Route("GET", "/v1/kv", READ, "/v1/kv?prefix=app/&separator=/"),
    Route("GET", "/v1/kv", READ_ALL, "/v1/kv?separator=/"),
    Route("GET", "/v1/kv", READ, "/v1/kv?prefix=app/&count_only=true"),
    Route("GET", "/v1/kv", READ_ALL, "/v1/kv?count_only=true"),
    Route("DELETE", "/v1/kv", READ_WRITE, "/v1/kv?prefix=app/"),
    Route("DELETE", "/v1/kv", READ_WRITE_ALL, "/v1/kv?prefix=&all=true"),
    Route("POST", "/v1/batch", READ, body={"ops": [{"get": {"key": "app/key"}}]}),
    Route("POST", "/v1/batch", WRITE, body={"ops": [{"put": {"key": "app/key", "value": "changed"}}]}),
    Route("POST", "/v1/batch", WRITE, body={"ops": [{"delete": {"key": "app/key"}}]}),
    Route("POST", "/v1/txn", READ, body={"then": [{"get": {"key": "app/key"}}]}),
    Route("POST", "/v1/txn", WRITE, body={"then": [{"put": {"key": "app/key", "value": "changed"}}]}),
    Route("POST", "/v1/txn", WRITE, body={"then": [{"delete": {"key": "app/key"}}]}),
    Route("POST", "/v1/txn", WRITE, body={"then": [{"touch": {"key": "app/key", "ttl": None}}]}),
    Route("POST", "/v1/txn", READ_WRITE, body={"then": [{"add": {"key": "app/key", "by": 1}}]}),
    Route("POST", "/v1/txn", READ_WRITE, body={"then": [{"append": {"key": "app/key", "value": "1"}}]}),
    Route("POST", "/v1/txn", READ, body={"if": [{"key": "app/key", "at_least": 1}]}),
    Route("POST", "/v1/txn", READ, body={"if": [{"key": "app/key", "at_most": 1}]}),
    Route("POST", "/v1/txn", WRITE, body={"on_error": "abort", "then": [
        {"put": {"key": key, "value": "changed"}} for key in ("app/key", OTHER_SHARD)]}),
    Route("GET", "/v1/watch", READ, "/v1/watch?key=app/key"),
    Route("GET", "/v1/watch", READ, "/v1/watch?prefix=app/&initial=true"),
    Route("GET", "/v1/watch", READ_ALL, "/v1/watch?prefix="),
    # lease_http_test.py covers the leases that exist, which only their owner and admins may use.
    Route("POST", "/v1/leases", WRITE_ANY, "/v1/leases?ttl=1s", statuses=(201,)),
    Route("GET", "/v1/leases", WRITE_ANY),
    Route("GET", "/v1/lease-keys/{id}", WRITE_ANY, f"/v1/lease-keys/{UNKNOWN_LEASE}", statuses=(404,)),
    Route("GET", "/v1/leases/{id}", WRITE_ANY, f"/v1/leases/{UNKNOWN_LEASE}", statuses=(404,)),
    Route("POST", "/v1/leases/{id}", WRITE_ANY, f"/v1/leases/{UNKNOWN_LEASE}", statuses=(404,)),
    Route("DELETE", "/v1/leases/{id}", WRITE_ANY, f"/v1/leases/{UNKNOWN_LEASE}", statuses=(404,)),
    Route("PUT", "/v1/kv/{key}", WRITE, f"/v1/kv/app/key?lease={UNKNOWN_LEASE}", "changed", statuses=(412,)),
    Route("GET", "/v1/snapshot", READ_ALL),
    Route("GET", "/v1/snapshot", READ_ALL, "/v1/snapshot?consistency=stale"),
    Route("GET", "/v1/snapshot", READ_ALL, "/v1/snapshot?format=base&max_pause=5s"),
    Route("POST", "/v1/snapshot/chains/{id}", READ_ALL, f"{CHAIN}?after={'1' * 32}", statuses=(410,)),
    Route("DELETE", "/v1/snapshot/chains/{id}", READ_ALL, CHAIN, statuses=(204,)),
    Route("DELETE", "/v1/snapshot/chains/{id}", READ_ALL | CLUSTER_WRITE, "/v1/snapshot/chains/all", statuses=(204,)),
    Route("GET", "/ui", PUBLIC),
    Route("GET", "/ui/{file}", PUBLIC, "/ui/index.html"),
    Route("GET", "/healthz", PUBLIC),
    Route("GET", "/readyz", PUBLIC),
    Route("GET", "/readyz", PUBLIC, "/readyz?scope=node"),
    Route("GET", "/v1/version", PUBLIC),
    Route("GET", "/v1/openapi.json", PUBLIC),
    Route("GET", "/v1/plugins", CLUSTER_READ),
    Route("GET", "/v1/cluster/status", CLUSTER_READ),
    Route("GET", "/v1/cluster/leader", CLUSTER_READ),
    Route("GET", "/v1/cluster/replication", CLUSTER_READ),
    Route("GET", "/v1/cluster/stats", CLUSTER_READ),
    Route("GET", "/v1/cluster/diagnostics", CLUSTER_READ),
    Route("GET", "/v1/cluster/members", CLUSTER_READ),
    Route("POST", "/v1/cluster/members", CLUSTER_WRITE, body={}, statuses=REJECTED),
    Route("DELETE", "/v1/cluster/members/{id}", CLUSTER_WRITE, "/v1/cluster/members/node-9", statuses=REJECTED),
    Route("GET", "/v1/cluster/jobs", CLUSTER_READ),
    Route("GET", "/v1/cluster/jobs/{id}", CLUSTER_READ, "/v1/cluster/jobs/999", statuses=REJECTED),
    Route("DELETE", "/v1/cluster/jobs/{id}", CLUSTER_WRITE, "/v1/cluster/jobs/999", statuses=REJECTED),
    Route("POST", "/v1/cluster/previews/{action}", CLUSTER_WRITE, "/v1/cluster/previews/settings", body={}),
    Route("POST", "/v1/cluster/previews/{action}", ADMIN, "/v1/cluster/previews/access/disable", body={}),
    Route("POST", "/v1/cluster/finalize", CLUSTER_WRITE, body={}),
    Route("POST", "/v1/cluster/rotate-gossip-key", CLUSTER_WRITE, body={}, statuses=(200, *REJECTED)),
    Route("POST", "/v1/cluster/split", CLUSTER_WRITE, body={"shard": 999}, statuses=REJECTED),
    Route("POST", "/v1/cluster/transfer", CLUSTER_WRITE, body={"to": "node-9"}, statuses=REJECTED),
    Route("POST", "/v1/cluster/recover/plan", CLUSTER_WRITE, body={}, statuses=(200, *REJECTED)),
    Route("POST", "/v1/cluster/recover/apply", CLUSTER_WRITE, body={}, statuses=REJECTED),
    Route("POST", "/v1/cluster/recover/acknowledge", CLUSTER_WRITE, body={}, statuses=(200, *REJECTED)),
    Route("GET", "/v1/cluster/events", CLUSTER_READ),
    Route("GET", "/v1/cluster/backups", CLUSTER_READ),
    Route("POST", "/v1/cluster/backups", READ_ALL, body={"name": "a", "repository": "/a"}, harmless={},
          statuses=(400,)),
    Route("DELETE", "/v1/cluster/backups/{name}", CLUSTER_WRITE, "/v1/cluster/backups/none", statuses=(404,)),
    Route("GET", "/v1/cluster/settings", CLUSTER_READ),
    Route("PATCH", "/v1/cluster/settings", CLUSTER_WRITE, body={}, statuses=(200, *REJECTED)),
    Route("GET", "/v1/cluster/verify", CLUSTER_READ, statuses=(200, 404)),
    Route("POST", "/v1/cluster/verify", CLUSTER_WRITE, body={}, statuses=(200, 409)),
    Route("GET", "/v1/cluster/keyspaces", CLUSTER_READ),
    Route("POST", "/v1/cluster/keyspaces", ADMIN, body={"name": "new"}, harmless={}, statuses=(400,)),
    Route("DELETE", "/v1/cluster/keyspaces/{name}", ADMIN, "/v1/cluster/keyspaces/none", statuses=(404,)),
    Route("GET", "/v1/cluster/reserved-keys", CLUSTER_READ),
    Route("POST", "/v1/cluster/reserved-keys", ADMIN, body={"plan": True}),
    Route("POST", "/v1/cluster/keyspace-imports", ADMIN, body={"name": "new", "step": "begin"}, harmless={},
          statuses=(400,)),
    Route("POST", "/v1/cluster/keyspace-imports/items", ADMIN, body={"name": "none"}, statuses=(404,)),
    Route("GET", "/v1/restores/capacity", WRITE_ANY),
    Route("POST", "/v1/restores", WRITE, body={"prefix_base64": "YXBwL2tleQ==", "source": "a file"}),
    Route("GET", "/v1/cluster/quotas", CLUSTER_READ),
    Route("POST", "/v1/cluster/quotas", ADMIN, body={"prefix": "app/", "bytes": 1}, harmless={}, statuses=(400,)),
    Route("DELETE", "/v1/cluster/quotas", ADMIN, "/v1/cluster/quotas?prefix=none/", statuses=(404,)),
    Route("GET", "/v1/encryption", CLUSTER_READ),
    Route("POST", "/v1/encryption/rotate", ADMIN, body={}, statuses=(409,)),
    Route("POST", "/v1/encryption/rewrite", ADMIN, body={}, statuses=(409,)),
    Route("POST", "/v1/encryption/decrypt", ADMIN, body={}, statuses=(400,)),
    Route("GET", "/v1/access/whoami", CONNECT),
    Route("GET", "/v1/access/status", CLUSTER_READ),
    Route("POST", "/v1/access/enable", ADMIN, body={"audit_only": True}, harmless={}),
    Route("POST", "/v1/access/disable", ADMIN, body={}, harmless={"unknown": 1}, statuses=(400,)),
    Route("GET", "/v1/access/roles", ADMIN),
    Route("POST", "/v1/access/roles", ADMIN, body={"name": "new", "read": [""]}),
    Route("DELETE", "/v1/access/roles/{name}", ADMIN, "/v1/access/roles/unused"),
    Route("GET", "/v1/access/tokens", ADMIN),
    Route("POST", "/v1/access/tokens", ADMIN, body={"name": "new", "roles": ["admin"]}),
    Route("POST", "/v1/access/rotate-token", ADMIN, body={"name": "unused"}),
    Route("DELETE", "/v1/access/tokens/{name}", ADMIN, "/v1/access/tokens/unused"),
    Route("GET", "/v1/access/grants", ADMIN),
    Route("POST", "/v1/access/grants", ADMIN, body={"identity": "cert:new", "roles": ["admin"]}),
    Route("DELETE", "/v1/access/grants/{identity}", ADMIN, "/v1/access/grants/cert:unused"),
    Route("GET", "/v1/access/audit", ADMIN),
]

RELEASE_LOCK = 'if redis.call("get",KEYS[1]) == ARGV[1] then return redis.call("del",KEYS[1]) else return 0 end'
READ_KEY = 'return redis.call("get", "app/key")'
PLACEHOLDERS = {"LOCK_SCRIPT": RELEASE_LOCK, "LOCK_SHA": hashlib.sha1(RELEASE_LOCK.encode()).hexdigest(),
                "READ_SCRIPT": READ_KEY, "READ_SHA": hashlib.sha1(READ_KEY.encode()).hexdigest()}

# A row is about its last command; those before a semicolon prepare the connection. ADMIN_SECRET is a valid secret.
COMMANDS = {
    PUBLIC: ["AUTH ADMIN_SECRET", "AUTH root ADMIN_SECRET", "HELLO 3 AUTH default ADMIN_SECRET", "QUIT", "RESET"],
    CONNECT: [
        "CLIENT ID", "COMMAND COUNT", "CONFIG GET save", "ECHO hello", "HELLO 3", "INFO", "MULTI", "MULTI; DISCARD",
        "MULTI; EXEC", "PING", "READONLY", "READWRITE", "SCRIPT LOAD LOCK_SCRIPT", "SELECT 0", "TIME", "UNWATCH",
        "EVAL return(1) 0", "LATENCY LATEST", "PUBSUB NUMPAT", "PUNSUBSCRIBE", "SCRIPT EXISTS LOCK_SHA", "SELECT 1",
        "SLOWLOG LEN", "UNSUBSCRIBE", "WAIT 0 0"],
    CLUSTER_READ: ["CLIENT LIST"],
    CLUSTER_WRITE: ["SCRIPT FLUSH", "SLOWLOG RESET"],
    READ: [
        "EXISTS app/key", "EXPIRETIME app/key", "GET app/key", "READONLY; GET app/key", "GETEX app/key",
        "GETRANGE app/key 0 1", "KEYS app/*", "MGET app/key app/other", "PEXPIRETIME app/key", "PTTL app/key",
        "SCAN 0 MATCH app/*", "STRLEN app/key", "SUBSTR app/key 0 1", "TOUCH app/key", "TTL app/key", "TYPE app/key",
        "WATCH app/key", "BITCOUNT app/key", "BITFIELD_RO app/key GET u8 0", "BITPOS app/key 1", "GETBIT app/key 0",
        "EVAL_RO READ_SCRIPT 0", "SCRIPT LOAD READ_SCRIPT; EVALSHA_RO READ_SHA 0",
        "EVAL return(redis.call('keys','app/*')) 0", "PSUBSCRIBE app/*", "PUBSUB CHANNELS app/*",
        "PUBSUB NUMSUB app/news", "SUBSCRIBE app/news"],
    READ_ALL: ["KEYS *", "SCAN 0", "DBSIZE", "PSUBSCRIBE *", "RANDOMKEY", "SLOWLOG GET", "SELECT 1; GET app/key"],
    READ_WRITE_ALL: ["SELECT 1; FLUSHDB", "FLUSHALL", "COPY app/key app/key DB 1 REPLACE"],
    WRITE: [
        "DEL app/key", "EXPIRE app/key 0", "EXPIREAT app/key 1", f"MSET app/key 2 {OTHER_SHARD} 2", "MSETNX app/new 2",
        "PERSIST app/key", "PEXPIRE app/key 0", "PEXPIREAT app/key 1", "PSETEX app/key 900000 2", "SET app/key 2",
        "SET app/key 2 XX", "SETEX app/key 900 2", "SETNX app/new 2", "UNLINK app/key", "PUBLISH app/news hello",
        "EVAL return(redis.call('publish','app/news','hello')) 0"],
    READ_WRITE: [
        "APPEND app/key 2", "DECR app/key", "DECRBY app/key 2", "DELIFEQ app/key 1", "EVAL LOCK_SCRIPT 1 app/key 1",
        "SCRIPT LOAD LOCK_SCRIPT; EVALSHA LOCK_SHA 1 app/key 1", "GETDEL app/key", "GETEX app/key PERSIST",
        "GETSET app/key 2", "INCR app/key", "INCRBY app/key 2", "SET app/key 2 GET", "SET app/key 2 IFEQ 1",
        "BITFIELD app/key SET u8 0 0", "BITOP NOT app/new app/key", "COPY app/key app/new REPLACE",
        "INCRBYFLOAT app/key 0.5", "RENAME app/key app/new", "RENAMENX app/key app/key2", "SETBIT app/key 0 1",
        "SETRANGE app/key 0 2"],
}
COMMAND_ROWS = [(needs, row) for needs, rows in COMMANDS.items() for row in rows]

# `rights` is PUBLIC if the credentials are missing or invalid.
Caller = collections.namedtuple("Caller", "name secret rights")


def routes_in_source():
    source = pathlib.Path(SOURCE_DIR, "plugins/api_http/route_table.cc").read_text(encoding="utf-8")
    rows = re.findall(r'\{\s*Method::(\w+),\s*"([^"]+)"', source)
    assert len(rows) == source.count("Method::"), "route_table.cc has a row that this test cannot parse"
    return {("DELETE" if method == "erase" else method.upper(), path) for method, path in rows}


def status_of(route, response):
    """A batch reports a denial in the result of its operation."""
    if route.path != "/v1/batch" or response.status != 200:
        return response.status
    error = response.json()["results"][0].get("error")
    return {"unauthenticated": 401, "forbidden": 403}[error["code"]] if error else 200


class PermissionTable(AccessTest):
    @classmethod
    def setUpClass(cls):
        cluster = cls.start_shared_cluster(
            1, configure=lambda _, sections: sections["plugins"]["options"]["resp"].update(allow_flush=True))
        cls.node = cluster.nodes[0]
        cluster.enable()
        with Redis(cls.node, cluster.admin) as redis:
            assert redis("SELECT", 1) == "OK"
        expired = cluster.create_token("expired", "admin", ttl="1ms")
        cls.callers = [Caller("none", None, PUBLIC), Caller("wrong", WRONG_SECRET, PUBLIC),
                       Caller("expired", expired, PUBLIC), Caller("admin", cluster.admin, ADMIN)]
        cls.callers += [Caller(name, cluster.create_identity(name, **role), rights)
                        for name, (rights, role) in ROLES.items()]
        cls.create_unused_rules()
        wait_until(lambda: b"has expired" in cls.node.call(expired, "GET", "/v1/access/whoami").body, PATIENCE_S,
                   "the token's expiry")

    @classmethod
    def create_unused_rules(cls):
        """For the DELETE routes."""
        cls.cluster.set_role("unused")
        cls.cluster.create_token("unused", "reader")
        cls.cluster.administer("POST", "/v1/access/grants", {"identity": "cert:unused", "roles": ["reader"]})

    def setUp(self):
        self.reset_key()

    def reset_key(self):
        self.cluster.put("app/key?ttl=1h", "1")

    def state(self):
        """What a request could change. The audit log lists every administrative action that ran."""
        documents = ("access/status", "access/roles", "access/tokens", "access/grants", "access/audit?kind=action")
        return self.cluster.contents(), [self.cluster.administer("GET", f"/v1/{name}") for name in documents]

    def run_row(self, caller, row):
        """Returns the reply to the row's last command."""
        values = {**PLACEHOLDERS, "ADMIN_SECRET": self.cluster.admin}
        with Redis(self.node) as redis:
            if caller.secret:
                self.assertEqual(error_code(redis("AUTH", caller.secret)), None if caller.rights else "WRONGPASS")
            return [redis(*(values.get(word, word) for word in command.split())) for command in row.split(";")][-1]

    def test_every_route_has_a_row(self):
        self.assertEqual({(route.method, route.path) for route in ROUTES}, routes_in_source())

    def test_every_command_has_a_row(self):
        with Redis(self.node, self.cluster.admin) as redis:
            served = {command[0].upper() for command in redis("COMMAND")}
        self.assertEqual({row.split(";")[-1].split()[0] for _, row in COMMAND_ROWS}, served)

    def test_every_row_is_run_with_exactly_the_rights_that_it_needs(self):
        needed = {route.needs for route in ROUTES} | set(COMMANDS)
        self.assertLessEqual(needed, {caller.rights for caller in self.callers})

    def test_routes_are_denied_and_change_nothing(self):
        before = self.state()
        for route in ROUTES:
            target = route.target or route.path
            for caller in (caller for caller in self.callers if not route.needs <= caller.rights):
                for method in (route.method, "HEAD") if route.method == "GET" else (route.method,):
                    with self.subTest(method=method, target=target, body=route.body, caller=caller.name):
                        response = self.node.call(caller.secret, method, target, route.body)
                        self.assertEqual(status_of(route, response), 403 if caller.rights else 401, response)
                        if response.status == 401:
                            self.assertRegex(response.headers.get("WWW-Authenticate", ""), "^Bearer")
        self.assertEqual(self.state(), before)

    def test_routes_are_allowed(self):
        for route in ROUTES:
            target, body = route.target or route.path, route.body if route.harmless is None else route.harmless
            for caller in (caller for caller in self.callers if route.needs <= caller.rights):
                with self.subTest(method=route.method, target=target, body=body, caller=caller.name):
                    method = "HEAD" if route.path == "/v1/watch" else route.method  # a GET would not end
                    own_chain = f"/v1/snapshot/chains/{self.callers.index(caller):032x}"  # a chain has one owner
                    response = self.node.served(caller.secret, method, target.replace(CHAIN, own_chain), body)
                    if "write" in route.needs:
                        self.reset_key()
                    self.assertIn(status_of(route, response), route.statuses, response)
        self.create_unused_rules()
        for path in ("roles/new", "tokens/new", "grants/cert:new"):
            self.cluster.administer("DELETE", f"/v1/access/{path}")

    def test_commands_are_denied_and_change_nothing(self):
        for key in ("new", "key2"):
            self.node.call(self.cluster.admin, "DELETE", f"/v1/kv/app/{key}")
        before = self.state()
        for needs, row in COMMAND_ROWS:
            for caller in (caller for caller in self.callers if not needs <= caller.rights):
                with self.subTest(command=row, caller=caller.name):
                    reply = self.run_row(caller, row)
                    self.assertEqual(error_code(reply), "NOPERM" if caller.rights else "NOAUTH", reply)
        self.assertEqual(self.state(), before)

    def test_commands_are_allowed(self):
        for needs, row in COMMAND_ROWS:
            for caller in (caller for caller in self.callers if needs <= caller.rights):
                with self.subTest(command=row, caller=caller.name):
                    reply = self.run_row(caller, row)
                    if "write" in needs:
                        self.reset_key()
                    self.assertIsNone(error_code(reply), reply)


if __name__ == "__main__":
    main()
