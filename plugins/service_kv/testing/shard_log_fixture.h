// One state machine that applies commands one at a time, and keeps them for a replay.
#ifndef GREY_SERVICE_KV_SHARD_LOG_FIXTURE_H_
#define GREY_SERVICE_KV_SHARD_LOG_FIXTURE_H_

#include <string>
#include <vector>

#include "shard/lease_command.h"
#include "shard/txn_steps.h"
#include "testing/event_text.h"
#include "testing/state_machine_fixture.h"

namespace grey::kv {

struct ShardLogTest : StateMachineTest {
  struct LoggedEntry {
    Buffer command;
    uint64_t term;
    uint64_t timestamp_ms;
  };

  static TxnOperation put_of(std::string_view key, std::string_view value,
                             const LeaseId& lease = kNoLease) {
    return {.verb = TxnVerb::put, .key = view_of(key), .value = view_of(value), .lease = lease};
  }
  static TxnOperation erase_of(std::string_view key) { return {TxnVerb::erase, view_of(key)}; }
  static TxnOperation get_of(std::string_view key) { return {TxnVerb::get, view_of(key)}; }
  static TxnOperation touch_of(std::string_view key, uint64_t ttl_ms) {
    return {.verb = TxnVerb::touch, .key = view_of(key), .ttl_ms = ttl_ms, .most = 1000};
  }
  static TxnId txn_id(uint64_t birth) { return {2, 77, birth}; }
  static TxnPart part_of(CommandType type, uint64_t birth, std::vector<TxnOperation> then) {
    TxnPart part;
    part.type = type;
    part.id = txn_id(birth);
    part.home = 1;
    part.shards = 3;
    part.program.then = std::move(then);
    return part;
  }

  Status apply_entries(const std::vector<CommittedEntry>& entries) {
    Result later;
    const Status status =
        machine->apply(entries.data(), static_cast<uint32_t>(entries.size()), &later);
    if (status.code != StatusCode::would_block) return status;
    EXPECT_TRUE(world.run_until([&] { return later.calls != 0; }));
    return later.status;
  }
  // Leaves the command's result in `reply`.
  KvCode propose(const Buffer& command) {
    TestProposal proposal;
    log.push_back({command, term, now_ms});
    EXPECT_TRUE(apply_entries({{++index, term, now_ms, command.ref(), &proposal}}).ok());
    reply = proposal.value;
    return proposal.code;
  }
  KvCode write(std::string_view key, std::string_view value, uint64_t ttl_ms = 0) {
    return propose(
        encode_command({.key = view_of(key), .value = view_of(value), .ttl_ms = ttl_ms}));
  }
  KvCode remove(std::string_view key) {
    return propose(encode_command({.type = CommandType::erase, .key = view_of(key)}));
  }
  KvCode commit(std::vector<TxnOperation> then) {
    return propose(encode_txn_part(part_of(CommandType::commit, 0, std::move(then))));
  }
  KvCode lock(uint64_t birth, std::vector<TxnOperation> then) {
    return propose(encode_txn_part(part_of(CommandType::prepare, birth, std::move(then))));
  }
  void resolve(const std::vector<uint64_t>& births, Branch branch = Branch::then) {
    TxnList list;
    for (const uint64_t birth : births) list.items.push_back({txn_id(birth), branch});
    propose(encode_txn_list(list));
  }
  LeaseResult step(LeaseVerb verb, const LeaseId& id, uint64_t amount = 0,
                   const std::string& identity = "") {
    propose(encode_lease_steps({{verb, id, amount, identity}}));
    std::vector<LeaseResult> results;
    EXPECT_TRUE(decode_lease_results(reply.view(), &results));
    return results.at(0);
  }
  void open_area(std::string_view prefix) { propose(encode_area_command({prefix, limits})); }
  void pass(uint64_t ms) { propose(encode_time(machine->time() + ms)); }

  std::vector<DueKey> find_due() {
    std::optional<std::vector<DueKey>> found;
    machine->find_due(0, machine->time(), [&](Status status, std::vector<DueKey> due, ShardTime) {
      EXPECT_TRUE(status.ok());
      found = std::move(due);
    });
    EXPECT_TRUE(world.run_until([&] { return found.has_value(); }));
    return found.value_or(std::vector<DueKey>{});
  }
  void sweep(const std::vector<DueKey>& due) { propose(encode_sweep(machine->time(), due)); }
  // Sweeps until nothing is due, and returns the number of sweeps.
  int sweep_all() {
    int sweeps = 0;
    for (auto due = find_due(); !due.empty() && sweeps < 100; due = find_due(), ++sweeps)
      sweep(due);
    return sweeps;
  }

  AllItems::Content records(std::string_view prefix) {
    AllItems::Content found = content(1);
    std::erase_if(found, [prefix](const auto& item) { return !item.first.starts_with(prefix); });
    return found;
  }
  // The encoded change sets of an area, as the engine has them.
  std::vector<std::string> stored_sets(std::string_view prefix) {
    const Area* area = machine->history().table().find(prefix);
    if (!area) return {};
    std::vector<std::string> sets(1);
    for (const auto& [key, piece] : records(history_piece_key(area->number, 0).substr(0, 3))) {
      sets.back() += piece.substr(1);
      if (piece.front() == 0) sets.emplace_back();
    }
    sets.pop_back();
    return sets;
  }
  // It borrows the bytes.
  static ChangeSet decoded(const std::string& bytes) {
    ChangeSet set;
    EXPECT_TRUE(decode_change_set(view_of(bytes), &set));
    return set;
  }
  // One line for each change set.
  Lines history(std::string_view prefix) {
    Lines lines;
    for (const std::string& bytes : stored_sets(prefix)) {
      std::string& line = lines.emplace_back();
      const ChangeSet set = decoded(bytes);
      for (const KvEvent& event : set.events) line += (line.empty() ? "" : ", ") + describe(event);
    }
    return lines;
  }

  HistoryLimits limits{1 << 30, 3'600'000};
  uint64_t term = 1;
  std::vector<LoggedEntry> log;
  Buffer reply;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_LOG_FIXTURE_H_
