#!/usr/bin/env python3
"""What distance between sites costs: a cluster in network namespaces whose packets take their time.

Nodes stand at sites, as --layout says; packets between sites arrive half of the round trip late,
both ways. Clients stand at every site and talk to a node there. For each round trip:

  latency    put, linearizable get and stale get, by where the client is and whether its site leads
             the key's shard; and how many elections there were meanwhile, which should be none
  lost site  the site that leads most shards is cut off: what each side answers, the longest time
             between two acknowledged writes of any one shard elsewhere, and how long it takes until
             all nodes call the cluster healthy again when the sites are joined
  lost link  only the link between two sites is cut

Needs root and what tests/faults needs; tests/faults/README.md says what."""
import argparse
import collections
import os
import re
import sys
import threading
import time

HERE = os.path.dirname(os.path.realpath(__file__))
sys.path[:0] = [os.path.join(HERE, "..", folder) for folder in ("faults", "cluster")]
import harness  # noqa: one import path each
import namespaces  # noqa
from closed_loop import Client, ClosedLoop  # noqa

CALLS = {"put": lambda client, key: client.put(key, "v" * 100),
         "get": lambda client, key: client.get(key),
         "stale": lambda client, key: client.get(key, "?consistency=stale")}
CLIENTS, PACE_S = 4, 0.01  # at each site
HEARTBEATS = 1000 / 150  # in an election timeout, as in the deployment guide
KEYS = [f"sites/{{{tag}}}" for tag in harness.shard_tags()]  # one in each shard


class Sites:
    """A cluster whose i-th node stands at the i-th site of the layout."""

    def __init__(self, network, rtt_ms, options):
        self.network, self.rtt_ms = network, rtt_ms
        self.layout = options.layout
        replicas = options.replicas or min(3, len(self.layout))
        more = f"\nplugins: {{options: {{raft: {{{options.raft}}}}}}}\n" if options.raft else ""
        timeout_ms = options.election_timeout
        self.cluster = harness.Cluster(len(self.layout), network=network, more=more, replace={
            r"election_timeout: \S+": f"election_timeout: {timeout_ms}ms",
            r"heartbeat_interval: \S+": f"heartbeat_interval: {int(timeout_ms / HEARTBEATS)}ms",
            r"replication_factor: \S+": f"replication_factor: {replicas}",
            r"write_quorum: \S+": f"write_quorum: {replicas // 2 + 1}",
            r"read_quorum: \S+": f"read_quorum: {replicas // 2 + 1}"})
        self.set_apart()

    def set_apart(self):
        for node, site in enumerate(self.layout):
            others = [other for other, its in enumerate(self.layout) if its != site]
            if self.rtt_ms and others:
                self.network.slow(node, delay_ms=self.rtt_ms / 2, senders=others)

    def cut_off(self, site):
        self.network.split([[node for node, its in enumerate(self.layout) if (its == site) == there]
                            for there in (True, False)])

    def nodes(self, site):
        return [node for node, its in zip(self.cluster.nodes, self.layout) if its == site]

    def leaders(self):
        """The site that leads each shard."""
        site_of = {node.id: site for node, site in zip(self.cluster.nodes, self.layout)}
        return [site_of.get(leader) for leader in self.cluster.shard_leaders(self.cluster.nodes[0])]

    def elections(self):
        count = 0
        for node in self.cluster.nodes:
            with harness.Client(node.metrics_port, host=node.host) as client:
                text = client.request("GET", "/metrics").body.decode()
            count += int(float(re.search(r"^grey_raft_elections_total (\S+)$", text, re.M)[1]))
        return count

    def settle(self):
        """Waits until leaders do not change any more; how many elections it took."""
        seen, now = None, self.elections()
        while now != seen:
            time.sleep(2)
            seen, now = now, self.elections()
        return now


