#!/usr/bin/env python3
"""Compares the cost of requests in the simulator with budgets.json; see ../README.md."""
import argparse
import json
import shlex
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

Costs = dict[str, dict[str, float]]  # by request and counter
BUDGETS = Path(__file__).resolve().with_name("budgets.json")
# Runs are deterministic, but an unrelated change can shift the schedule, and with it the batch sizes.
MAX_RATIO = 1.05
MIN_RATIO = 0.8  # a stale budget would hide the next regression
SLACK = 0.02  # background work, in counts that are nearly zero
CAUSES = {
    "allocations": "a new string, vector, std::function or coroutine on the request's path",
    "engine_reads": "a new lookup or scan, or a record that is no longer cached",
    "engine_writes": "a new record, or one that is now written per request instead of per batch",
    "log_entries": "a new proposal or a retry",
    "peer_bytes": "a larger command or message, or one that is sent twice",
    "peer_messages": "a new round trip, or messages that are no longer batched"}


def measure(program: str) -> Costs:
    costs: Costs = {}
    for line in subprocess.check_output([program], text=True).splitlines():
        request, counter, value = line.split()
        costs.setdefault(request, {})[counter] = float(value)
    return costs


def violations(costs: Costs, budgets: Costs) -> Iterator[str]:
    for request in costs | budgets:
        measured, allowed = costs.get(request, {}), budgets.get(request, {})
        for counter in measured | allowed:
            cost, budget, name = measured.get(counter), allowed.get(counter), f"{counter} per {request}"
            if cost is None:
                yield f"{name}: has a budget, but was not measured"
            elif budget is None:
                yield f"{name}: {cost:g} has no budget"
            elif cost > budget * MAX_RATIO + SLACK:
                yield f"{name}: {cost:g} exceeds the budget of {budget:g}; look for {CAUSES[counter]}"
            elif cost < budget * MIN_RATIO - SLACK:
                yield f"{name}: {cost:g} is far below the budget of {budget:g}; lower the budget"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", help="the path of greysim_budget")
    parser.add_argument("--update", action="store_true", help="make the measured costs the budgets")
    options = parser.parse_args()
    costs = measure(options.program)
    for request, counts in costs.items():
        print(f"{request}: {', '.join(f'{value:g} {counter}' for counter, value in counts.items())}", flush=True)
    if options.update:
        BUDGETS.write_text(json.dumps(costs, indent=2) + "\n")
    elif problems := list(violations(costs, json.loads(BUDGETS.read_text()))):
        sys.exit("\n".join(["", *problems, "", f"If this is intended, update {BUDGETS.name} and say why in the commit:",
                            f"  {shlex.join([sys.argv[0], options.program, '--update'])}"]))


if __name__ == "__main__":
    try:
        main()
    except (OSError, ValueError, subprocess.CalledProcessError) as error:
        sys.exit(f"check_budgets.py: {error}")
