"""Three-node clusters on loopback, and what their processes use. Standard library only.

A cluster starts its servers, says when they are ready, and stops exactly those, by process id."""
import ctypes
import json
import os
import shutil
import signal
import socket
import ssl
import subprocess
import time
import urllib.error
import urllib.request

TICKS_PER_SECOND = os.sysconf("SC_CLK_TCK")
NODES = (1, 2, 3)
READY_SECONDS = 60
STOP_SECONDS = 15


class BenchError(Exception):
    """Something the user must know; the text says what and where."""


def cpu_seconds(pid):
    """CPU time of a process and its ended threads; 0 if it is gone."""
    try:
        with open(f"/proc/{pid}/stat", encoding="ascii", errors="replace") as file:
            fields = file.read().rsplit(")", 1)[1].split()
        return (int(fields[11]) + int(fields[12])) / TICKS_PER_SECOND
    except (OSError, IndexError):
        return 0.0


def rss_mib(pid):
    try:
        with open(f"/proc/{pid}/status", encoding="ascii", errors="replace") as file:
            for line in file:
                if line.startswith("VmRSS:"):
                    return int(line.split()[1]) / 1024
    except OSError:
        pass
    return 0.0


def machine_busy_seconds():
    """CPU time that anybody used on this machine since it started."""
    with open("/proc/stat", encoding="ascii") as file:
        fields = [int(field) for field in file.readline().split()[1:9]]
    return (sum(fields[0:3]) + sum(fields[5:7])) / TICKS_PER_SECOND


def _die_with_parent():
    """In the child: get SIGTERM when the comparison dies, even if it is killed outright."""
    pr_set_pdeathsig = 1
    ctypes.CDLL(None).prctl(pr_set_pdeathsig, signal.SIGTERM)


def _require_free_port(port):
    with socket.socket() as probe:
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind(("127.0.0.1", port))
        except OSError as error:
            raise BenchError(f"port 127.0.0.1:{port} is taken: {error.strerror}") from None


class Cluster:
    """What both kinds of cluster share. A subclass gives name, ports, command and is_ready, and the
    commands that back it up and restore one of its nodes into nothing."""

    name = ""
    client_base = 0

    def __init__(self, folder, tls=None):
        """`tls`: the folder with ca.crt, and node-1.crt and node-1.key for all nodes; None: without."""
        self.tls = tls
        self.folder = os.path.join(folder, self.name)
        self.processes = {}
        os.makedirs(self.folder, exist_ok=True)

    def scheme(self):
        return "https" if self.tls else "http"

    def endpoints(self):
        return [f"127.0.0.1:{self.client_base + node}" for node in NODES]

    def pids(self):
        return [process.pid for process in self.processes.values()]

    def start(self):
        for node in NODES:
            for port in self.ports(node):
                _require_free_port(port)
        for node in NODES:
            self.start_node(node)
        self._wait_until_ready()

    def start_node(self, node):
        """One server; does not wait for it."""
        with open(self._log(node), "ab") as log:
            self.processes[node] = subprocess.Popen(
                self.command(node), stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                start_new_session=True, preexec_fn=_die_with_parent)

    def kill_node(self, node):
        """kill -9."""
        self.processes[node].kill()
        self.processes.pop(node).wait()

    def stop(self):
        """TERM, and KILL for whoever has not gone in time; each by id. Safe to call twice."""
        for process in self.processes.values():
            process.terminate()
        end = time.monotonic() + STOP_SECONDS
        for process in self.processes.values():
            try:
                process.wait(max(0.0, end - time.monotonic()))
            except subprocess.TimeoutExpired:
                process.kill()
                process.wait()
        self.processes = {}

    def restart(self):
        self.stop()
        self.start()

    def remove_data(self):
        shutil.rmtree(self.folder, ignore_errors=True)

    def check_alive(self):
        for node, process in self.processes.items():
            status = process.poll()
            if status is not None:
                raise BenchError(f"{self.name} node {node} ended with status {status}\n"
                                 + self._log_tail(node))

    def _wait_until_ready(self):
        end = time.monotonic() + READY_SECONDS
        waiting = list(NODES)
        while waiting:
            self.check_alive()
            waiting = [node for node in waiting if not self.is_ready(node)]
            if waiting and time.monotonic() > end:
                raise BenchError(f"{self.name} node {waiting[0]} is not ready after "
                                 f"{READY_SECONDS} s\n" + self._log_tail(waiting[0]))
            if waiting:
                time.sleep(0.1)

    def data(self, node):
        return os.path.join(self.folder, f"data-{node}")

    def _log(self, node):
        return os.path.join(self.folder, f"node-{node}.log")

    def _log_tail(self, node):
        with open(self._log(node), encoding="utf-8", errors="replace") as file:
            lines = file.readlines()[-20:]
        return f"--- end of its log ({self._log(node)}):\n" + "".join(lines)


def _http_get(url):
    """(status, body) or (0, b"") if nobody answered. Believes any certificate."""
    try:
        with urllib.request.urlopen(url, timeout=2, context=ssl._create_unverified_context()) as answer:
            return answer.status, answer.read()
    except urllib.error.HTTPError as error:
        return error.code, error.read()
    except (OSError, ValueError):
        return 0, b""


