"""Runs the long test campaigns, each within an hour, and resumes where an earlier run stopped.

A pass counts until the commit or the uncommitted changes differ. Logs and records stay in build/long-results.
"""
import argparse
import fcntl
import json
import math
import os
import signal
import sys
import time
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from campaign import Campaign, select, with_needs
from results import Results, Source, current_source
from runner import Runner, say
from table import CAMPAIGNS

TREE = Path(__file__).resolve().parents[2]
EXAMPLES = """examples:
  tests/long.sh --list                 the campaigns, their usual times and their results
  tests/long.sh --all                  everything that has not passed on this source
  tests/long.sh --all --minutes 120    as much of that as fits into two hours
  tests/long.sh aged soak              all of aged-*, and the soak
  tests/long.sh --again combined-3     one campaign, even if it has passed

The exit status is 1 if a selected campaign has failed, and 0 if the others are only pending.
See tests/campaigns/README.md."""


class Row(NamedTuple):
    name: str
    build: bool
    minutes: float
    estimated: bool
    state: str  # passed, failed, pending or outdated
    last_result: str  # passed, failed or pending, on the source of `commit`
    commit: str
    reason: str
    steps: int
    steps_passed: int
    minutes_left: float


def row_of(campaign: Campaign, results: Results, source: Source) -> Row:
    latest, current = results.latest(campaign), results.current(campaign, source)
    is_outdated = latest.source != source.digest and latest.state != "pending"
    return Row(campaign.name, campaign.is_build, current.usual_minutes(campaign), current.measured_minutes is None,
               "outdated" if is_outdated else current.state, latest.state, latest.commit, latest.reason,
               len(campaign.steps), len(campaign.steps) - len(current.steps_left(campaign)),
               round(current.minutes_left(campaign), 2))


def print_table(rows: Sequence[Row]) -> None:
    width = max(len(name) for name in ["campaign", *(row.name for row in rows)])
    say(f"{'campaign':{width}}  minutes  steps  state     commit")
    for row in rows:
        minutes = f"~{row.minutes:g}" if row.estimated else f"{row.minutes:.1f}"
        steps = f"{row.steps_passed}/{row.steps}"
        note = row.last_result if row.state == "outdated" else row.reason if row.state == "failed" else ""
        say(f"{row.name:{width}}  {minutes:>7}  {steps:>5}  {row.state:8}  {row.commit:9}  {note}".rstrip())
    states = [row.state for row in rows]
    counts = ", ".join(f"{states.count(state)} {state}" for state in ("passed", "failed", "pending", "outdated"))
    hours, minutes_left = divmod(math.ceil(sum(row.minutes_left for row in rows)), 60)
    say(f"{counts}; about {hours} h {minutes_left} min left")
    if any(row.estimated for row in rows):
        say("~ marks an estimate for two 2 GHz cores. Other times were measured in this build directory.")


def parse_arguments(words: Sequence[str], campaigns: Sequence[Campaign]) -> argparse.Namespace:
    parser = argparse.ArgumentParser("tests/long.sh", description=__doc__, epilog=EXAMPLES, allow_abbrev=False,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", nargs="*", metavar="NAME", help="a campaign; NAME also selects all of NAME-*")
    parser.add_argument("--all", action="store_true", help="select every campaign")
    parser.add_argument("--list", action="store_true", help="print the campaigns instead of running them")
    parser.add_argument("--json", action="store_true", help="with --list: print JSON")
    parser.add_argument("--again", action="store_true", help="ignore earlier passes")
    parser.add_argument("--minutes", type=float, default=math.inf, metavar="N",
                        help="start no campaign that would usually end more than N minutes from now")
    parser.add_argument("--no-asan", dest="excluded", action="append_const", const="asan", default=[],
                        help="leave out the sanitizers and fuzzing")
    parser.add_argument("--no-machines", dest="excluded", action="append_const", const="machines",
                        help="leave out the packages, the guide, the release builds, containers and Debian 13")
    options = parser.parse_intermixed_args(words)
    for name in options.names:
        if not any(each.has_name(name) for each in campaigns):
            families = dict.fromkeys(each.name.partition("-")[0] for each in campaigns if not each.is_build)
            parser.error(f"unknown campaign '{name}'; see --list, or use one of {', '.join(families)}")
    if options.all and options.names:
        parser.error("--all cannot be combined with campaign names")
    if not (options.all or options.names or options.list):
        parser.error("name a campaign, or use --all or --list")
    if options.json and not options.list:
        parser.error("--json needs --list")
    if not options.minutes > 0:
        parser.error("--minutes must be positive")
    if not select(campaigns, options.names, options.excluded):
        parser.error(f"--no-{' and --no-'.join(options.excluded)} leaves out every named campaign")
    return options


def main(words: Sequence[str], campaigns: Sequence[Campaign] = CAMPAIGNS, tree: Path = TREE) -> int:
    options = parse_arguments(words, campaigns)
    deadline = time.monotonic() + 60 * options.minutes
    chosen = select(campaigns, options.names, options.excluded)
    shown = with_needs(campaigns, chosen)
    results = Results(tree / "build/long-results")
    for number in (signal.SIGINT, signal.SIGPIPE):
        signal.signal(number, signal.SIG_DFL)  # there is nothing to clean up yet
    if options.list:
        source = current_source(tree)
        rows = [row_of(each, results, source) for each in shown]
        if options.json:
            say(json.dumps([row._asdict() for row in rows], indent=2))
        else:
            print_table(rows)
        return 0

    os.umask(0o022)  # greyd refuses plugins that other users can change
    results.directory.mkdir(parents=True, exist_ok=True)
    with results.lock_path.open("w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            say("Waiting for another tests/long.sh in this checkout")
            fcntl.flock(lock, fcntl.LOCK_EX)
        runner = Runner(tree, campaigns, results)
        signal.signal(signal.SIGPIPE, signal.SIG_IGN)
        for stop_signal in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            if signal.getsignal(stop_signal) != signal.SIG_IGN:  # respects nohup
                signal.signal(stop_signal, lambda received, _: setattr(runner, "signal", received))
        runner.run(chosen, options.again, deadline)
        rows = [row_of(each, results, runner.source) for each in shown]
    say("")
    print_table(rows)
    if runner.postponed:
        say(f"--minutes {options.minutes:g} left out {len(runner.postponed)} of the selected campaigns.")
    if runner.signal:
        say("Interrupted. To resume, repeat the command" + (" without --again." if options.again else "."))
        return 128 + runner.signal
    return int(False in runner.outcomes.values() or any(row.state == "failed" for row in rows))


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
