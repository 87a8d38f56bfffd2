"""All that the test does beside the guide, each with its reason, and what the guide has that this
version does not do. Headings are those of the guide."""
from typing import NamedTuple

NODES = ["node-1", "node-2", "node-3"]
# One machine more, for what the guide puts beside the cluster: load balancers and Prometheus.
BESIDE = ["beside"]
# A node that joins them later, and leaves again.
LATER = ["node-4"]

# Where commands are typed; those of other headings on node-1, which reaches the others by ssh.
SHELLS = {
    "1. Prepare Nodes": NODES,
    "2. Configure systemd": NODES,
    "3. Configure Nodes": NODES,
    "6. Close the Ports": NODES,
    "Restoring a backup": NODES,
}


class File(NamedTuple):
    """Where a block that is a file goes, if it does not say it itself, and what makes it count."""
    machines: list
    path: str = None
    add: bool = False  # to the file that is there
    then: str = "true"


FILES = {
    "2. Configure systemd": File(NODES),
    "3. Configure Nodes": File(NODES),
    "6. Close the Ports": File(NODES),
    # Debian's file has the log, the user and the time-outs, and ends where frontends begin.
    # Counts with the certificates, see ENCRYPT.
    "TLS Configuration": File(NODES, "/etc/grey/tls.yaml"),
    "HAProxy": File(BESIDE, "/etc/haproxy/haproxy.cfg", add=True, then="systemctl restart haproxy"),
    "NGINX": File(BESIDE, "/etc/nginx/conf.d/grey.conf", then="systemctl restart nginx"),
    "Prometheus Metrics": File(BESIDE, "/etc/prometheus/prometheus.yml",
                               then="systemctl restart prometheus"),
    "Alerting": File(BESIDE, "/etc/prometheus/alerts.yml", then="systemctl restart prometheus"),
}


class Added(NamedTuple):
    heading: str  # before its first block
    machines: list
    command: str
    reason: str


ADDED = [
    Added("1. Prepare Nodes", NODES, "cp /srv/packages-1/grey-distributed_*.deb /root/",
          "somebody has built the package and copied it to the nodes, if the guide wants it there"),
    Added("3. Configure Nodes", NODES, "command -v greyd || { apt-get install -y grey-distributed >installer.log && "
          "sed -n 's/\\r//; s/^WARNING: .* Run: //p' installer.log | sh -e; }",
          "if the guide does not install greyd, the operator does, and runs what the installer asks for"),
    Added("6. Close the Ports", NODES, "apt-get install -y nftables && "
          "echo 'table inet own {}' >>/etc/nftables.conf && nft -f /etc/nftables.conf",
          "machines may have rules of their own, which the guide's must leave alone"),
    Added("HAProxy", BESIDE, "apt-get update && apt-get install -y haproxy",
          "the guide has the configuration only"),
    Added("NGINX", BESIDE, "systemctl disable --now haproxy && apt-get install -y nginx",
          "the guide has the configuration only; both load balancers want port 8080"),
    Added("Prometheus Metrics", BESIDE, "apt-get install -y prometheus",
          "the guide has the configuration only"),
    Added("Adding Nodes", NODES[:1], "ssh node-4 'apt-get update && apt-get install -y grey-distributed' && "
          "sed 's/^  id: .*/  id: node-4/' /etc/grey/grey.yaml | ssh node-4 'cat >/etc/grey/grey.yaml' && "
          "greyctl certs create node-4.grey.internal && scp ca.crt node-4:/etc/grey/certs/ca.crt && "
          "scp node-4.crt node-4:/etc/grey/certs/server.crt && scp node-4.key node-4:/etc/grey/certs/server.key && "
          "ssh node-4 'chown root:grey /etc/grey/certs/server.key && chmod 640 /etc/grey/certs/server.key' && "
          "address=$(getent ahostsv4 node-4 | sed 's/ .*//;q') && for node in node-1 node-2 node-3; do "
          "ssh $node \"nft list table inet grey >/dev/null 2>&1 || exit 0; nft add element inet grey nodes { $address }; "
          "nft add element inet grey nodes6 { fd00::${address##*.} }\"; done && "
          "ssh node-4 systemctl restart greyd",
          "the guide adds a node that somebody has prepared as the others were"),
    Added("Data Recovery", NODES[:1], "systemctl stop greyd",
          "they refuse the data of a node that runs, which the guide does not say"),
    Added("Restoring a backup", NODES[:1], "for node in node-2 node-3; do "
          "scp /var/backups/grey/today.snap $node:/var/backups/grey/ || exit 1; done",
          "every node needs the file"),
    Added("Restoring a backup", NODES, "rm -rf /var/lib/grey.old",
          "an earlier restore worked, so what it had moved away goes"),
    Added("Rolling Upgrades", NODES, "apt-get update",
          "machines look for new versions once a day, and here one came out a moment ago"),
    Added("Rolling Upgrades", NODES,
          "rm grey-distributed_*.deb && cp /srv/packages-1/next.deb grey-distributed_next.deb",
          "the operator has copied the new package to the nodes, if the guide wants it there"),
]


