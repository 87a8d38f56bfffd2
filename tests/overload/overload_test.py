#!/usr/bin/env python3
"""Sends each data route, Redis command and etcd method in its most expensive permitted form; see README.md.

Without arguments, it checks that every route, command and method has an entry, and runs a sample."""
import argparse
import collections
import re
import sys
import zlib

from entry import Entry
from etcd_entries import etcd_entries, etcd_methods
from fanout_entries import fanout_entries
from http_entries import EXEMPT_TAGS, http_entries
from redis_entries import redis_entries
from template_entries import template_commands, template_entries
from trial import Result, Testbed
from access_fixture import AccessNode
from harness import WATCHDOG_S, add_arguments, set_up
from resp_client import RespClient

SAMPLE = ("GET /v1/kv/{key}: stale", "POST /v1/txn: too many large gets", "EVAL: large reply", "MULTI: left open",
          "Watch/Watch: fan-out of a large value", "Watch/Watch: long keys on one stream",
          "KV/Txn: unread 60 kB results", "KV/Range: small keys", "template GET: large values")
# The sample also runs these with one connection.
SAMPLE_ALONE = ("POST /v1/txn: too many large gets", "MULTI: left open", "Watch/Watch: fan-out of a large value")
SAMPLE_SECONDS = 2
LONG_SECONDS = 8
LONG_WATCHDOG_S = 6 * 3600


def completeness_problems(node: AccessNode, entries: list[Entry]) -> list[str]:
    paths = node.document("/v1/openapi.json")["paths"]
    subjects = {f"{method.upper()} {path}" for path, item in paths.items() for method, operation in item.items()
                if "tags" in operation and not set(operation["tags"]) <= EXEMPT_TAGS}
    with RespClient(node.redis_port) as client:
        subjects |= {command[0].upper() for command in client("COMMAND")}
    subjects |= etcd_methods() | template_commands()
    covered = {entry.subject for entry in entries}
    names = collections.Counter(entry.name for entry in entries)
    return ([f"{subject} has no entry in tests/overload" for subject in sorted(subjects - covered)] +
            [f"{subject} has an entry, but the node does not list it" for subject in sorted(covered - subjects)] +
            [f"{name!r} must name exactly one entry" for name in (*names, *SAMPLE) if names[name] != 1])


def print_row(*cells: object) -> None:
    print("{:<58} {:>5} {:>6} {:>14} {:>5} {:>7} {:>7} {:>8}  {}".format(*cells), flush=True)


def print_result(result: Result, verbose: bool) -> None:
    outcomes = result.outcomes
    counts = collections.Counter({"served": outcomes.served, "unfinished": outcomes.unfinished})
    for error, count in outcomes.errors.items():
        counts[error.text[:160] if verbose else error.text.removeprefix("connection ").split()[0]] += count
    print_row(result.entry.name, result.connections, result.before_mib, "/".join(map(str, result.peaks_mib)),
              result.new_terms, f"{result.seconds:.1f}", f"{result.small_client_s:.2f}", outcomes.received_bytes >> 20,
              ", ".join(f"{count} {name}" for name, count in counts.most_common(5) if count))
    for problem in result.problems:
        print(f"    FAILED: {problem}", flush=True)


def parse_part(text: str) -> tuple[int, int]:
    match = re.fullmatch(r"(\d+)/(\d+)", text)
    if not match or not 1 <= int(match[1]) <= int(match[2]):
        raise argparse.ArgumentTypeError(f"expected K/N with K from 1 to N, not {text!r}")
    return int(match[1]), int(match[2])


def part_of(entries: list[Entry], part: int, parts: int) -> list[Entry]:
    """An entry's part depends only on its name, so adding entries moves no other."""
    return [entry for entry in entries if zlib.crc32(entry.name.encode()) % parts == part - 1]


def all_entries(testbed: Testbed) -> list[Entry]:
    return (http_entries(testbed.leased) + redis_entries() + fanout_entries(testbed.writer) +
            etcd_entries(testbed.writer) + template_entries())


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    add_arguments(parser)
    selection = parser.add_mutually_exclusive_group()
    selection.add_argument("--long", action="store_true", help="run every entry")
    selection.add_argument("--only", type=re.compile, metavar="PATTERN", help="run the entries whose names match")
    selection.add_argument("--list", action="store_true", help="print the names of all entries")
    parser.add_argument("--part", type=parse_part, default=(1, 1), metavar="K/N",
                        help="only the Kth of N stable parts of the entries, with K from 1")
    parser.add_argument("--connections", type=int, nargs="+", metavar="N", help="(1, and 200 for most entries)")
    parser.add_argument("--seconds", type=float, help=f"duration of a run with several connections ({LONG_SECONDS})")
    parser.add_argument("--nodes", type=int, choices=(1, 3), default=3, help="1 is faster, but forwards nothing (3)")
    parser.add_argument("--loops", type=int, default=0, help="runtime.loops (0: the node chooses)")
    parser.add_argument("--verbose", action="store_true", help="print error messages instead of codes")
    return parser.parse_args()


def main() -> int:
    options = parse_arguments()
    testbed = Testbed(options.nodes, options.loops)
    entries = all_entries(testbed)
    part = part_of(entries, *options.part)
    if options.list:
        print("\n".join(entry.name for entry in part))
        return 0
    sample = not (options.long or options.only)
    selected = [entry for entry in part if options.long or
                (entry.name in SAMPLE if sample else options.only.search(entry.name))]
    if not selected:
        sys.exit("no entry matches --only and --part; --list prints the names")
    seconds = options.seconds or (SAMPLE_SECONDS if sample else LONG_SECONDS)
    set_up(options, WATCHDOG_S if sample else LONG_WATCHDOG_S)
    try:
        problems = completeness_problems(testbed.nodes[0], entries)
        print_row("entry", "conns", "before", "peak MiB", "terms", "seconds", "small s", "read MiB", "outcomes")
        for entry in selected:
            alone = () if sample and entry.name not in SAMPLE_ALONE else (1,)
            for connections in options.connections or (*alone, entry.connections):
                result = testbed.run(entry, connections, seconds)
                print_result(result, options.verbose)
                problems += [f"{entry.name}, {connections} connections: {problem}" for problem in result.problems]
    finally:
        testbed.close()
    print("\n".join(["", *problems, f"{len(selected)} of {len(entries)} entries, {len(problems)} problems"]))
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
