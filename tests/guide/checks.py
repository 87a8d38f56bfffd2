"""What is looked at after the blocks of a guide, by heading. A check raises AssertionError."""
import json
import re
import time

from differences import BESIDE, LATER, NODES

HEALTHY_WITHIN_S = 30
ALERT = "GreyLeaderFlapping"
# systemd logs no exit with status 0. 65 and 78 are refused starts, which the page's own commands report.
UNEXPECTED_EXIT = re.compile(r"Main process exited, code=(?!exited, status=(65|78)/).*|Scheduled restart job.*")


def wait_until(condition, limit_s, what):
    """`condition` returns None when all is well, else what is wrong."""
    end = time.monotonic() + limit_s
    while True:
        wrong = condition()
        if wrong is None:
            return
        assert time.monotonic() < end, f"{what}: not within {limit_s} s: {wrong}"
        time.sleep(0.5)


class Checks:
    def __init__(self, machines):
        self._machines = machines
        self._node = machines[NODES[0]]
        self._beside = machines[BESIDE[0]]
        self._formed = False
        self._members = NODES
        self.encrypted = False  # the nodes speak TLS
        self._writes = 0
        self._preloaded_keys = 0
        self._alert_wanted = False
        self._by_heading = {
            "1. Prepare Nodes": self._prepared,
            "3. Configure Nodes": self._configured,
            "4. Bootstrap Cluster": self._bootstrapped,
            "5. Verify Cluster Health": self._verified,
            "6. Close the Ports": self._closed,
            "HAProxy": self._balanced,
            "NGINX": self._balanced,
            "Generate Certificates": self._certified,
            "Prometheus Metrics": self._scraped,
            "Alerting": self._alerting,
            "Backup and Restore": self._restored,
            "Data Recovery": self._repaired,
            "Adding Nodes": self._added,
            "Removing Nodes": self._removed,
            "Rolling Upgrades": self._upgraded,
        }

    def after(self, heading, done):
        """`done`: the commands of the block, if it was one of the shell."""
        if heading in self._by_heading:
            self._by_heading[heading](done)
        if self._formed:
            self.cluster()

    def cluster(self):
        """Healthy, all members alive, and what is written through one node is read through all."""
        wait_until(self._not_healthy, HEALTHY_WITHIN_S, "cluster is healthy")
        for writer in NODES:
            self._writes += 1
            self._node.check(f"greyctl --endpoint {self._url(writer)} kv put guide {self._writes}")
            for reader in NODES:
                value = self._node.check(f"greyctl --endpoint {self._url(reader)} kv get guide").strip()
                assert value == str(self._writes), \
                    f"{reader} reads {value}, not {self._writes}, which {writer} wrote"
        if self._preloaded_keys:
            kept = int(self._node.check("greyctl kv scan --prefix greyctl-bench/ --keys-only | wc -l"))
            assert kept == self._preloaded_keys, f"{kept} of {self._preloaded_keys} preloaded keys are listed"

    def preload(self, mib):
        """Writes `mib` MiB of random text in values of 16 KiB."""
        self._preloaded_keys = mib * 64
        status, text = self._node.run(f"greyctl bench get --keep --keys {self._preloaded_keys} --size 16384 "
                                      "--connections 16 --duration 1s", 900)
        assert status == 0, text
        self.cluster()

    def _url(self, name):
        return f"{'https' if self.encrypted else 'http'}://{name}.grey.internal:8080"

    def at_the_end(self):
        """What takes minutes to come."""
        if self._alert_wanted:
            wait_until(self._not_firing, 300, f"{ALERT} fires")
        self._no_node_crashed()

    def _no_node_crashed(self):
        """systemd restarts a node that crashes, so the cluster is soon healthy again."""
        for name in NODES + LATER:
            journal = self._machines[name].check("journalctl --no-pager --unit greyd")
            assert name not in NODES or "[greyd] started" in journal, f"{name} has no journal of greyd:\n{journal}"
            if crash := UNEXPECTED_EXIT.search(journal):
                raise AssertionError(f"greyd crashed on {name}:\n{journal[:crash.end()][-5000:]}")

    def _not_healthy(self):
        status, text = self._node.run("greyctl -o json cluster status")
        if status != 0:
            return text
        found = json.loads(text)
        if found["state"] != "healthy" or found["members"] != len(self._members):
            return text
        members = json.loads(self._node.check("greyctl -o json cluster members"))["members"]
        well = [member["id"] for member in members if member["health"] == "alive"]
        return None if sorted(well) == self._members else f"alive are {well}"

    def _each(self, command):
        return [self._machines[name].check(command) for name in NODES]

    @staticmethod
    def _statuses_are_healthy(done):
        """What the guide itself has the reader look at."""
        for each in done:
            assert "State:" not in each.output or "healthy" in each.output, \
                f"{each.command}:\n{each.output}"

    def _prepared(self, _):
        for owner in self._each("stat -c %U:%G /var/lib/grey"):
            assert owner == "grey:grey\n", f"/var/lib/grey belongs to {owner}"

    def _configured(self, _):
        self._each("greyd --config /etc/grey/grey.yaml --check")
        ids = self._each("sed -n 's/^  id: //p' /etc/grey/grey.yaml")
        assert [found.strip() for found in ids] == NODES, ids

    def _bootstrapped(self, done):
        self._formed = True
        self._statuses_are_healthy(done)

    def _verified(self, done):
        said = {each.command: each.output for each in done}
        members, leader = said["greyctl cluster members"], said["greyctl cluster leader"]
        assert all(name in members for name in NODES), members
        assert any(name in leader for name in NODES), leader
        shards = set(re.findall(r"(?m)^(\d+) ", said["greyctl cluster replication"]))
        assert len(shards) == 32, f"replication shows {len(shards)} shards, not 32"

    def _closed(self, done):
        """Once the rules are loaded, and after a boot, the port between nodes is closed to others, and
        the rules that were there before still are."""
        if not any(each.command == "systemctl enable nftables" for each in done):
            return
        for _ in range(2):
            for address in ("10.0.0.1", "fd00::1"):
                connect = f"timeout 2 bash -c '</dev/tcp/{address}/9080'"
                status, text = self._beside.run(connect)
                assert status == 124, f"from outside, port 9080 of {address} answers: {text}"
                status, text = self._machines[NODES[1]].run(connect)
                assert status != 124, f"another node does not reach port 9080 of {address}: {text}"
            self._each("nft list table inet own")
            self._each("systemctl restart nftables")

    def _balanced(self, _):
        """Serves through all nodes, and goes on when one is stopped."""
        def not_serving():
            for _ in range(4 * len(NODES)):
                self._writes += 1
                status, text = self._node.run(
                    f"curl -fsS -m 5 -X PUT -d {self._writes} {BESIDE[0]}:8080/v1/kv/balanced && "
                    f"curl -fsS -m 5 {BESIDE[0]}:8080/v1/kv/balanced")
                if status != 0 or text != str(self._writes):
                    return text
            return None

        wait_until(not_serving, 10, "load balancer serves")
        self._machines[NODES[2]].check("systemctl stop greyd")
        wait_until(not_serving, 20, "load balancer serves without node-3")
        self._machines[NODES[2]].check("systemctl start greyd")

    def _certified(self, _):
        for name in NODES:
            self._node.check(f"openssl verify -CAfile ca.crt {name}.crt")
        if self.encrypted:
            status, text = self._beside.run("curl -fsS http://node-1.grey.internal:8080/v1/kv/guide")
            assert status != 0, f"served without TLS: {text}"

    def _query(self, path):
        """Prometheus has just been started again, perhaps."""
        text = self._beside.check("curl -fsG --retry 20 --retry-connrefused --retry-delay 1 "
                                  f"localhost:9090/api/v1/{path}")
        return json.loads(text)["data"]

    def _scraped(self, _):
        def not_up():
            found = self._query("query --data-urlencode 'query=up{job=\"grey\"} == 1'")["result"]
            return None if len(found) == len(NODES) else f"{len(found)} targets are up"

        wait_until(not_up, 60, "Prometheus scrapes all nodes")

    def _alerting(self, _):
        """Lets leadership wander while the next blocks run; the alert is due some minutes later."""
        self._beside.check("promtool check rules /etc/prometheus/alerts.yml")
        groups = self._query("rules")["groups"]
        assert any(rule["name"] == ALERT for group in groups for rule in group["rules"]), groups
        self._node.check("systemd-run --collect sh -c 'for turn in $(seq 10); do "
                         "greyctl cluster transfer-leader; sleep 16; done'")
        self._alert_wanted = True

    def _not_firing(self):
        """Reads the history, because on a slow machine the alert resolves before the guide ends."""
        fired = f'count_over_time(ALERTS{{alertname="{ALERT}",alertstate="firing"}}[1h])'
        if self._query(f"query --data-urlencode 'query={fired}'")["result"]:
            return None
        return f"alerts: {self._query('alerts')['alerts']}"

    def _restored(self, done):
        """With the other nodes restored from the same file a new cluster holds what the old one did."""
        if not any(each.command.startswith("greyctl snapshot restore") for each in done):
            return
        for name in NODES[1:]:
            self._node.check(f"ssh {name} greyctl snapshot restore --input - </backup/grey-20240101.snap")
        self._each("systemctl start greyd")
        wait_until(self._not_healthy, HEALTHY_WITHIN_S, "restored cluster is healthy")
        value = self._node.check("greyctl kv get guide").strip()
        assert value == str(self._writes), f"the restored cluster has {value}, not {self._writes}"

    def _repaired(self, done):
        assert any("nothing to repair" in each.output for each in done), done
        self._node.check("systemctl start greyd")

    def begin_load(self):
        """Writes through all nodes until the upgrade is over; each may fail once and no more."""
        endpoints = " ".join(f"--endpoint {self._url(name)}" for name in NODES)
        put = f"greyctl {endpoints} kv put load/$((i += 1))"
        self._node.check(f"systemd-run --collect --unit load bash -c 'while sleep 0.05; do {put} $i || "
                         f"greyctl {endpoints} kv put load/$i $i || echo $i >>/root/failed-writes; "
                         "echo $i >/root/written; done'")

    def _end_load(self):
        self._node.check("systemctl stop load")
        written = int(self._node.check("cat /root/written"))
        status, failed = self._node.run("cat /root/failed-writes")
        assert status != 0, f"of {written} writes these failed twice: {failed}"
        assert written > 100, f"only {written} writes"
        kept = self._node.check("greyctl kv scan --prefix load/ --keys-only | wc -l")
        assert int(kept) >= written, f"{kept} of {written} writes are there"

    def _added(self, done):
        self._members = NODES + LATER
        shown = [each.output for each in done if each.command == "greyctl cluster members"]
        assert any(LATER[0] in output for output in shown), done

    def _removed(self, _):
        self._members = NODES
        self._machines[LATER[0]].check("systemctl stop greyd")

    def _upgraded(self, done):
        self._end_load()
        self._statuses_are_healthy(done)
        for each in done:
            assert "Configuration file" not in each.output, \
                f"an upgrade asks about the configuration:\n{each.output}"
        versions = set(self._each("dpkg-query -W -f '${Version}' grey-distributed"))
        assert len(versions) == 1 and versions.pop().endswith("+next"), versions