# Once a guide has had both the settings for TLS and the certificates: (machines, command).
ENCRYPT = [
    # A guide that makes certificates may leave to the reader that nodes need them.
    (NODES[:1], "for node in node-1 node-2 node-3; do "
                "ssh $node test -e /etc/grey/certs/server.crt && continue; "
                "scp ca.crt $node:/etc/grey/certs/ca.crt && "
                "scp $node.crt $node:/etc/grey/certs/server.crt && "
                "scp $node.key $node:/etc/grey/certs/server.key && "
                "ssh $node chown root:grey /etc/grey/certs/server.key && "
                "ssh $node chmod 640 /etc/grey/certs/server.key || exit 1; done"),
    (NODES, "cat /etc/grey/tls.yaml >>/etc/grey/grey.yaml && "
            "greyd --config /etc/grey/grey.yaml --check"),
    (NODES, "systemctl restart greyd"),
]


class Changed(NamedTuple):
    heading: str
    pattern: str
    replacement: str  # {name}: the machine's
    reason: str


CHANGED = [
    Changed("3. Configure Nodes", r"(?m)^  id: node-1$", "  id: {name}",
            "the guide shows the file of node 1; each node has its own id"),
    Changed("Backup and Restore", r"# Restore \(requires cluster shutdown\)\n",
            "for node in node-1 node-2 node-3; do\n"
            "  ssh $node 'systemctl stop greyd && mkdir /var/lib/grey.old && mv /var/lib/grey/* /var/lib/grey.old'\n"
            "done\n"
            "mv /backup/grey-*.snap /backup/grey-20240101.snap\n",
            "the guide shuts the cluster down without saying how, and restores the snapshot of another "
            "day"),
    Changed("Prometheus Metrics", r"\A(?!(.*\n)*rule_files:)",
            "global: {{scrape_interval: 15s, evaluation_interval: 15s}}\n"
            "rule_files: [alerts.yml]\n",
            "the guide does not say where Prometheus finds its alert rules; and they look back for 5 "
            "minutes, which at its usual interval have too few samples for `changes(...) > 3`"),
]

# Typed where a command asks: everywhere the suggested answer.
ANSWERS = "\n" * 20

# What is typed on machines nowhere here, but by a test of its own with real processes.
ELSEWHERE = {
    "Adding a node": "tests/cluster/members_test.py",
    "Removing a node": "tests/cluster/members_test.py",
    "Force-removing a dead node": "tests/cluster/members_test.py",
    "Replacing a node": "tests/cluster/returns_test.py",
    "Replicas and quorums": "tests/cluster/members_test.py",
    "Speed of moves and rebuilds": "tests/cluster/move_settings_test.py",
    "Finalizing": "tests/cluster/levels_test.py",
    "Helm": "tests/containers/kubernetes_test.py",
    "Scheduled backups": "tests/packages/life_test.py",
}
