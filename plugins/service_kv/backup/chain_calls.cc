#include "backup/chain_calls.h"

#include <algorithm>
#include <functional>
#include <span>
#include <utility>
#include <vector>

#include "grey/glue/crc32c.h"
#include "layout/placement.h"
#include "request/record_scan.h"
#include "txn/level_wait.h"

namespace grey::kv {
namespace {

constexpr uint64_t kChainCallNs = 2'000'000'000;
constexpr uint64_t kShortestChainPauseMs = 10;
constexpr uint64_t kLongestChainPauseMs = 5'000;
constexpr uint64_t kLongestChainRetentionMs = uint64_t{30} * 24 * 3'600'000;
constexpr uint64_t kChainRenewalsPerRetention = 4;
constexpr uint64_t kIdleJournalBytes = 1 << 20;  // a larger one is worth a point that trims it

JournalId journal_id_at(const uint8_t* bytes) {
  WireReader reader({bytes, sizeof(JournalId)});
  return read_journal_id(&reader);
}

// An ended chain outranks other failures, because retrying cannot help it.
void add_chain_outcome(ChainOutcome* all, ChainOutcome one) {
  all->unchanged = all->unchanged && one.unchanged;
  const bool outranks = one.code == KvCode::condition_failed && all->code != one.code;
  if (one.code != KvCode::ok && (all->code == KvCode::ok || outranks)) *all = std::move(one);
}

// Sends one operation to shards, and to the children of those that split meanwhile.
struct ChainCall {
  Async<> ask_all(std::span<const uint32_t> groups) {
    std::vector<Async<>> shards;
    for (const uint32_t group : groups) shards.push_back(ask(group));
    return when_all(std::move(shards));
  }

  Async<> ask(uint32_t group) {
    const InternalCall call{kind, group, payload, router->own_loop()->now_ns() + kChainCallNs};
    const ShardReply reply = co_await router->calls()->ask_shard(call);
    if (reply->code == kMoved) {
      co_await ask_all(router->map().heirs_of(group));
    } else if (reply->code == KvCode::ok) {
      add_chain_outcome(&outcome, judge(*reply));
    } else {
      const std::string why = *reply->message ? reply->message : usual_message(reply->code);
      const std::string shard = std::to_string(shard_of_group(group));
      add_chain_outcome(&outcome, {reply->code, "shard " + shard + ": " + why});
    }
  }

  Router* router;
  OperationKind kind;
  Buffer payload;
  std::function<ChainOutcome(const Operation&)> judge;
  ChainOutcome outcome{.unchanged = true};
};

Async<ChainOutcome> call_every_shard(ChainCall call) {
  co_await call.ask_all(call.router->map().live());
  co_return call.outcome;
}

// An idle chain still needs a point now and then, or the shard's next entry would end it.
ChainOutcome judge_journal(const Operation& answer, const JournalMark& mark, uint64_t now_ms) {
  RecordPage page;
  JournalTable table;
  if (!decode_record_page(answer.value.view(), &page) ||
      (!page.items.empty() && !decode_journal_table(page.items.front().value, &table).ok())) {
    return {KvCode::internal, "shard " + std::to_string(shard_of_group(answer.group)) +
                                  ": its change journal cannot be read; run greyctl doctor"};
  }
  const JournalReader* reader = table.find(mark.reader);
  const JournalPoint* point = reader ? reader->find(mark.after) : nullptr;
  if (!point) return missing_point(mark, shard_of_group(answer.group));
  const uint64_t idle_ms = now_ms - std::min(now_ms, reader->renewed_ms);
  const bool is_small = point->offset - reader->acknowledged().offset <= kIdleJournalBytes;
  return {.unchanged = table.last_change <= point->revision && is_small &&
                       reader->limits == mark.limits &&
                       point->rules_checksum == mark.rules_checksum &&
                       idle_ms < reader->limits.retention_ms / kChainRenewalsPerRetention};
}

}  // namespace

ChainOutcome check_chain_request(const KvChainRequest& request, const ControlState& control) {
  const bool marks = request.verb == KvChainVerb::start || request.verb == KvChainVerb::advance;
  if (request.verb > KvChainVerb::close) return {KvCode::bad_request, "unknown operation"};
  if ((marks && journal_id_at(request.chain) == kNoJournalId) ||
      (request.verb == KvChainVerb::advance && journal_id_at(request.after) == kNoJournalId)) {
    return {KvCode::bad_request, "the id of a chain or a restore point must not be all zeros"};
  }
  if (journal_id_at(request.chain) == kSplitReader) {
    return {KvCode::bad_request, "this chain id is reserved; choose a random one"};
  }
  if (request.verb != KvChainVerb::close && (request.max_pause_ms < kShortestChainPauseMs ||
                                             request.max_pause_ms > kLongestChainPauseMs)) {
    return {KvCode::bad_request, "the longest write pause must be between 10ms and 5s"};
  }
  if (marks && (request.limit_bytes == 0 || request.retention_ms == 0 ||
                request.retention_ms > kLongestChainRetentionMs)) {
    return {KvCode::bad_request,
            "a chain's limit must be above 0, and its retention at most 30 days"};
  }
  if (control.cluster.level >= kJournalLevel) return {};
  const uint32_t expected = expected_level(control);
  if (expected == 0 || expected >= kJournalLevel) {
    return {KvCode::no_quorum, "the cluster is changing its feature level; retry"};
  }
  return {KvCode::not_implemented,
          "continuous backup requires feature level 4; upgrade all nodes, then run greyctl cluster "
          "finalize"};
}

JournalMark journal_mark_of(const KvChainRequest& request, const std::string& access_rules) {
  const bool advances = request.verb == KvChainVerb::advance;
  return {journal_id_at(request.chain),
          advances ? journal_id_at(request.after) : kNoJournalId,
          {request.limit_bytes, request.retention_ms},
          crc32c(view_of(access_rules))};
}

ChainOutcome missing_point(const JournalMark& mark, uint32_t shard) {
  if (mark.after == kNoJournalId) {
    return {
        KvCode::condition_failed,
        "cannot start continuous backup: the cluster already has " +
            std::to_string(kMaxJournalReaders) +
            " chains. Retire a repository, or end all chains with DELETE /v1/snapshot/chains/all"};
  }
  return {KvCode::condition_failed,
          "the chain has ended: shard " + std::to_string(shard) +
              " no longer has the changes since that restore point. The agent was absent or too "
              "slow, a disk ran low, the shard was recovered, or another agent has gone ahead"};
}

Async<ChainOutcome> probe_chain(Router* router, const JournalMark& mark) {
  const std::string key = journal_table_key();
  const std::string end = key + '\0';
  const uint64_t now_ms = router->host()->clock()->wall_ms();
  return call_every_shard(
      {router, OperationKind::records, encode_record_scan({view_of(key), view_of(end), 1}),
       [mark, now_ms](const Operation& answer) { return judge_journal(answer, mark, now_ms); }});
}

Async<ChainOutcome> close_chain(Router* router, const JournalId& chain) {
  return call_every_shard({router, OperationKind::close_journal, encode_journal_close(chain),
                           [](const Operation&) { return ChainOutcome{}; }});
}

}  // namespace grey::kv
