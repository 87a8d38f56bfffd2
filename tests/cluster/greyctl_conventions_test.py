#!/usr/bin/env python3
"""Checks greyctl's conventions for every row of its command table. A new command fails until it has a sample."""
import base64
import contextlib
import http.server
import json
import os
import pathlib
import pty
import shlex
import subprocess
import threading

from access_fixture import PATIENCE_S, WRONG_SECRET, AccessTest
from harness import Settings, main, wait_until

# For each command that changes the cluster: arguments that are accepted, and arguments that are refused. They are in
# an order in which the accepted ones can run. None: one node without TLS has no such case.
CHANGES = {
    "kv put": ("a 1 --ttl 1h", "text 1 --if-none-match"),
    "kv incr": ("number", "text"),
    "kv ttl": ("text 1h", "missing 1h"),
    "kv txn": ("--if 'text exists' --then 'put b 1' --then 'put c 1'", "--if 'text missing' --then 'put b 1'"),
    "kv del": ("--prefix old/", "missing"),
    "kv import": ("keys.jsonl --prefix app/ --replace", "missing.jsonl"),
    "lease grant": ("--ttl 1h", None),
    "lease keep-alive": ("{lease} --once", "{no_lease} --once"),
    "lease revoke": ("{lease}", "{no_lease}"),
    "lock": ("job -- touch ran", None),
    "elect": ("chief me -- touch ran", None),
    "bench": ("put --duration 100ms --connections 1 --keys 10", None),
    "cluster jobs": ("--cancel {job}", "--cancel 999"),
    "cluster add-member": ("127.0.0.1:2 --no-wait --timeout 2s", "nowhere"),
    "cluster remove-member": (None, "node-9"),
    "cluster set": ("concurrent_moves=3", "replication_factor=3"),
    "cluster transfer-leader": ("node-1", "node-9"),
    "cluster finalize": ("", None),
    "cluster rename-reserved-keys": ("", None),
    "cluster rotate-gossip-key": (None, ""),
    "cluster verify": ("", None),
    "encryption rotate": (None, ""),
    "encryption rewrite": (None, ""),
    "access role set": ("new --read a", "admin"),
    "access role delete": ("unused", "missing"),
    "access token create": ("new --role app --secret-file new.token", "app --role app --secret-file other.token"),
    "access token rotate": ("app", "missing"),
    "access token revoke": ("app", "missing"),
    "access grant": ("cert:new --role app", "cert:new --role missing"),
    "access revoke": ("cert:app", "cert:missing"),
    "access enable": ("--allow-plaintext", None),
    "access disable": ("", None),
    "quota set": ("new/ --bytes 1MiB", "new/ --bytes 0"),
    "quota delete": ("app/", "missing/"),
    "etcd keyspace create": ("new", "other --port {api_port}"),
    "etcd keyspace restore": ("space --input full.snap", "missing --input full.snap"),
    "etcd keyspace delete": ("space", "missing"),
    "etcd migrate": ("--from {old} --keyspace copy", None),
    "backup run": ("--to new-repository", "--to missing --retire"),
    "backup restore": ("--from repository --prefix app/", "--from missing --prefix app/"),
    "recover apply": (None, "plan.json --confirm 1"),
    "recover acknowledge": ("", None),
    "cluster split": ("0", "99"),
    "cluster replace-member": ("node-1 127.0.0.1:3 --no-wait --timeout 2s", "node-9 127.0.0.1:3"),
}
NO_EFFECT = {"cluster transfer-leader", "cluster finalize", "cluster rename-reserved-keys", "cluster verify",
             "recover acknowledge"}
# The arguments of the other commands, if they need any.
OTHERS = {
    "kv get": "text", "kv export": "text", "kv watch": "text --since invalid", "lease show": "{lease}", "top": "--once",
    "certs create": "a --output certs", "certs status": "certs/a.crt", "completion": "zsh",
    "certs renew": "certs/a.crt --output renewed",
    "backup list": "--from repository", "backup verify": "--from repository",
    "backup fetch": "point.snap --from repository", "snapshot create": "other.snap", "snapshot restore": "full.snap",
    "snapshot inspect": "--input full.snap", "recover plan": "--lost node-9 --output lost.json",
    "plugin inspect": "raft", "plugin new": "api sample", "plugin test": "{engine} --volatile --only order",
    "encryption decrypt": "none --output none.snap", "encryption fingerprint": "none.key",
}


