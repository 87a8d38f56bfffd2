#!/usr/bin/env python3
"""Runs the libFuzzer targets of the preset "fuzz" and reports the edge coverage of each parser.

  cmake --preset fuzz && cmake --build --preset fuzz
  tests/fuzz/campaign.py                      ten minutes for each target
  tests/fuzz/campaign.py --seconds 30 http    only this target

Inputs accumulate in build/fuzz/corpus. A failing input is saved in build/fuzz/findings.
"""
import argparse
import collections
import concurrent.futures
import os
import pathlib
import re
import subprocess
import sys

import seeds

TREE = pathlib.Path(__file__).resolve().parents[2]
BUILD = TREE / "build/fuzz"
FUNCTION = re.compile(r"^(?:UN)?COVERED_FUNC: hits: \d+ edges: (\d+)/(\d+) .* (\S+):\d+$", re.M)

# The source files that each target is meant to cover.
PARSERS = {
    "access": r"plugins/service_kv/(layout/access_rules|access/rule_(edits|documents))",
    "backup": r"sdk/backup/(?!writer)",
    "bolt": r"cli/etcd/(bolt_reader|etcd_snapshot)",
    "config": r"kernel/config/(?!config_reference)",
    "credentials": r"sdk/credentials/(certificate|credentials|trust)",
    "elf": r"cli/(elf|descriptor)|sdk/common/elf",
    "etcd": r"plugins/api_etcd/(wire/|calls/kv_request)"
            r"|plugins/service_kv/shard/versioned/keyspace_(command|keys|records|reply)",
    "etcd_http1": r"plugins/api_etcd/(http/(?!http2)|calls/)",
    "etcd_http2": r"plugins/api_etcd/(http/(?!http1)|calls/)",
    "frame": r"kernel/peers/(frame|relay_message)",
    "http": r"plugins/api_http/",
    "import": r"cli/import/(json_|resp_reader)",
    "key_ring": r"kernel/encryption/key_ring",
    "lmdb": r"plugins/storage_lmdb/lmdb_(tree|page|cursor)",
    "lua": r"plugins/api_resp/lua/",
    "jwt": r"plugins/authenticator_jwt/(jose_encoding|key_set|token_check)",
    "master_keys": r"sdk/include/grey/glue/master_keys|plugins/key_provider_command/redaction",
    "peer_port": r"kernel/peers/",
    "preflight": r"kernel/plugin/(preflight|elf|descriptor)",
    "raft_wire": r"plugins/consensus_raft/(driver/wire|core/message_check)",
    "recovery": r"plugins/service_kv/(recovery/(plan|survey)|backup/restored_file)\.",
    "repository": r"cli/repository/(credential_cache|envelope|key_file|manifest|object_names|s3_replies|s3_settings"
                  r"|aws_config|utc_time|web_url)",
    "resp": r"plugins/api_resp/(?!lua/)",
    "resp_bus": r"plugins/api_resp/(bus/bus_message|pubsub/pubsub_query)",
    "seal": r"plugins/membership_swim/seal",
    "service_message": r"plugins/service_kv/(.*_message|request/(report|scan_page)"
                       r"|shard/(command|snapshot|fence|txn_steps|txn_records|change_set|history_table|shard_clock)"
                       r"|shard/lease_(command|records)|watch/watch_token|backup/verify_progress)",
    "swim": r"plugins/membership_swim/(message|swim_(core|receive|beliefs))",
    "table_block": r"plugins/storage_rocksdb/point_reads/block_search",
    "tls": r"plugins/transport_tls/tls_session|sdk/credentials/node_names",
    "tls_record": r"plugins/transport_tls/tls_session",
}


def fuzz(target: str, seconds: int) -> tuple[int, str, float]:
    """Returns the wait status, the output and the CPU time in seconds."""
    corpus = BUILD / "corpus" / target
    corpus.mkdir(parents=True, exist_ok=True)
    for number, seed in enumerate(seeds.inputs(target)):
        (corpus / f"seed-{number}").write_bytes(seed)
    dictionary = corpus.with_suffix(".dict")
    dictionary.write_text(seeds.dictionary(PARSERS[target]))
    log = BUILD / f"findings/{target}.log"
    with log.open("w") as output:
        fuzzer = subprocess.Popen(
            [BUILD / f"bin/{target}_fuzz", corpus, f"-max_total_time={seconds}", "-timeout=60", "-print_coverage=1",
             "-print_funcs=0", f"-dict={dictionary}", f"-artifact_prefix={BUILD}/findings/{target}-"],
            env={**os.environ, "UBSAN_OPTIONS": "halt_on_error=1:print_stacktrace=1"}, stdout=output, stderr=output)
    _, fuzzer.returncode, usage = os.wait4(fuzzer.pid, 0)
    return fuzzer.returncode, log.read_text(errors="replace"), usage.ru_utime + usage.ru_stime


def coverage(target: str, output: str) -> dict[str, list[int]]:
    """Covered and total edges of the target's parser, by source file."""
    files: dict[str, list[int]] = collections.defaultdict(lambda: [0, 0])
    for covered, total, path in FUNCTION.findall(output):
        if found := re.search(f"(?:{PARSERS[target]}).*", path):
            files[found.group()][0] += int(covered)
            files[found.group()][1] += int(total)
    return files


def report(target: str, status: int, output: str, cpu_s: float, by_file: bool) -> bool:
    files = coverage(target, output)
    covered, total = (sum(edges[column] for edges in files.values()) for column in (0, 1))
    if status != 0 or covered == 0:
        print(f"{target}: {'FAILED' if status else 'NO COVERAGE'}; see {BUILD}/findings/{target}.log", flush=True)
        return False
    runs = re.findall(r"^Done (\d+) runs", output, re.M)[-1]
    edges = f"{covered} of {total} edges ({covered / total:.0%})"
    print(f"{target}: {runs} inputs in {cpu_s:.0f} s of CPU, {edges}", flush=True)
    for name, (covered, total) in sorted(files.items()) if by_file else []:
        print(f"  {name}: {covered} of {total}")
    return True


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("targets", nargs="*", metavar="TARGET", help="default: all")
    parser.add_argument("--seconds", type=int, default=600, help="for each target (default: 600)")
    parser.add_argument("--by-file", action="store_true", help="also print the coverage of each source file")
    arguments = parser.parse_args()
    sources = sorted(TREE.glob("tests/fuzz/*_fuzz.cc"))
    targets = arguments.targets or [path.name.removesuffix("_fuzz.cc") for path in sources]
    for target in targets:
        if target not in PARSERS:
            parser.error(f"unknown target {target}; the targets are {', '.join(PARSERS)}")
        if not (BUILD / f"bin/{target}_fuzz").exists():
            parser.error(f"{target}_fuzz is not built; run cmake --preset fuzz && cmake --build --preset fuzz")
    (BUILD / "findings").mkdir(exist_ok=True)
    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        results = pool.map(lambda target: fuzz(target, arguments.seconds), targets)
        passed = [report(target, *result, arguments.by_file) for target, result in zip(targets, results)]
    return 0 if all(passed) else 1


if __name__ == "__main__":
    sys.exit(main())
