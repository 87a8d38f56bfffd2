"""Drives the connections of an entry, and decides whether their outcomes are acceptable."""
import re
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor

from entry import Entry
from flood import CLOSED, PATIENCE_S, READ_DELAY_S, Error, Flood, Outcomes
from template_entries import TEMPLATE_REFUSALS

WATCHES_START_WITHIN_S = 20

# The retryable errors that an overloaded node may give for any request, by API.
REFUSALS = {
    "http": r"^(busy|unknown_outcome|no_quorum) |^HTTP (429|503)$",
    "redis": r"^(TRYAGAIN|UNCERTAIN|CLUSTERDOWN) ",
    "etcd": r"^8 etcdserver: too many requests$|^4 context deadline exceeded$|"
            r"^14 (etcdserver: (request timed out|no leader)$|too many long lists |stream reset with code [78]$)|"
            r"^1 this node has no memory for another watch",
    "template": TEMPLATE_REFUSALS,
}


def matching(pattern: str | None, errors: Iterable[Error], retryable: bool = False) -> set[Error]:
    return {error for error in errors if pattern and error.retryable == retryable and re.search(pattern, error.text)}


def drive(flood: Flood, entry: Entry, connections: int, limit_s: float, change: Callable[[], object]) -> Outcomes:
    """Calls `change` once the watches of an entry with events have started."""
    delay_s = entry.read_delay_s if connections > 1 else READ_DELAY_S
    if entry.error:
        return flood.run(delay_s + limit_s, delay_s, lambda each: bool(matching(entry.error, each.errors)))
    if not entry.events:
        return flood.run(delay_s + limit_s, delay_s)
    flood.run(max(limit_s, WATCHES_START_WITHIN_S), read_delay_s=0)
    with ThreadPoolExecutor(1) as pool:
        # A node may disconnect every watcher that does not read, so one of many reads all the time.
        reader = pool.submit(flood.one_watcher().follow, entry.events, PATIENCE_S, 0) if connections > 1 else None
        change()
        if reader:
            reader.result()
    return flood.follow(entry.events, delay_s + limit_s, delay_s)


def outcome_problems(entry: Entry, connections: int, outcomes: Outcomes) -> list[str]:
    """Every error must be named, and some request must get its result: success, or else the entry's `error`."""
    expected = matching(entry.error, outcomes.errors)
    accepted = (expected | matching(entry.tolerated, outcomes.errors) | {CLOSED} |
                matching(REFUSALS[entry.protocol.api], outcomes.errors, retryable=True))
    problems = [f"unexpected error: {error.text}" for error in sorted(outcomes.errors.keys() - accepted)[:3]]
    if entry.error and outcomes.served:
        problems.append(f"{outcomes.served} requests succeeded instead of failing with {entry.error!r}")
    elif entry.error and not expected:
        problems.append(f"no non-retryable error matches {entry.error!r}")
    elif not entry.error and not outcomes.served and not (entry.never_completes and connections > 1):
        problems.append("no watcher got all its events" if entry.events else "no request succeeded")
    if connections == 1 and (outcomes.unfinished or (CLOSED in outcomes.errors and not expected)):
        problems.append("the connection did not get all responses")
    return problems
