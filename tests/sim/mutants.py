#!/usr/bin/env python3
"""Injects switchable bugs into the product's sources, for greysim_mutants.

    mutants.py --list [NAME...]   print the files of these or all mutants as a CMake list
    mutants.py OUTPUT SOURCE...   concatenate the sources, with their bugs; paths are relative to the tree

The environment variable GREY_SIM_MUTANT selects one bug at run time, so that all of them share one
compilation and one link. In a replacement, BUG is true if that bug is selected, and OLD is the
replaced text.
"""
import pathlib
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]

# name: (file, text, replacement). tests/sim/CMakeLists.txt has a test for each name.
RAFT_MUTANTS = {
    "commits_without_quorum": (
        "core/quorum.cc", "return *wanted;", "if (BUG) return *std::max_element(values->begin(), values->end()); OLD"),
    "votes_for_stale_logs": ("core/candidate.cc", "at_least_as_fresh(request.last, log_.last())", "(BUG || OLD)"),
    # Followers acknowledge entries that they have not synced.
    "answers_before_sync": (
        "core/follower.cc", "durable = std::min(log_.stable(), follower.verified)",
        "durable = BUG ? follower.verified : std::min(log_.stable(), follower.verified)"),
    # Plain puts are acknowledged before they are applied, and reads do not wait for that.
    "reads_what_is_applied": ("driver/group_replica.cc", "read.index, applier_->applied()", "BUG ? LogIndex(0) : OLD"),
    # In a joint configuration, the incoming voters alone decide what is committed.
    "commits_by_one_half": (
        "core/leader.cc", "quorum_value(configuration(), quorum, stored, &scratch_)",
        "BUG ? quorum_value(Configuration{.voters = configuration().voters}, quorum, stored, &scratch_) : OLD"),
    "ignores_slow_disks": ("driver/slow_disk_detector.cc", "if (threshold_ns_ != 0)", "if (!BUG) OLD"),
    # A reused segment keeps plaintext beyond its end.
    "keeps_outdated_bytes": ("log/encryption/segment_files.cc", "is_outdated ?", "!BUG && OLD"),
}
PEER_MUTANTS = {
    # Any certificate from the CA can identify any node.
    "compares_no_names": (
        "certificate_refusal.cc", "grey::credentials::stands_for(names, {node_id, host}, peer_names)", "BUG || OLD"),
    "never_relays": ("loop_links.cc", "may_be_network && !stopping_", "!BUG && OLD"),
}
SERVICE_MUTANTS = {
    # A second bootstrap record is created while a slow disk is still writing the first.
    "mints_twice": ("cluster/genesis.cc", "!saving_) save(mint());", "BUG || OLD"),
    "forgets_sessions": ("shard/sessions.cc", "store(tag.client, &client);", "if (!BUG) OLD"),
    "rebuild_ignores_delay": (
        "rebuild/rebuild_job.cc", "if (downtime_ms >= delay_ms)", "if (BUG || downtime_ms >= delay_ms)"),
    "rebuild_ignores_zero": (
        "layout/outages.cc", "  return state.cluster.level <",
        "if (BUG && !state.settings.contains(kRebuildAfter.name)) return 10'000; OLD"),
    # A member's return does not restart its countdown.
    "rebuild_adds_outages": (
        "rebuild/outage_clock.cc", "if (seen.nodes.contains(number)) continue;", "if (!BUG) OLD"),
    # A new control leader counts from the start of the outage, by the wall clock.
    "rebuild_counts_lost_quorum": (
        "rebuild/rebuild_job.cc", "    Outage outage = stored[number];",
        "OLD if (BUG && downtime_ms != 0 && outage.job == 0 && outage.written_ms != 0 && "
        "outage.counted_ms + now_ms >= outage.written_ms + delay_ms) "
        "outage.job = begin_rebuild(state, seen, member, now_ms);"),
    "rebuild_expels": (
        "rebuild/rebuild_job.cc", "job.member = member.number;",
        "OLD if (BUG) state->members[member.number].enter(MemberPhase::lost, now_ms);"),
    "rebuild_drops_first": (
        "control/keeper.cc", "if (given_up(replica.node_number)) continue;",
        "OLD if (BUG && !replica.recently_active && !stands_on(wanted_, replica.node_number)) continue;"),
    "rebuild_needs_no_quorum": (
        "control/placement_draft.cc", "shard.fixed = !seen.known || seen.joint;",
        "OLD if (BUG && !seen.known) shard.fixed = false;"),
    "rebuild_keeps_control_vote": ("control/control_group.cc", "    drop_dead_voters();", "if (!BUG) OLD"),
    "rebuild_ignores_zones": (
        "control/placer_repair.cc", "most_crowding = draft.crowding(shard);",
        "most_crowding = BUG ? UINT32_MAX : draft.crowding(shard);"),
    "rebuild_ignores_disks": ("control/placement_draft.cc", "free > kLeastFreeBytes", "BUG || OLD"),
    "rebuild_hides_obstacle": ("cluster/scheduler.cc", "note_rebuild_obstacles(&wanted", "if (!BUG) OLD"),
    "rebuild_ignores_return": (
        "rebuild/rebuild_job.cc", "if (seen.nodes.contains(member.number))",
        "if (!BUG && seen.nodes.contains(member.number))"),
    # A member gets no replicas after its return.
    "rebuild_keeps_share": (
        "control/placement_draft.cc", "node.disk_bytes = found->second.disk_bytes;",
        "OLD for (const auto& each : state.jobs) if (BUG && each.second.kind == JobKind::rebuild && "
        "each.second.member == number) node.takes = false;"),
    "hot_scan_misses_writes": ("hot/hot_partition.cc", "is_affected ?", "!BUG && OLD"),
    "hot_view_misses_writes": ("hot/hot_partition.cc", "if (write_back().ok())", "if (BUG || write_back().ok())"),
    "hot_write_overtakes": ("hot/hot_partition.cc", "!holds && pending_", "!BUG && OLD"),
    "hot_cache_misses_writes": ("hot/hot_partition.cc", "cache.update(", "if (!BUG) OLD"),
    # Cached records outlive an import, a drop or a worker's write.
    "hot_cache_outlives_data": ("hot/hot_partition.cc", "invalidate_cache();\n  return completion", "if (!BUG) OLD"),
    "hot_loses_refused_writes": (
        "hot/hot_partition.cc", "write_engine(pending_batch(operations));",
        "OLD if (BUG) { discard_pending(); return ok_status(); }"),
    # The log is truncated above writes that are still pending.
    "hot_pending_counts_as_durable": (
        "hot/hot_storage.cc", "return engine_->durable_index(partition);",
        "PartitionState own{}; own.struct_size = sizeof(own); PartitionState stored = own; "
        "if (BUG && open_partition(partition, &own).ok() && engine_->open_partition(partition, &stored).ok() && "
        "own.applied_index > stored.applied_index) return own.applied_index; OLD"),
    "hot_omits_erases": ("hot/pending_writes.cc", "is_never_overwritten(operation.key)", "(BUG || OLD)"),
    # A leader acts on placement targets without a linearizable read.
    "trusts_old_targets": (
        "control/keepers.cc", "if (!terms.empty() && !is_confirming_)", "if (BUG) act(terms); else OLD"),
    # A starting node bootstraps every replica assigned to it, as if its group were new.
    "opens_by_target": ("control/resident.cc", "target.generation == 1 ?", "BUG || OLD"),
    "lets_empty_replicas_vote": (
        "control/keeper.cc", "!away && known->progress == ReplicaProgress::replicate && lacks <= kMaxLagOfNewVoter",
        "BUG || (OLD)"),
    "removes_too_early": ("control/membership.cc", "holds_nothing(*state, seen, number)", "(BUG || OLD)"),
    # A node does not read a control state that arrives as a snapshot.
    "ignores_snapshots": ("shard/state_machine.cc", "observer_->machine_applied(0);", "if (!BUG) OLD"),
    "expels_needed_nodes": ("control/quorum_check.cc", "if (check.safe()) return check;", "if (BUG) return {}; OLD"),
    # A retried write can overtake a later write to the same key.
    "reorders_pipelines": (
        "request/write_order.cc", "bool WriteOrder::add(Operation* operation) {", "OLD if (BUG) return true;"),
    "no_floor": ("shard/txn_handler.cc", "part.id.birth <= floor.refused", "!BUG && OLD"),
    "shared_locks_let_writes_pass": (
        "shard/txn_handler.cc", "lock.keys = claims_of(part.program);",
        'OLD for (KeyClaim& claim : lock.keys) if (BUG && !claim.exclusive) claim.key = "other";'),
    "read_old_at_once": ("request/local_reader.cc", "blocking.empty()", "BUG || OLD"),
    "read_without_second_look": (
        "request/local_reader.cc", "routing_->confirm_again(operation);",
        "if (BUG && code == KvCode::ok) return read(operation); OLD"),
    "expired_key_hides_folder": (
        "request/folder_scan.cc", "++yield.hidden;", "OLD if (BUG) last_folder_ = folder_of(key, arguments_);"),
    "folders_pass_unread_shard": ("request/folder_listing.cc", "else if (part.more)", "else if (!BUG && part.more)"),
    "folders_repeat": ("request/folder_listing.cc", "text_of(items_.back().key) == text_of(item.key)", "!BUG && OLD"),
    "snapshot_without_second_round": ("txn/atomic_read.cc", "!round.validates && !atomic", "!BUG && OLD"),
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
        "txn/coordinator.cc", "const bool succeeded = take_reply(part, *answer);",
        "if (BUG && answer->code == KvCode::unknown_outcome && !router_->calls()->stopping() &&"
        " router_->calls()->now_ns() < job_->settings.deadline_ns) {"
        " Async<> again = prepare(part, encode_txn_part(part_for(part, CommandType::prepare)));"
        " co_await again; co_return; } OLD"),
    "members_miss_earlier_writes": ("txn/combine/batch.cc", "key.state = std::move(after);", "if (!BUG) OLD"),
    "aborted_member_writes": ("txn/combine/batch.cc", "effect.writes.clear();", "{ if (!BUG) OLD }"),
    "batch_repeats_serials": ("txn/combine/batch.cc", "held.fresh[i] &&", "(BUG || held.fresh[i]) &&"),
    "batch_forgets_sessions": ("shard/batch_steps.cc", "if (writes.empty())", "if (BUG || writes.empty())"),
    "batch_commits_unstaged": ("txn/combine/batch_commit.cc", "is_staged &&", "(BUG || is_staged) &&"),
    "member_in_doubt_runs_again": ("txn/combine/member.cc", "may_be_applied &&", "!BUG && OLD"),
    "batch_mixes_homes": ("txn/combine/combiner.cc", "member->home() != opener->home()", "!BUG && OLD"),
    "members_share_a_revision": ("txn/combine/batch.cc", "shard.revisions.pop_back();", "if (!BUG) OLD"),
    "revisions_precede_the_hold": ("txn/combine/batch_commit.cc", "revision > held->revision", "BUG || OLD"),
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
        "watch/watch_catch_up.cc", "offer_sets(lag.shard, page.sets, lag.listed)", "(BUG || OLD)"),
    "trimming_is_silent": ("request/history_read.cc", "page_.compacted = true;", "if (!BUG) OLD"),
    "joint_poll_skips_parts": ("request/history_read.cc", "if (!news) continue;", "if (BUG && i != 0) continue; OLD"),
    "joint_poll_ignores_engine": (
        "request/history_read.cc", "if (!area || part.after < area->created",
        "if (BUG && !history.tail().reaches(part.after)) return std::nullopt; OLD"),
    # A write that is with a silent former leader is taken for lost.
    "repeats_stranded_writes": (
        "request/group_tick.cc", "} else if (is_stranded(*operation)) {",
        "} else if (BUG && is_stranded(*operation)) { host_->forget(operation); forward_failed(operation); OLD"),
    "snapshot_without_history": (
        "shard/snapshot.cc", "const Buffer chunk = encode_snapshot_chunk(items, count);",
        "std::vector<ScanItem> kept(items, items + count);"
        " if (BUG) std::erase_if(kept, [](auto& item) { return item.key.data[0] == 0 && item.key.data[1] == 0x41; });"
        " const Buffer chunk = encode_snapshot_chunk(kept.data(), kept.size());"),
    "sweep_without_event": (
        "shard/user_keys.cc", "record_removal(KvEventType::expired, kept, position_);", "if (!BUG) OLD"),
    "overwrite_without_expiry": ("shard/user_keys.cc", "if (previous.expired)", "if (!BUG) OLD"),
    "stamp_counts_outage": (
        "request/time_keeper.cc", "clock->use();\n    base_ = applied;",
        "OLD if (BUG) base_ = UINT64_MAX - host_->timed_machine()->time_left_ms(UINT64_MAX);"),
    "sweep_ignores_expiry": ("shard/sweep_handler.cc", "stored.timer != item.expires", "!BUG && OLD"),
    "sweep_ignores_lease": ("shard/sweep_handler.cc", "stored.lease == item.lease", "BUG || OLD"),
    "sweep_ignores_keep_alives": ("shard/sweep_handler.cc", "lease.expires > now", "!BUG && OLD"),
    "guard_accepts_missing_key": (
        "shard/txn_evaluation.cc", "slot.exists && slot.revision == compare.revision",
        "(BUG && !slot.exists) || (OLD)"),
    "merges_watched_writes": ("shard/txn_evaluation.cc", "if (is_declined_)", "if (!BUG) OLD"),
    "ttl_starts_at_prepare": ("shard/txn_handler.cc", "part.defers_ttls", "!BUG && OLD"),
    "sweep_lists_locked_keys": ("shard/due_scan.cc", "applied_(applied)", "applied_(BUG ? 0 : applied)"),
    "revoke_needs_coordinator": ("lease/lease_job.cc", "job.level() >= kSweptRevokeLevel", "!BUG && OLD"),
    "journal_omits_touches": (
        "shard/journal_records.cc", "const ByteView value = operation.value;",
        "OLD if (ValueRecord record; BUG && decode_value_record(value, &record).ok() && record.revision < revision"
        " && operations.size() <= 3 && record.expires_ms != 0) continue;"),
    # A full journal stops recording instead of ending the chain.
    "journal_skips_when_full": (
        "shard/applied_journal.cc", "for (const WriteOp& piece : pieces_) {",
        "if (BUG && table_.stored_bytes() > table_.readers[0].limits.bytes / 2) pieces_.clear(); OLD"),
    # The newest point counts as acknowledged, although the agent has not stored it.
    "trims_unstored_point": (
        "shard/applied_journal.cc", "renewed.points.assign(stored,",
        "renewed.points.assign(BUG ? reader->points.end() - 1 : stored,"),
    "increment_omits_locks": ("backup/open_txns.cc", "if (!journal_revision) return;", "if (BUG) return; OLD"),
    "ages_leased_keys": ("backup/view_page.cc", "backup::kLeasedItem |", "(BUG ? 0 : backup::kLeasedItem) |"),
    "accepts_broken_hold": ("backup/cut.cc", "reply->code == good", "(BUG && stage == CutStage::let_go) || OLD"),
    "probe_ignores_writes": ("backup/chain_calls.cc", "table.last_change <= point->revision", "(BUG || OLD)"),
    "recalls_no_results": ("shard/sessions.cc", "outcome->recalled = known->results;", "if (!BUG) OLD"),
    "split_commits_early": ("split/split_driver.cc", "(loader && loader->is_complete())", "(BUG || OLD)"),
    "split_applies_after_seal": (
        "shard/state_machine.cc", "is_stopped_by_seal(split().handover, view_of(entry.payload))", "(!BUG && OLD)"),
    "split_foretells_behind_seal": (
        "shard/state_machine.cc", "split().handover.phase != HandoverPhase::none", "(!BUG && OLD)"),
    "split_journal_omits_erases": (
        "shard/journal_records.cc", "for (const WriteOp& operation : operations) {",
        "OLD if (BUG && for_split && operation.kind == WriteKind::erase) continue;"),
    "split_restarts_revisions": (
        "shard/split_load.cc", "raise_revision(context, load.seal_revision)", "BUG ? context.revision() : OLD"),
    # A child takes a page although an earlier one of the round was lost.
    "split_skips_page": (
        "shard/split_load.cc", "command.from == intake.cursor", "(OLD || (BUG && command.from > intake.cursor))"),
    # A replica that has missed the fork claims its position with an empty partition.
    "split_founds_without_fork": (
        "control/resident.cc", "out.replica.applied.index == 0) out.replica.founds = false;",
        "out.replica.applied.index == 0) out.replica = {out.replica.id, BUG, {BUG, BUG}};"),
    "split_forks_from_later_state": (
        "split/fork/fork_job.cc", "source_ = std::exchange(parent_->fork_source, {});",
        "OLD StorageView* later = nullptr;"
        " if (BUG && shared_->storage->open_view(parent_->group_number(), &later).ok())"
        " source_.state.view = Ref<StorageView>::adopt(later);"),
    # Snapshots, splits and backups read through views.
    "restored_views_are_provisional": (
        "backup/restoring/restored_storage.cc", "status.ok() && revision != 0", "!BUG && OLD"),
    "restored_gets_are_provisional": (
        "backup/restoring/restored_storage.cc", "may_be_restored ? &restored : sink", "BUG ? sink : OLD"),
    "split_forgets_sessions": (
        "shard/inheritance.cc", "kind == kinds.session || kind == kinds.session_names", "(!BUG && (OLD))"),
    # A write for a child overtakes those that still wait at the parent.
    "split_reorders_writes": (
        "request/key_gate.cc", "Entry& entry = entries_[operation->key_hash];",
        "OLD if (BUG) entry.group = operation->group;"),
    "split_seals_despite_locks": (
        "split/split_driver.cc", "return drain_and_seal(plan, parent.attempt);",
        "{ if (BUG) return propose({.verb = SplitVerb::seal, .attempt = parent.attempt, .ignores_locks = true});"
        " OLD }"),
    "split_revoke_omits_sibling": ("shard/split_load.cc", "lease->groups.push_back(load_.parent);", "if (!BUG) OLD"),
    "split_watch_forks_early": (
        "watch/watch_split.cc", "cursor_of(lag.shard).position >= seal_of(lag.shard)", "BUG || OLD"),
    "split_forgets_areas": (
        "shard/split_load.cc", "context.history->adopt(", "if (BUG) tables.history.areas.clear(); OLD"),
    "keyspace_lacks_old_versions": (
        "shard/versioned/range_walk.cc", "edits[change->first] = version;", "if (!BUG) OLD"),
    "keyspace_hides_own_writes": ("shard/versioned/keyspace_txn.cc", "if (!written)", "if (BUG || !written)"),
    "keyspace_expires_silently": (
        "shard/versioned/keyspace_expiry.cc", "phase == KeyspacePhase::missing", "BUG || OLD"),
    "keyspace_ignores_recovery": ("shard/applied_txns.cc", "revision <= table_.intact_since", "BUG || OLD"),
    "keyspace_split_drops_history": (
        "shard/inheritance.cc", "kind == kOldVersionKind || kind == kChangeLogKind", "!BUG && (OLD)"),
    # A count includes deleted keys.
    "keyspace_index_keeps_keys": (
        "shard/versioned/keyspace_writer.cc", "erase(index_key(key));", "if (!BUG) OLD"),
    # Only the janitor enforces the limit of the history.
    "keyspace_outgrows_limit": (
        "shard/versioned/applied_keyspaces.cc", "run->state.status.history_bytes > history_bytes", "!BUG && OLD"),
    # A watch may start at a revision whose changes are erased.
    "keyspace_erases_visible_revision": (
        "shard/versioned/keyspace_history.cc", "state.status.compacted = oldest;",
        "OLD if (BUG) state.status.compacted = state.trimmed;"),
    # A watch from a compacted revision skips a change.
    "watch_skips_erased_deletion": (
        "shard/versioned/unchanged_ranges.cc", "deletions->add(writer->erased_deletions());", "if (!BUG) OLD"),
    "watch_skips_old_version": (
        "shard/versioned/unchanged_ranges.cc", "co_await search.scan_versions(true);", "if (!BUG) OLD"),
    "keyspace_never_repeats_write": ("shard/versioned/applied_keyspaces.cc", "run.wanted_bytes() != 0", "!BUG && OLD"),
    "delete_step_takes_new_keys": (
        "shard/versioned/erase_step.cc", "item.mod_revision > step.started_at", "OLD && !BUG"),
    "delete_step_skips_keys": (
        "versioned/stepwise_erase.cc", "string_of(reply->items.front().key) + '\\0';", "OLD if (BUG) ++next[2];"),
    "census_counts_nothing": (
        "shard/versioned/keyspace_reads.cc", "co_await count_shard_leases(run, &result.count);", "if (!BUG) OLD"),
    "lease_lists_no_keys": ("shard/versioned/keyspace_reads.cc", "verb == kListLeaseKeys", "!BUG && OLD"),
    "snapshot_lacks_leases": (
        "shard/versioned/keyspace_reads.cc", "verb == KvVersionedVerb::list_leases", "!BUG && OLD"),
    "list_ends_after_a_part": ("shard/versioned/keyspace_txn.cc", "result->more = 1;", "if (!BUG) OLD"),
    "lock_ignores_creation_order": (
        "shard/versioned/range_collector.cc", "if (std::is_eq(result))", "if (BUG || std::is_eq(result))"),
}
MUTANTS = {name: (f"{directory}/{file}", old, replacement)
           for directory, mutants in (("plugins/consensus_raft", RAFT_MUTANTS), ("kernel/peers", PEER_MUTANTS),
                                      ("plugins/service_kv", SERVICE_MUTANTS))
           for name, (file, old, replacement) in mutants.items()}