GREY_CONFIG = """\
node:
  id: node-{node}
  data_dir: {data}
network:
  api_addr: 127.0.0.1:{api}
  raft_addr: 127.0.0.1:{raft}
  gossip_addr: 127.0.0.1:{gossip}
  metrics_addr: 127.0.0.1:{metrics}
  advertise_host: 127.0.0.1
cluster:
  bootstrap_peers:
    - 127.0.0.1:{peers[0]}
    - 127.0.0.1:{peers[1]}
    - 127.0.0.1:{peers[2]}
  bootstrap_expect: 3
consensus:
  election_timeout: 1000ms
  heartbeat_interval: 150ms
storage:
  engine: {engine}
  shards: 32
  replication_factor: 3
  write_quorum: 2
  read_quorum: 2
plugins:
  path: [{plugins}]
"""


GREY_TLS = """\
security:
  tls: {{enabled: true, cert_file: {tls}/node-1.crt, key_file: {tls}/node-1.key, ca_file: {tls}/ca.crt}}
  mtls: {{enabled: true}}
"""


class GreyCluster(Cluster):
    """Three greyd with the deployment guide's settings."""

    name = "grey"
    client_base = 18080

    def __init__(self, folder, build_dir, tls=None, engine="rocksdb"):
        super().__init__(folder, tls)
        self.greyd = os.path.join(build_dir, "bin", "greyd")
        self.greyctl = os.path.join(build_dir, "bin", "greyctl")
        self.plugins = os.path.join(build_dir, "lib", "grey", "plugins")
        for node in NODES:
            data = self.data(node)
            os.makedirs(data, mode=0o750, exist_ok=True)
            api, raft, gossip, metrics = self.ports(node)
            with open(self._config(node), "w", encoding="utf-8") as file:
                file.write(GREY_CONFIG.format(node=node, data=data, api=api, raft=raft,
                                              gossip=gossip, metrics=metrics, peers=self.peer_ports(),
                                              engine=engine, plugins=self.plugins) +
                           (GREY_TLS.format(tls=tls) if tls else ""))

    def ports(self, node):
        shift = self.client_base - GreyCluster.client_base
        return tuple(base + shift + node for base in (18080, 19080, 17945, 10180))

    def peer_ports(self) -> list[int]:
        return [self.ports(node)[1] for node in NODES]

    def command(self, node):
        return [self.greyd, "--config", self._config(node)]

    def backup_command(self, path):
        return [self.greyctl, "--endpoint", f"http://{self.endpoints()[0]}", "-o", "json", "snapshot", "create",
                "--output", path]

    def restore_command(self, node, path):
        return [self.greyctl, "snapshot", "restore", "--input", path, "--config", self._config(node)]

    def is_ready(self, node):
        return _http_get(f"{self.scheme()}://127.0.0.1:{self.client_base + node}/readyz")[0] == 200

    def _config(self, node):
        return os.path.join(self.folder, f"node-{node}.yaml")


class EtcdCluster(Cluster):
    """Three etcd 3.4 with default durable settings and room for a long run."""

    name = "etcd"
    client_base = 23790

    def ports(self, node):
        return 23790 + node, 23800 + node

    def command(self, node):
        client, peer = (f"{self.scheme()}://127.0.0.1:{port}" for port in self.ports(node))
        return ["etcd", "--name", f"m{node}",
                "--data-dir", self.data(node),
                "--listen-client-urls", client, "--advertise-client-urls", client,
                "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
                "--initial-cluster", self._members(), "--quota-backend-bytes", str(8 << 30)] + (
                    [f"--cert-file={self.tls}/node-1.crt", f"--key-file={self.tls}/node-1.key",
                     f"--peer-cert-file={self.tls}/node-1.crt",
                     f"--peer-key-file={self.tls}/node-1.key",
                     f"--peer-trusted-ca-file={self.tls}/ca.crt"] if self.tls else [])

    def _members(self):
        return ",".join(f"m{node}={self.scheme()}://127.0.0.1:{23800 + node}" for node in NODES)

    def backup_command(self, path):
        return ["etcdctl", "--endpoints", self.endpoints()[0], "snapshot", "save", path]

    def restore_command(self, node, path):
        return ["etcdctl", "snapshot", "restore", path, "--name", f"m{node}", "--data-dir", self.data(node),
                "--initial-cluster", self._members(),
                "--initial-advertise-peer-urls", f"{self.scheme()}://127.0.0.1:{23800 + node}"]

    def is_ready(self, node):
        status, body = _http_get(f"{self.scheme()}://127.0.0.1:{23790 + node}/health")
        if status != 200:
            return False
        try:
            return str(json.loads(body).get("health")) == "true"
        except (ValueError, AttributeError):
            return False


class RedisCluster(Cluster):
    """A primary that syncs each write to its file, with two replicas. No consensus: who has the
    writes after a failure nobody guarantees."""

    name = "redis"

    def endpoints(self):
        return [f"127.0.0.1:{26390 + NODES[0]}"]

    def ports(self, node):
        return (26390 + node,)

    def command(self, node):
        os.makedirs(self.data(node), exist_ok=True)
        return ["redis-server", "--port", str(26390 + node), "--bind", "127.0.0.1", "--dir", self.data(node),
                "--save", "", "--appendonly", "yes", "--appendfsync", "always"] + (
                    [] if node == NODES[0] else ["--replicaof", "127.0.0.1", str(26390 + NODES[0])])

    def is_ready(self, node):
        """The primary once it has its replicas, these once they follow."""
        try:
            with socket.create_connection(("127.0.0.1", 26390 + node), timeout=2) as connection:
                connection.sendall(b"INFO replication\r\n")
                answer = connection.recv(65536)
        except OSError:
            return False
        if node == NODES[0]:
            return answer.count(b"state=online") == len(NODES) - 1
        return b"master_link_status:up" in answer
