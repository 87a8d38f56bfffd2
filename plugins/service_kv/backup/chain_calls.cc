#include "backup/chain_calls.h"

#include <algorithm>
#include <memory>
#include <span>
#include <utility>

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

// Sends one operation to every shard, and to the children of those that split meanwhile.
class ChainCall final : public std::enable_shared_from_this<ChainCall> {
 public:
  using Judge = std::function<ChainOutcome(const Operation&)>;

  ChainCall(Router* router, OperationKind kind, Buffer payload, Judge judge,
            std::function<void(ChainOutcome)> done)
      : router_(router),
        kind_(kind),
        payload_(std::move(payload)),
        judge_(std::move(judge)),
        done_(std::move(done)) {}

  void start() { call(router_->map().live()); }

 private:
  void call(std::span<const uint32_t> groups) {
    const uint64_t deadline_ns = router_->own_loop()->now_ns() + kChainCallNs;
    missing_ += groups.size();
    for (const uint32_t group : groups) {
      router_->calls()->call(
          {kind_, group, payload_, deadline_ns},
          [self = shared_from_this()](const Operation& answer) { self->replied(answer); });
    }
  }

  void replied(const Operation& answer) {
    if (answer.code == kMoved) {
      call(router_->map().heirs_of(answer.group));
    } else if (answer.code == KvCode::ok) {
      add_chain_outcome(&outcome_, judge_(answer));
    } else {
      const std::string why = *answer.message ? answer.message : usual_message(answer.code);
      const std::string shard = std::to_string(shard_of_group(answer.group));
      add_chain_outcome(&outcome_, {answer.code, "shard " + shard + ": " + why});
    }
    if (--missing_ == 0) done_(std::move(outcome_));
  }

  Router* const router_;
  const OperationKind kind_;
  const Buffer payload_;
  const Judge judge_;
  const std::function<void(ChainOutcome)> done_;
  size_t missing_ = 0;
  ChainOutcome outcome_{.unchanged = true};
};

void call_every_shard(Router* router, OperationKind kind, const Buffer& payload,
                      ChainCall::Judge judge, std::function<void(ChainOutcome)> done) {
  std::make_shared<ChainCall>(router, kind, payload, std::move(judge), std::move(done))->start();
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

void probe_chain(Router* router, const JournalMark& mark, std::function<void(ChainOutcome)> done) {
  const std::string key = journal_table_key();
  const std::string end = key + '\0';
  const uint64_t now_ms = router->host()->clock()->wall_ms();
  call_every_shard(
      router, OperationKind::records, encode_record_scan({view_of(key), view_of(end), 1}),
      [mark, now_ms](const Operation& answer) { return judge_journal(answer, mark, now_ms); },
      std::move(done));
}

void close_chain(Router* router, const JournalId& chain, std::function<void(ChainOutcome)> done) {
  call_every_shard(
      router, OperationKind::close_journal, encode_journal_close(chain),
      [](const Operation&) { return ChainOutcome{}; }, std::move(done));
}

}  // namespace grey::kv