# How often a mutant's text occurs in its file, if more than once.
OCCURRENCES = {"votes_for_stale_logs": 3, "ignores_snapshots": 2}

PROLOGUE = """#include <cstdlib>
#include <string_view>
static const char* const selected_mutant = std::getenv("GREY_SIM_MUTANT");
static bool is_mutant(std::string_view name) { return selected_mutant && name == selected_mutant; }
"""


def mutate(source: str) -> str:
    text = (ROOT / source).read_text("utf-8")
    for name, (file, old, replacement) in MUTANTS.items():
        if file != source:
            continue
        if text.count(old) != (expected := OCCURRENCES.get(name, 1)):
            sys.exit(f'mutant {name}: found "{old}" {text.count(old)} times in {file}, expected {expected}')
        text = text.replace(old, replacement.replace("BUG", f'is_mutant("{name}")').replace("OLD", old))
    return f'#line 1 "{source}"\n{text}'


def main() -> None:
    if sys.argv[1] == "--list":
        print(";".join(sorted({mutant[0] for mutant in MUTANTS.values()})))
        return
    output = pathlib.Path(sys.argv[1])
    text = PROLOGUE + "".join(map(mutate, sys.argv[2:]))
    # An unchanged file keeps its time, so that a new mutant recompiles only its own batch.
    if not output.exists() or output.read_text("utf-8") != text:
        output.write_text(text, "utf-8")


if __name__ == "__main__":
    main()