def measure_latency(sites, seconds):
    """{(site, operation, whether the site leads the key's shard): seconds of each call}"""
    leaders, taken, failures = sites.leaders(), collections.defaultdict(list), collections.Counter()

    def client_at(site, number):
        with sites.nodes(site)[number % len(sites.nodes(site))].client() as client:
            for name, call in CALLS.items():
                end = time.monotonic() + seconds
                shard = number
                while time.monotonic() < end:
                    shard = (shard + 1) % len(KEYS)
                    begin = time.monotonic()
                    answer = call(client, f"{site}{number}/{KEYS[shard]}")
                    if answer.status in (200, 404):  # not written yet
                        taken[site, name, leaders[shard] == site].append(time.monotonic() - begin)
                    else:
                        failures[f"{name} {answer.status}"] += 1
                    time.sleep(PACE_S)

    threads = [threading.Thread(target=client_at, args=(site, number))
               for site in sorted(set(sites.layout)) for number in range(CLIENTS)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    return taken, failures


def show_latency(taken):
    def quantiles(times):
        times = sorted(times)
        return " / ".join(f"{times[int(len(times) * part)] * 1000:.1f}" for part in (0.5, 0.99))

    for site in sorted({site for site, _, _ in taken}):
        for name in CALLS:
            parts = [f"led {where} {quantiles(taken[site, name, here])}"
                     for where, here in (("there", True), ("elsewhere", False))
                     if taken[site, name, here]]
            print(f"  client at {site}  {name:5}  p50 / p99 in ms: {'; '.join(parts)}", flush=True)


def answers(node):
    """What a node says, in a few words, and how it answers calls for a key of each shard."""
    said = collections.Counter()
    with node.client() as client:
        for key in KEYS:
            for name, call in CALLS.items():
                answer = call(client, key)
                said[f"{name} {answer.status} {answer.error_code() or ''}".strip()] += 1
        ready = client.request("GET", "/readyz").status
    return f"{node.state()}, /readyz {ready}; " + ", ".join(
        f"{what}: {count}" for what, count in sorted(said.items()))


def show_answers(sites):
    for site in sorted(set(sites.layout)):
        print(f"    at {site}: {answers(sites.nodes(site)[0])}", flush=True)


def join_again(sites):
    sites.network.heal()
    sites.set_apart()
    return sites.cluster.wait_healthy(60)


def lose_site(sites, timeout_ms):
    """Cuts off the site that leads most shards: (which, how long writes stood still elsewhere, in
    how many shards they still do)."""
    lost = collections.Counter(sites.leaders()).most_common(1)[0][0]
    endpoints = [(node.host, node.api_port) for node in sites.cluster.nodes
                 if node not in sites.nodes(lost)]
    clients = [Client(key, endpoints[at % len(endpoints):] + endpoints[:at % len(endpoints)],
                      lambda count, key=key: ("PUT", f"/v1/kv/{harness.quote(key)}", b"%d" % count))
               for at, key in enumerate(KEYS)]
    # A call that waits for the lost leader is given up for another.
    load = ClosedLoop(clients, PACE_S, 0.2 + 4 * sites.rtt_ms / 1000)
    load.start()
    time.sleep(1.5)
    begin = time.monotonic()
    sites.cut_off(lost)
    time.sleep(max(4, 5 * timeout_ms / 1000))
    load.stop()
    end = time.monotonic()
    gaps = [after - before for client in clients
            for before, after in zip(client.acknowledged, client.acknowledged[1:]) if after > begin]
    return lost, max(gaps, default=0), sum(client.acknowledged[-1] < end - 1 for client in clients)


def measure_lost_site(sites, options):
    for number in range(options.tries):
        lost, gap, stuck = lose_site(sites, options.election_timeout)
        if number == 0:
            print(f"  site {lost} cut off", flush=True)
            show_answers(sites)
        print(f"    writes elsewhere stood still for {gap:.2f} s; shards that take none: {stuck}; "
              f"healthy {join_again(sites):.1f} s after the sites are joined again", flush=True)


def measure_lost_link(sites, options):
    one, other = sorted(set(sites.layout))[:2]
    sites.network.split([[node for node, site in enumerate(sites.layout) if site != missing]
                         for missing in (one, other)])
    time.sleep(max(4, 4 * options.election_timeout / 1000))
    print(f"  link between {one} and {other} cut, both reach the rest", flush=True)
    show_answers(sites)
    print(f"    healthy {join_again(sites):.1f} s after it is back", flush=True)


def parse():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    harness.add_arguments(parser)
    parser.add_argument("--layout", default="A,B,C", help="the site of each node, in the order of "
                        "bootstrap_peers (default: %(default)s)")
    parser.add_argument("--rtt", default="0,1,5,20,50", help="round trips between sites in ms, one "
                        "cluster for each (default: %(default)s)")
    parser.add_argument("--replicas", type=int, help="replication_factor (default: at most 3)")
    parser.add_argument("--election-timeout", type=int, default=1000, help="in ms")
    parser.add_argument("--raft", help="options of the plugin raft, such as 'lease_reads: true'")
    parser.add_argument("--seconds", type=float, default=5, help="for each operation")
    parser.add_argument("--tries", type=int, default=3, help="how often a site is lost")
    options = parser.parse_args()
    options.layout = options.layout.split(",")
    return options


def main():
    options = parse()
    namespaces.skip_unless_available()
    round_trips = [float(each) for each in options.rtt.split(",")]
    harness.set_up(options, watchdog_s=300 * len(round_trips))
    network = namespaces.Namespaces(len(options.layout))
    for rtt_ms in round_trips:
        sites = Sites(network, rtt_ms, options)
        try:
            healthy_s = sites.cluster.start().wait_healthy(60)
            print(f"round trip {rtt_ms:g} ms, nodes at {' '.join(options.layout)}: healthy after "
                  f"{healthy_s:.1f} s", flush=True)
            elections = sites.settle()
            taken, failures = measure_latency(sites, options.seconds)
            show_latency(taken)
            print(f"  elections meanwhile: {sites.elections() - elections}; failed calls: "
                  f"{dict(failures) or 'none'}", flush=True)
            if len(set(options.layout)) > 1:
                measure_lost_site(sites, options)
            if len(set(options.layout)) > 2:
                measure_lost_link(sites, options)
        finally:
            sites.cluster.close(options.keep)
            network.heal()


if __name__ == "__main__":
    main()
