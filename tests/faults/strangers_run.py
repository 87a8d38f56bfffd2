#!/usr/bin/env python3
"""Strangers at all ports of three nodes (strangers.py) while clients work. At the end:

- no request of a client has failed,
- the nodes run, the cluster is healthy, and nothing that strangers tried to write is there,
- memory is what it was, but for what a bounded number of strangers may hold.

Prints latencies without and beside the strangers; they are judged with --judge-latency only, as the
machine may be busy with other things."""
import argparse
import json
import os
import resource
import subprocess
import sys
import time

import paths
from harness import Cluster, NotInTime, Settings, add_arguments, set_up
from strangers import FORBIDDEN, KEPT_CONNECTIONS

KEYS = 5000
QUIET_S = 8
MOST_GROWTH_MIB = 200  # of one node: buffers of the connections that it may have
MOST_SLOWER = 2


def resident_mib(process):
    with open(f"/proc/{process.pid}/status", encoding="ascii") as file:
        return next(int(line.split()[1]) for line in file if line.startswith("VmRSS")) // 1024


class Run:
    def __init__(self, options):
        self.options = options
        self.cluster = Cluster(3)

    def load(self, *arguments):
        """Clients, and what grey_bench says of them."""
        endpoints = ",".join(f"127.0.0.1:{node.api_port}" for node in self.cluster.nodes)
        done = subprocess.run(
            [os.path.join(Settings.build_dir, "bin/grey_bench"), "--endpoints", endpoints, "--json",
             "--connections", "24", "--keys", str(KEYS), *map(str, arguments)], stdout=subprocess.PIPE, stderr=subprocess.PIPE, check=False, text=True)
        return json.loads(done.stdout)

    def memory(self):
        return [resident_mib(node.process) for node in self.cluster.nodes]

    def run(self):
        self.cluster.start().wait_healthy(limit_s=60)
        self.load("--op", "load")
        mixed = ("--op", "mixed", "--rate", self.options.rate, "--seconds")
        quiet = self.load(*mixed, QUIET_S)
        before = self.memory()
        nodes = [{"host": node.host, "api": node.api_port, "raft": node.raft_port,
                  "gossip": node.gossip_port, "metrics": node.metrics_port}
                 for node in self.cluster.nodes]
        strangers = subprocess.Popen(
            [sys.executable, os.path.join(paths.FAULTS_DIR, "strangers.py"),
             json.dumps({"nodes": nodes, "seed": self.options.seed, "only": self.options.only})],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        beside = self.load(*mixed, self.options.seconds)
        after = self.memory()
        played, _ = strangers.communicate()
        print(f"{sum(json.loads(played).values())} tricks of {len(json.loads(played))} kinds")
        print(f"memory in MiB: {before} before, {after} after")
        return self.judge(quiet, beside, before, after)

    def judge(self, quiet, beside, before, after):
        problems = []
        for name, load in (("quiet", quiet), ("beside strangers", beside)):
            print(f"{name}: {json.dumps(load)}")
        if beside["errors"] != 0:
            problems.append(f"requests failed: {beside['errors_by_kind']}")
        if max(now - then for now, then in zip(after, before)) > MOST_GROWTH_MIB:
            problems.append(f"memory grew from {before} to {after} MiB")
        slower = beside["p99_us"] / quiet["p99_us"]
        print(f"p99 {slower:.2f} times that of the quiet cluster")
        if self.options.judge_latency and slower > MOST_SLOWER:
            problems.append(f"p99 is {slower:.1f} times that of the quiet cluster")
        try:
            self.cluster.wait_healthy(30)
        except (NotInTime, AssertionError) as error:
            return problems + [str(error)]
        with self.cluster.nodes[0].client() as client:
            if client.get(FORBIDDEN).status != 404:
                problems.append("a stranger has written")
        return problems


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    add_arguments(parser)
    parser.add_argument("--seconds", type=int, default=20)
    parser.add_argument("--rate", type=int, default=600, help="requests a second")
    parser.add_argument("--seed", type=int, default=int(time.time()))
    parser.add_argument("--only", default="", help="a part of the names of the tricks to play")
    parser.add_argument("--judge-latency", action="store_true")
    options = parser.parse_args()
    set_up(options, options.seconds + 300)
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(hard, 4 * KEPT_CONNECTIONS), hard))
    run = Run(options)
    problems = ["it did not come to its end"]
    try:
        problems = run.run()
    finally:
        run.cluster.close(keep=bool(problems) or options.keep)
    for problem in problems:
        print(f"WRONG: {problem}")
    if problems:
        print(f"again: {sys.argv[0]} --seed {options.seed} --seconds {options.seconds}")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
