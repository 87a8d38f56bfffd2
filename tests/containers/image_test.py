"""The image's settings, entry point and probe. Run through run.py."""
import json
import unittest

import image
from runtime import Container, Hosts, Network, scratch, wait_for

UID = 10001
NODE = {"GREY_NODE_ID": "node-1"}
SMALL = {**NODE, "GREY_SHARDS": "2", "GREY_LOOPS": "1"}


class ImageTest(unittest.TestCase):
    def start(self, environment, *arguments, mounts=None, network=None):
        mounts = {"/tmp": scratch("tmp", UID), "/var/lib/grey": scratch("data", UID), "/etc/hosts": Hosts().path,
                  **(mounts or {})}
        container = Container("image", [*image.config()["Entrypoint"], *arguments], environment, mounts, network)
        self.addCleanup(container.stop)
        return container

    def output(self, environment, *arguments, status=0, mounts=None):
        container = self.start(environment, *arguments, mounts=mounts)
        self.assertEqual(container.process.wait(60), status, container.log())
        return container.log()

    def serve(self, environment, probe="ready", mounts=None):
        network = Network()
        self.addCleanup(network.close)
        container = self.start(environment, mounts=mounts, network=network)
        wait_for(probe, lambda: container.exec("grey-probe", probe).returncode == 0 or not container.running(), 60)
        self.assertTrue(container.running(), container.log())
        return container

    def test_user_is_not_root_and_owns_the_volume(self):
        self.assertEqual(self.output({}, "id").strip(), f"uid={UID}(grey) gid={UID}(grey) groups={UID}(grey)")
        self.assertEqual(list(image.config()["Volumes"]), ["/var/lib/grey"])
        self.assertEqual((image.ROOT / "var/lib/grey").stat().st_uid, UID)

    def test_paths_are_those_of_the_package_without_the_sdk(self):
        for path in ("usr/bin/greyd", "usr/bin/greyctl", "usr/lib/grey/plugins", "usr/lib/grey/backup",
                     "usr/share/grey/alerts.yml", "usr/share/doc/grey-distributed", "etc/grey/grey.yaml"):
            self.assertEqual((image.ROOT / path).stat().st_uid, 0, path)
        self.assertEqual((image.ROOT / "var/backups/grey").stat().st_uid, UID)
        for pattern in ("include/grey", "bin/greysim", "lib/grey/**/*.a", "lib/grey/greyd-plugin-check",
                        "lib/cmake/Grey*", "share/grey/plugin-template", "share/grey/examples"):
            self.assertEqual(list((image.ROOT / "usr").glob(pattern)), [])

    def test_bad_variables_are_named(self):
        for variables, message in [
                ({}, "GREY_NODE_ID is not set"),
                ({**NODE, "GREY_SHARD": "4"}, "unknown variable GREY_SHARD;"),
                ({**NODE, "GREY_PORT": "80"}, "unknown variable GREY_PORT;"),
                ({**NODE, "GREY_BOOTSTRAP_PEERS": ""}, "GREY_BOOTSTRAP_PEERS is empty"),
                ({**NODE, "GREY_BOOTSTRAP_PEERS": "a,b"}, "GREY_BOOTSTRAP_PEERS must be a comma-separated list"),
                ({**NODE, "GREY_SHARDS": "many"}, "GREY_SHARDS"),
                ({**NODE, "GREY_REDIS": "yes"}, "GREY_REDIS must be true or false"),
                ({**NODE, "GREY_TLS_CLIENT_AUTH": "require"}, "GREY_TLS_CERT_FILE is not set"),
                ({**NODE, "GREY_TLS_CERT_FILE": "/a"}, "GREY_TLS_KEY_FILE is not set")]:
            with self.subTest(variables):
                self.assertIn(message, self.output(variables, "--check", status=78))

    def test_values_are_never_interpreted(self):
        texts = ['a"\nlog: {level: debug}\n#', 'a:1", "b:1', "a:1\nb:1", "$(touch /tmp/ran)`touch /tmp/ran`", "${PATH}"]
        for name in ("GREY_NODE_ID", "GREY_BOOTSTRAP_PEERS", "GREY_HTTP_HOSTS"):
            for text in texts:
                with self.subTest(name=name, text=text):
                    tmp = scratch("tmp", UID)
                    self.assertIn(name, self.output({**NODE, name: text}, "--check", status=78, mounts={"/tmp": tmp}))
                    self.assertFalse((tmp / "ran").exists())

    def test_every_variable_is_accepted(self):
        self.output({
            **SMALL, "GREY_ZONE": "a", "GREY_ADVERTISE_HOST": "node-1", "GREY_REPLICATION_FACTOR": "2",
            "GREY_BOOTSTRAP_PEERS": "node-1:9080, 10.77.0.250:9080,[fd00::1]:9080", "GREY_ENGINE": "lmdb",
            "GREY_ELECTION_TIMEOUT": "2s", "GREY_HEARTBEAT_INTERVAL": "200ms", "GREY_LOG_LEVEL": "debug",
            "GREY_MEMORY": "512MiB", "GREY_CACERT": "/ca.crt", "GREY_CERT": "/a.crt", "GREY_KEY": "/a.key",
            "KUBERNETES_SERVICE_HOST": "10.78.0.1", "GREY_PORT": "tcp://10.78.0.2:8080", "GREY_SERVICE_PORT_API": "1",
        }, "--check")

    def test_unwritable_tmp_is_explained(self):
        self.assertIn("mount a tmpfs on /tmp", self.output(NODE, status=78, mounts={"/tmp": scratch("tmp")}))

    def test_own_configuration_file_is_used(self):
        directory = scratch("config")
        (directory / "grey.yaml").write_text("node: {id: '${GREY_MINE}'}\n")
        self.output({"GREY_CONFIG": "/config/grey.yaml", "GREY_MINE": "a"}, "--check", mounts={"/config": directory})

    def test_single_node_applies_its_variables_and_stops_cleanly(self):
        node = self.serve({**SMALL, "GREY_REDIS": "true", "GREY_ETCD": "true", "GREY_ENGINE": "lmdb",
                           "GREY_LOG_FORMAT": "json"})
        plugins = json.loads(node.exec("greyctl", "plugin", "list", "-o", "json").stdout)["plugins"]
        self.assertLessEqual({"resp", "etcd", "lmdb"}, {plugin["name"] for plugin in plugins})
        status = json.loads(node.exec("greyctl", "cluster", "status", "-o", "json").stdout)
        self.assertEqual(status["shards"]["total"], 2)
        self.assertEqual(node.stop(), 0)
        json.loads(node.log().splitlines()[0])

    def test_master_key_from_a_file_or_a_command(self):
        keys = scratch("keys")
        (keys / "master.key").write_text("ab" * 32)
        node = self.serve({**SMALL, "GREY_MASTER_KEY_FILE": "/keys/master.key"}, mounts={"/keys": keys})
        self.assertEqual(node.exec("test", "-f", "/var/lib/grey/keyring").returncode, 0)
        (keys / "grey.yaml").write_text("""
            node: {id: a}
            security: {encryption: {key_provider: command}}
            plugins: {options: {command: {command: [sh, -c, 'mkdir -p ~/.cache && cat /keys/master.key']}}}""")
        node = self.serve({"GREY_CONFIG": "/keys/grey.yaml"}, "live", mounts={"/keys": keys})
        self.assertEqual(node.exec("test", "-d", "/tmp/.cache").returncode, 0)

    def test_node_without_its_peers_is_live_but_unhealthy(self):
        node = self.serve({**SMALL, "GREY_BOOTSTRAP_PEERS": "localhost:9080,node-2:9080,node-3:9080"}, "live")
        check = node.exec(*image.config()["Healthcheck"]["Test"][1:])
        self.assertEqual(check.returncode, 1)
        self.assertTrue(json.loads(check.stdout)["reasons"])

    def test_lagging_node_is_not_ready_until_it_has_caught_up_once(self):
        mock, tmp = scratch("mock"), scratch("tmp", UID)
        (mock / "curl").write_text('#!/bin/sh\necho "$RESPONSE"\n')
        (mock / "curl").chmod(0o755)

        def probe(state, lag, status):
            replicas = [{"node": "node-1", "role": "follower", "state": state, "lag": lag},
                        {"node": "node-2", "role": "follower", "state": None, "lag": 5000}]
            self.output({**NODE, "PATH": "/mock:/usr/local/bin:/usr/bin",
                         "RESPONSE": json.dumps({"shards": [{"replicas": replicas}]})},
                        "grey-probe", "ready", status=status, mounts={"/mock": mock, "/tmp": tmp})

        probe("snapshot", 0, status=1)
        probe("replicate", 5000, status=1)
        probe("replicate", 10, status=0)
        probe("replicate", 5000, status=0)
        self.output(NODE, "--check", mounts={"/tmp": tmp})  # a restart
        probe("replicate", 5000, status=1)

    def test_tls_requires_a_client_certificate(self):
        certificates = scratch("certificates", UID)
        self.output({}, "greyctl", "certs", "create", "--output", "/tls", "node-1", mounts={"/tls": certificates})
        odd = '/tls/a "b": #c'
        node = self.serve({**SMALL, "GREY_ADVERTISE_HOST": "node-1", "GREY_TLS_CERT_FILE": f"{odd}/node-1.crt",
                           "GREY_TLS_KEY_FILE": f"{odd}/node-1.key", "GREY_TLS_CA_FILE": f"{odd}/ca.crt"},
                          mounts={odd: certificates})
        self.assertEqual(node.exec("greyctl", "kv", "put", "a", "b").returncode, 0)
        self.assertNotEqual(node.exec("curl", "-fk", "https://localhost:8080/v1/kv/a").returncode, 0)