class OldRelease(http.server.BaseHTTPRequestHandler):
    """A proxy without previews, like release 0.3.0. It also stands in for an etcd with one key."""

    def respond(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.path.startswith("/v1/cluster/previews/"):
            status, reply = 404, b'{"error":{"code":"not_found","message":"no such path"}}'
        elif self.path.startswith("/v3/"):
            item = {"key": base64.b64encode(b"k").decode(), "create_revision": "2", "mod_revision": "2", "version": "1"}
            status, reply = 200, json.dumps({"header": {"revision": "2"}, "count": "1", "kvs": [item]}).encode()
        else:
            with self.server.node.client(PATIENCE_S) as client:
                response = client.request(self.command, self.path, body or None)
            status, reply = response.status, response.body
        self.send_response(status)
        self.send_header("Content-Length", str(len(reply)))
        self.end_headers()
        self.wfile.write(reply)

    do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = respond

    def log_message(self, *_):
        pass


class GreyctlTest(AccessTest):
    def start(self, count=1):
        self.cluster = self.start_cluster(count)
        self.node = self.cluster.nodes[0]

        def has_all_features():
            version = self.node.document("/v1/version")
            return version["feature_level"] == version["highest_feature_level"]

        wait_until(has_all_features, PATIENCE_S, "the feature level")
        self.work = pathlib.Path(self.cluster.directory, "work")
        self.work.mkdir()
        engine = os.path.abspath(f"{Settings.build_dir}/lib/grey/plugins/storage_memory.so")
        self.names = {"no_lease": "0001" + "ab" * 14, "api_port": self.node.api_port, "engine": shlex.quote(engine)}
        self.variables = {"PATH": f"{os.path.dirname(os.path.abspath(Settings.greyctl()))}:{os.environ['PATH']}",
                          "HOME": str(self.cluster.directory)}

    def execute(self, *words, stdin=subprocess.DEVNULL, stderr=subprocess.PIPE):
        return subprocess.run(words, env=self.node.environment(self.cluster.admin) | self.variables, cwd=self.work,
                              stdin=stdin, stdout=subprocess.PIPE, stderr=stderr, text=True, timeout=3 * PATIENCE_S,
                              check=False)

    def ctl(self, line, **streams):
        return self.execute("greyctl", *shlex.split(line.format(**self.names)), **streams)

    def result(self, line, code=0):
        done = self.ctl("-o json " + line)
        self.assertEqual(done.returncode, code, f"{line}: {done.stdout}{done.stderr}")
        return json.loads(done.stdout)

    def on_terminal(self, line, reply):
        ours, theirs = pty.openpty()
        os.write(ours, reply.encode() + b"\n")
        done = self.ctl(line, stdin=theirs, stderr=theirs)
        os.close(theirs)
        done.stderr = ""
        with contextlib.suppress(OSError):  # the end of a terminal's output
            while piece := os.read(ours, 4096):
                done.stderr += piece.decode()
        os.close(ours)
        return done

    def state(self):
        def listed(path, *fields):
            items = self.cluster.administer("GET", path)[path.rpartition("/")[2]]
            return [[item[name] for name in fields] for item in items]

        whole = ("access/status", "access/roles", "access/tokens", "access/grants", "cluster/settings")
        return [self.cluster.contents(), *(self.cluster.administer("GET", f"/v1/{path}") for path in whole),
                listed("/v1/cluster/jobs", "job", "done"), listed("/v1/cluster/quotas", "prefix", "limit_bytes"),
                listed("/v1/cluster/keyspaces", "name", "revision", "port"), listed("/v1/leases", "lease"),
                listed("/v1/cluster/backups", "name"),
                {path: path.stat().st_mtime_ns for path in self.work.rglob("*")}]


class CommandTable(GreyctlTest):
    def populate(self):
        proxy = http.server.ThreadingHTTPServer(("127.0.0.1", 0), OldRelease)
        proxy.node = self.node
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        self.addCleanup(proxy.server_close)
        self.addCleanup(proxy.shutdown)
        self.cluster.enable()
        (self.work / "app.token").write_text(self.cluster.create_identity("app", write=["writable/"]))
        (self.work / "idle.token").write_text(self.cluster.create_identity("idle"))
        (self.work / "keys.jsonl").write_text('{"key":"app/1","value":"imported"}\n')
        (self.work / "plan.json").write_text('{"digest":"1"}')
        fields = {"abort": {"on_error": "abort"}, "misspelled": {"on_error": "abrot"}, "null": {"if": None}}
        for name, field in fields.items():
            (self.work / f"{name}.json").write_text(json.dumps({"then": [{"get": {"key": "a"}}], **field}))
        for key in ("text", "old/1", "app/1", "app/2"):
            self.cluster.put(key, "words")
        for line in ("access role set unused", "access grant cert:app --role app", "quota set app/ --bytes 1MiB",
                     "etcd keyspace create space", "snapshot create full.snap", "backup run --to repository"):
            self.result(line)
        job = self.cluster.administer("POST", "/v1/cluster/members?timeout=500ms", {"address": "127.0.0.1:1"})["job"]
        self.names |= {"old": f"http://127.0.0.1:{proxy.server_port}", "job": job,
                       "lease": self.result("lease grant --ttl 1h")["lease"],
                       "repository": self.cluster.administer("GET", "/v1/cluster/backups")["backups"][0]["name"]}

    def check_json(self, name, row):
        code = 64 if name in ("fsck", "repair") else 2
        self.assertEqual(self.result(f"{name} --no-such-flag", code)["error"]["code"], "usage")
        if name not in CHANGES:
            done = self.ctl(f"-o json {name} {OTHERS.get(name, '')}")
            self.assertNotEqual(done.returncode, code, done.stderr)
            self.assertIsInstance(json.loads(done.stdout), dict)
        waits = row["starts_job"] or name == "encryption rewrite"  # which runs on each node, without a cluster job
        self.assertEqual({"wait", "no-wait"} <= row["flags"].keys(), waits)

    def check_dry_run(self, name, row):
        accepted, refused = CHANGES[name]
        if accepted is not None:
            result = self.result(f"{name} --dry-run --yes {accepted}")
            self.assertTrue(result["dry_run"])
            self.assertIsInstance(result["would_change"], bool)
            self.assertIs(result["changed"], 1 if name == "kv import" else False)  # a count of keys there
            done = self.ctl(f"{name} --dry-run --endpoint {{old}} {accepted}")
            self.assertTrue(done.returncode == 0 or "needs version 0.4.0" in done.stderr, done.stderr)
            denial = self.result(f"{name} --dry-run --token-file idle.token {accepted}", 1)
            self.assertIn("forbidden", denial["error"]["message"])
        if refused is not None:
            code = self.ctl(f"{name} --yes {refused}").returncode
            self.assertIn(code, (1, 4))
            self.result(f"{name} --dry-run {refused}", code)
        if row["removes"]:
            self.assertIs(self.result(f"{name} --yes --if-exists {refused}")["changed"], False)

    def check_confirmation(self, name, row):
        # No reserved key can be written at this feature level, so that command has nothing to ask about.
        if row["effect"] != "irreversible" or name == "cluster rename-reserved-keys":
            return
        accepted, refused = CHANGES[name]
        # Without previews, greyctl asks before it learns of a refusal.
        done = self.on_terminal(f"{name} " + (f"{refused} --endpoint {{old}}" if accepted is None else accepted), "n")
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertIn("greyctl: cancelled", done.stderr)

    def check_change(self, name, row):
        if CHANGES[name][0] is None:
            return
        flag = "--yes" if row["effect"] == "irreversible" else ""
        done = self.on_terminal(f"-o json {name} {flag} {CHANGES[name][0]}", "n")
        self.assertEqual(done.returncode, 0, done.stderr)
        if not row["streams"]:
            self.assertEqual(json.loads(done.stdout)["changed"], name not in NO_EFFECT)

    def check_other_forms(self):
        for line in ("cluster set --forget-repository {repository}", "backup run --to repository --retire",
                     "backup run --to repository --new-chain", "backup run --to agent --continuous", "kv del text",
                     "cluster split --to 7", "kv put a 1 --lease {lease}", "lease keep-alive {lease}",
                     "kv put writable/a 1 --token-file app.token", "etcd keyspace create space --port 1",
                     "kv txn --then 'put a b'"):
            self.assertTrue(self.result(f"{line} --dry-run")["would_change"], line)
        for name, code in (("abort", 0), ("misspelled", 1), ("null", 1)):
            self.result(f"kv txn {name}.json --dry-run", code)
        self.result("kv put a 1 --lease {no_lease} --dry-run", 4)
        self.assertIn("order", [each["name"] for each in self.result("plugin test --list")["checks"]])
        self.assertEqual(self.result("plugin test missing.so", 2)["error"]["code"], "usage")
        self.result("access token create lost --role app --secret-file missing/file --dry-run", 1)
        self.assertFalse(self.result("cluster add-member 127.0.0.1:1 --dry-run")["would_change"])
        self.assertFalse(self.result("cluster add-member 127.0.0.1:1 --no-wait --timeout 2s")["changed"])
        self.result("kv put " + "k" * 70_000 + " 1 --dry-run", 1)
        self.result("kv del text --if-match 99999 --if-exists", 4)
        self.result("cluster remove-member node-1 --dry-run --endpoint {old}", 1)
        self.assertFalse(self.result("cluster remove-member node-1 --plan")["allowed"])
        self.assertFalse(self.result("access token create app --role app --if-absent --endpoint {old}")["changed"])
        self.assertIn("the job continues", self.result("cluster jobs --follow {job} --wait 1ms", 1)["error"]["message"])
        self.assertIn("not a wildcard", self.ctl("quota set 'a/*' --bytes 1 --dry-run").stderr)

    def test_every_command(self):
        self.start()
        self.populate()
        table = {row["name"]: row for row in self.result("help")["commands"]}
        self.assertEqual({name for name in table if table[name]["effect"] in ("changes", "irreversible")}, set(CHANGES))

        def check_all(check, names):
            for name in names:
                with self.subTest(check=check.__name__, command=name):
                    check(name, table[name])

        before = self.state()
        check_all(self.check_dry_run, CHANGES)
        check_all(self.check_confirmation, CHANGES)
        self.check_other_forms()
        self.assertEqual(self.state(), before)
        check_all(self.check_json, table)
        self.assertEqual(self.state()[:-1], before[:-1])
        check_all(self.check_change, CHANGES)
        self.assertEqual(self.result("cluster jobs --follow {job}", 1)["phase"], "cancelled")
        self.assertFalse(self.result("cluster jobs --cancel {job}")["changed"])
        self.assertEqual(self.on_terminal("access token revoke new", "y").returncode, 0)


class Provisioning(GreyctlTest):
    def provision(self):
        done = self.execute("sh", pathlib.Path(__file__).resolve().with_name("provision.sh"))
        self.assertEqual(done.returncode, 0, done.stderr)
        return {json.loads(line)["changed"] for line in done.stdout.splitlines()}

    def test_a_second_run_changes_nothing(self):
        self.start()
        self.cluster.set_role("legacy")
        (self.work / "shop.token").write_text(WRONG_SECRET + "\r\n")
        self.assertEqual(self.provision(), {True})
        self.cluster.admin = (self.work / "ops.token").read_text().strip()
        before = self.state()
        self.assertEqual(self.provision(), {False})
        self.assertEqual(self.state(), before)
        self.assertEqual(len(self.result("cluster replication")["shards"]), 5)
        self.assertEqual((self.work / "ops.token").stat().st_mode & 0o777, 0o600)
        self.assertEqual(self.result("access whoami --token-file shop.token")["identity"], "token:shop-1")
        (self.work / "weak.token").write_text("password")
        for arguments, code, message in (("twin --role shop --secret-file shop.token", 1, "has this secret"),
                                         ("shop-1 --role admin --secret-file shop.token", 1, "other roles"),
                                         ("weak --role shop --secret-file weak.token", 2, "64 lowercase")):
            self.assertIn(message, self.result(f"access token create {arguments}", code)["error"]["message"])

    def test_concurrent_splits_reach_the_target_once(self):
        self.start()
        done = self.execute("sh", "-ec", "greyctl cluster split --to 5 & greyctl cluster split --to 5; wait $!")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(self.result("cluster split --to 1")["shards_after"], 5)

    def test_any_node_previews_and_the_local_token_goes_to_its_own(self):
        self.start(3)
        self.cluster.enable()
        self.variables["GREY_ENDPOINTS"] = ",".join(f"{each.host}:{each.api_port}" for each in self.cluster.nodes)
        for node in self.cluster.nodes:
            self.variables["GREY_CONFIG"] = node.config_file
            self.assertTrue(self.result("cluster set replication_factor=2 --dry-run --local-token")["would_change"])
        self.assertEqual(self.result("cluster set")["replication_factor"], 3)
        refusal = self.result("cluster set --local-token --endpoint " + self.variables["GREY_ENDPOINTS"], 1)
        self.assertIn("local token", refusal["error"]["message"])


class Completion(GreyctlTest):
    SHELLS = {
        "bash": 'source <(greyctl completion bash); COMP_LINE=$LINE COMP_POINT=${#LINE} COMP_WORDBREAKS=" "; _greyctl;'
                'echo "${COMPREPLY[@]}"',
        "zsh": 'compdef() { }; compadd() { print -l -- ${@[$@[(i)--]+1,-1]} }; source <(greyctl completion zsh);'
               'words=("${(@s: :)LINE}"); CURRENT=$#words PREFIX=$words[-1]; _greyctl',
        "fish": "greyctl completion fish | source; complete -C $LINE",
    }
    LINES = {"clu": "cluster", "-o json access gr": "grant grants", "cluster finalize --d": "--dry-run",
             "cluster set re": "read_quorum= rebuild_after= replication_factor= require_encryption=",
             "kv get a -o ": "json table",
             "kv get a --consistency=s": "--consistency=stale", "cluster remove-member --force ": "node-1",
             "quota delete ": "plain/", "cluster split --endpoint 127.0.0.1:1 ": "all"}

    def test_commands_flags_and_values(self):
        self.start()
        for prefix in ("plain/", "'needs quotes'"):
            self.result(f"quota set {prefix} --bytes 1")
        for shell, script in self.SHELLS.items():
            with self.subTest(shell=shell):
                for line, expected in self.LINES.items():
                    self.variables["LINE"] = "greyctl " + line
                    done = self.execute(shell, "-c", script)
                    self.assertEqual(done.stdout.split(), expected.split(), f"{line}: {done.stderr}")


if __name__ == "__main__":
    main()
