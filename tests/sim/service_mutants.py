#!/usr/bin/env python3
"""Writes sources of the service with switchable bugs as one file: service_mutants.py SOURCES OUTPUT

The environment variable GREY_SIM_MUTANT selects one bug at run time, so that all of them share one
compilation and one link. In a replacement, BUG is true if that bug is selected, and OLD is the
replaced text.
"""
import pathlib
import sys

# name: (file, text, replacement). tests/sim/CMakeLists.txt lists the names and the files too.
MUTANTS = {
    "no_floor": ("shard/txn_handler.cc", "part.id.birth <= floor.refused", "!BUG && OLD"),
    "shared_locks_let_writes_pass": (
        "shard/txn_handler.cc", "lock.keys = claims_of(part.program);",
        'OLD for (KeyClaim& claim : lock.keys) if (BUG && !claim.exclusive) claim.key = "other";'),
    "read_old_at_once": ("request/local_reader.cc", "blocking.empty() ||", "BUG || OLD"),
    "read_without_second_look": (
        "request/local_reader.cc", "routing_->confirm_again(operation);",
        "if (BUG && code == KvCode::ok) return read(operation); OLD"),
    "snapshot_without_second_round": ("txn/atomic_read.cc", "!validated && !atomic", "!BUG && OLD"),
    "snapshot_ignores_time": (
        "request/txn_read.cc", "machine->clock().has_expired(request.valid_until)",
        "(!BUG && OLD)"),
    "forget_at_once": (
        "request/txn_resolver.cc", "for (const Participant& participant : participants) {",
        "if (BUG) finish(home, resolution, abandoned, nullptr); OLD"),
    "no_forgotten_floor": (
        "shard/txn_handler.cc", "{id.birth, id.birth}", "{id.birth, BUG ? 0 : id.birth}"),
    "id_without_nonce": (
        "request/txn_shared.cc", "{node, nonce_, ++birth_}", "{node, BUG ? 0 : nonce_, ++birth_}"),
    "resend_prepare": (
        "txn/coordinator.cc", "const bool succeeded = replies_[part].take(answer);",
        "if (BUG && answer.code == KvCode::unknown_outcome && !router_->calls()->stopping() &&"
        " router_->calls()->loop()->now_ns() < settings_.deadline_ns) return prepare(part); OLD"),
    "time_goes_on_under_locks": (
        "shard/txn_handler.cc", "lock.time = context.clock->now();",
        "OLD if (BUG) lock.time = ~ShardTime{0};"),
    "locks_join_overdue_keys": ("shard/txn_handler.cc", "overdue ||", "(!BUG && overdue) ||"),
    "foretell_ignores_locks": (
        "shard/state_machine.cc", "txns_.conflicts({*key, true})", "(!BUG && OLD)"),
    "token_too_high": (
        "watch/watch.cc", "token.positions.push_back(cursor.reached());",
        "token.positions.push_back(cursor.reached() + (uint64_t{BUG} << kChangeSetBits));"),
    "refused_batch_is_skipped": ("watch/watch.cc", "cursor.position = before;", "if (!BUG) OLD"),
    "listing_skips_changes": (
        "watch/watch_catch_up.cc", "offer_sets(lag.index, page.sets, lag.listed)", "(BUG || OLD)"),
    "trimming_is_silent": ("request/history_read.cc", "page_.compacted = true;", "if (!BUG) OLD"),
    "snapshot_without_history": (
        "shard/snapshot.cc", "const Buffer chunk = encode_snapshot_chunk(items, count);",
        "std::vector<ScanItem> kept(items, items + count);"
        " if (BUG) std::erase_if(kept, [](auto& item) { return item.key.data[0] == 0 && item.key.data[1] == 0x41; });"
        " const Buffer chunk = encode_snapshot_chunk(kept.data(), kept.size());"),
    "sweep_without_event": (
        "shard/keyspace.cc", "record_removal(KvEventType::expired, kept, position_);", "if (!BUG) OLD"),
    "overwrite_without_expiry": ("shard/keyspace.cc", "if (previous.expired)", "if (!BUG) OLD"),
    "stamp_counts_outage": (
        "request/time_keeper.cc", "clock->use();\n    base_ = applied;",
        "OLD if (BUG) base_ = UINT64_MAX - host_->timed_machine()->time_left_ms(UINT64_MAX);"),
    "sweep_ignores_expiry": ("shard/sweep_handler.cc", "stored.timer != item.expires", "!BUG && OLD"),
    "sweep_ignores_lease": ("shard/sweep_handler.cc", "stored.lease == item.lease", "BUG || OLD"),
    "sweep_ignores_keep_alives": ("shard/sweep_handler.cc", "lease.expires > now", "!BUG && OLD"),
    "guard_accepts_missing_key": (
        "shard/txn_evaluation.cc", "slot.exists && slot.revision == compare.revision",
        "(BUG && !slot.exists) || (OLD)"),
}

PROLOGUE = """#include <cstdlib>
#include <string_view>
static const char* const selected_mutant = std::getenv("GREY_SIM_MUTANT");
static bool is_mutant(std::string_view name) { return selected_mutant && name == selected_mutant; }
"""


def main() -> None:
    sources, output = map(pathlib.Path, sys.argv[1:])
    texts = {file: (sources / file).read_text() for file, _, _ in MUTANTS.values()}
    for name, (file, old, replacement) in MUTANTS.items():
        if texts[file].count(old) != 1:
            sys.exit(f'mutant {name}: "{old}" must occur exactly once in {sources / file}')
        new = replacement.replace("BUG", f'is_mutant("{name}")').replace("OLD", old)
        texts[file] = texts[file].replace(old, new)
    output.write_text(PROLOGUE + "".join(texts.values()))


if __name__ == "__main__":
    main()
