#include "txn/combine/combiner.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <numeric>
#include <utility>

#include "txn/combine/batch_commit.h"
#include "txn/combine/hot_keys.h"

namespace grey::kv {
namespace {

// Of one loop's combiner, whether they wait or run.
constexpr size_t kMaxCombinerClaims = 16384;
constexpr uint64_t kMaxCombinerBytes = 4 << 20;
constexpr size_t kMaxRunningBatches = 16;
constexpr size_t kMaxClaimsPerBatch = 512;
constexpr uint64_t kStepsPerBatch = 3;
constexpr uint64_t kCombinerTickNs = 50'000'000;
constexpr uint64_t kBatchBackoffNs = 2'000'000;
constexpr uint32_t kBatchBackoffDoublings = 6;

size_t hash_of_claim(const KeyClaim& claim) {
  return std::hash<std::string_view>{}(claim.key);
}

// For each member, the index of the oldest one that conflicts connect it with.
std::vector<size_t> oldest_connected(const BatchMembers& queue) {
  std::unordered_map<std::string_view, size_t> writers;
  for (size_t i = 0; i < queue.size(); ++i) {
    for (const KeyClaim& claim : queue[i]->keys) {
      if (claim.exclusive) writers.try_emplace(claim.key, i);
    }
  }
  std::vector<size_t> oldest(queue.size());
  std::iota(oldest.begin(), oldest.end(), 0);
  const auto root_of = [&oldest](size_t at) {
    for (; oldest[at] != at; at = oldest[at]) oldest[at] = oldest[oldest[at]];
    return at;
  };
  for (size_t i = 0; i < queue.size(); ++i) {
    for (const KeyClaim& claim : queue[i]->keys) {
      const auto writer = writers.find(claim.key);
      if (writer == writers.end()) continue;
      const size_t own = root_of(i);
      const size_t other = root_of(writer->second);
      oldest[std::max(own, other)] = std::min(own, other);
    }
  }
  for (size_t i = 0; i < queue.size(); ++i) oldest[i] = root_of(i);
  return oldest;
}

// Its jobs run in the router's scope.
class Combiner {
 public:
  Combiner(const RouterShared* shared, Router* router, SharedCommits sharing)
      : shared_(shared), router_(router), sharing_(sharing) {}

  void add(Operation* operation);

 private:
  using Fate = BatchMember::Fate;

  // The time for which a running batch keeps other members waiting. It ends early if the batch
  // stalls, because not all that wait need the keys that the batch has locked.
  struct Turn {
    const BatchMembers* members;
    uint64_t ends_ns;
  };

  bool serves(const Operation& request) const;
  void end_turns(const std::function<bool(const Turn&)>& is_over);
  Async<> schedule_soon();
  Async<> watch_deadlines();
  void schedule();
  Async<> run(BatchMembers members);
  void respond(std::unique_ptr<BatchMember> member);

  const RouterShared* const shared_;
  Router* const router_;
  const SharedCommits sharing_;
  InternalCalls* const calls_ = router_->calls();
  BatchMembers queue_;
  std::vector<Turn> turns_;
  BatchClaims running_;  // of `turns_`
  BatchClaims present_;  // of all members, whether they wait or run
  StepLimit step_limit_;
  size_t claims_ = 0;
  uint64_t bytes_ = 0;
  bool is_due_ = false;
  bool is_watching_ = false;
};

void end_member_request(Operation* operation, KvCode code) {
  operation->code = code;
  operation->resolved(ProposalOutcome::committed, ok_status(), 0);
}

// Members that stayed with a node that stops would be left in doubt, and those with a former leader
// would compete with its successor's batches.
bool Combiner::serves(const Operation& request) const {
  if (calls_->stopping() || shared_->draining.load(std::memory_order_relaxed)) return false;
  const ShardReplica* replica = router_->replica(request.group);
  return replica && replica->leads();
}

void Combiner::add(Operation* operation) {
  if (sharing_ == SharedCommits::none) return end_member_request(operation, kNotCombinable);
  if (!serves(*operation)) return end_member_request(operation, kNoCombiner);
  if (claims_ >= kMaxCombinerClaims || bytes_ >= kMaxCombinerBytes)
    return end_member_request(operation, kNotCombinedNow);
  TxnPart request;
  if (!decode_txn_part(operation->payload.view(), &request).ok() ||
      request.home != operation->group ||
      (request.session && (request.session->over_quota || request.program.only_reads()))) {
    return end_member_request(operation, kNotCombinable);
  }
  auto member = std::make_unique<BatchMember>(request, router_->map());
  if (!is_combinable(member->plan)) return end_member_request(operation, kNotCombinable);
  const uint64_t left_ns =
      operation->deadline_ns - std::min(operation->deadline_ns, calls_->now_ns());
  member->id = router_->txn_shared()->next_id(router_->current_topology()->own_number);
  member->operation = operation;
  member->start_by_ns = operation->deadline_ns - left_ns / 2;
  member->commit_by_ns = operation->deadline_ns - left_ns / 4;
  member->has_waited = running_.block(*member);
  present_.add(*member);
  claims_ += member->keys.size();
  bytes_ += operation->payload.size();
  if (!member->has_waited && !is_due_) calls_->spawn(schedule_soon());
  queue_.push_back(std::move(member));
  if (!is_watching_) calls_->spawn(watch_deadlines());
}

Async<> Combiner::schedule_soon() {
  is_due_ = true;
  co_await calls_->yield();
  is_due_ = false;
  schedule();
}

// At shutdown, the end of the batch that the members wait for sends them back.
Async<> Combiner::watch_deadlines() {
  is_watching_ = true;
  while (claims_ != 0) {
    const bool continues = co_await calls_->sleep(kCombinerTickNs);
    if (!continues) break;
    schedule();
  }
  is_watching_ = false;
}

void Combiner::end_turns(const std::function<bool(const Turn&)>& is_over) {
  std::erase_if(turns_, [&](const Turn& turn) {
    if (!is_over(turn)) return false;
    for (const auto& member : *turn.members) running_.remove(*member);
    return true;
  });
}

void Combiner::schedule() {
  end_turns([this](const Turn& turn) { return calls_->now_ns() >= turn.ends_ns; });
  for (auto& member : queue_) {
    if (!serves(*member->operation) || calls_->now_ns() >= member->start_by_ns)
      respond(std::move(member));
  }
  std::erase(queue_, nullptr);
  const size_t most = kMaxRunningBatches - turns_.size();
  for (BatchMembers& members : form_batches(&queue_, running_, most, sharing_)) {
    calls_->spawn(run(std::move(members)));
  }
  for (const auto& member : queue_) member->has_waited = true;
}

// A batch counts as a client's request, so a graceful stop waits for it.
Async<> Combiner::run(BatchMembers members) {
  router_->begun(0);
  turns_.push_back({&members, calls_->now_ns() + kStepsPerBatch * step_limit_.ns()});
  for (const auto& member : members) running_.add(*member);
  co_await commit_batch(router_, &members, &step_limit_);
  const auto waits = [](const auto& member) { return member->fate == Fate::waits; };
  if (std::ranges::all_of(members, waits)) {
    router_->txn_shared()->conflicts->add(1);
    const uint32_t doublings = std::min(members.front()->refusals, kBatchBackoffDoublings);
    co_await calls_->sleep(router_->host()->random()->next() % (kBatchBackoffNs << doublings));
  }
  end_turns([&members](const Turn& turn) { return turn.members == &members; });
  router_->ended(0);
  for (const auto& member : members) member->contenders = present_.contenders(*member);
  for (auto& member : members) {
    if (waits(member)) {
      member->has_waited = true;
    } else {
      respond(std::move(member));
    }
  }
  std::erase(members, nullptr);
  queue_.insert(queue_.begin(), std::make_move_iterator(members.begin()),
                std::make_move_iterator(members.end()));
  schedule();
}

// The reply's last byte tells the member's node how contended its keys are.
void Combiner::respond(std::unique_ptr<BatchMember> member) {
  Operation* operation = member->operation;
  present_.remove(*member);
  claims_ -= member->keys.size();
  bytes_ -= operation->payload.size();
  if (member->fate == Fate::in_doubt) return end_member_request(operation, KvCode::unknown_outcome);
  if (member->fate == Fate::not_combinable) return end_member_request(operation, kNotCombinable);
  if (member->fate != Fate::committed) {
    return end_member_request(operation, serves(*operation) ? kNotCombinedNow : kNoCombiner);
  }
  operation->value = Buffer::allocate(member->reply.size() + 1);
  *std::copy_n(member->reply.data(), member->reply.size(), operation->value.mutable_data()) =
      static_cast<uint8_t>(std::min<size_t>(member->contenders, UINT8_MAX));
  end_member_request(operation, KvCode::ok);
}

SharedCommits configured_sharing(ConfigView* config) {
  const char* text = config->text("shared_commits");
  const std::string_view name = text ? text : "";
  if (name == "any_home") return SharedCommits::any_home;
  return name == "none" ? SharedCommits::none : SharedCommits::same_home;
}

}  // namespace

void BatchClaims::add(const BatchMember& member) {
  for (const KeyClaim& claim : member.keys) {
    Users& users = keys_[hash_of_claim(claim)];
    ++users.all;
    if (claim.exclusive) ++users.writers;
  }
}

void BatchClaims::remove(const BatchMember& member) {
  for (const KeyClaim& claim : member.keys) {
    const auto users = keys_.find(hash_of_claim(claim));
    if (claim.exclusive) --users->second.writers;
    if (--users->second.all == 0) keys_.erase(users);
  }
}

bool BatchClaims::block(const BatchMember& member) const {
  return std::ranges::any_of(member.keys, [this](const KeyClaim& claim) {
    const auto users = keys_.find(hash_of_claim(claim));
    return users != keys_.end() && (claim.exclusive || users->second.writers != 0);
  });
}

size_t BatchClaims::contenders(const BatchMember& member) const {
  size_t most = 1;
  for (const KeyClaim& claim : locked_claims(member.plan)) {
    const Users& users = keys_.at(hash_of_claim(claim));
    most = std::max(most, claim.exclusive ? users.all : users.writers + 1);
  }
  return most;
}

std::vector<BatchMembers> form_batches(BatchMembers* queue, const BatchClaims& running, size_t most,
                                       SharedCommits sharing) {
  std::vector<BatchMembers> batches;
  if (most == 0) return batches;
  const std::vector<size_t> oldest = oldest_connected(*queue);
  BatchClaims ahead;  // of the new batches, and of the older members that keep waiting
  const auto is_free = [&](const BatchMember& member) {
    return !running.block(member) && !ahead.block(member);
  };
  for (size_t first = 0; first < queue->size() && batches.size() < most; ++first) {
    const BatchMember* opener = (*queue)[first].get();
    if (!opener) continue;
    if (!is_free(*opener)) {
      ahead.add(*opener);
      continue;
    }
    BatchMembers& batch = batches.emplace_back();
    size_t claims = 0;
    for (size_t i = first; i < queue->size() && claims < kMaxClaimsPerBatch; ++i) {
      std::unique_ptr<BatchMember>& member = (*queue)[i];
      if (!member || oldest[i] != oldest[first] || !is_free(*member)) continue;
      if (sharing != SharedCommits::any_home && member->home() != opener->home()) continue;
      claims += member->keys.size();
      batch.push_back(std::move(member));
    }
    for (const auto& member : batch) ahead.add(*member);
  }
  std::erase(*queue, nullptr);
  return batches;
}

void make_combiners(RouterShared* shared) {
  const SharedCommits sharing = configured_sharing(shared->host->config());
  if (sharing != SharedCommits::none) shared->txns.hot_keys = std::make_shared<HotKeys>();
  for (const auto& router : shared->routers) {
    shared->txns.combiners.emplace_back(
        std::bind_front(&Combiner::add, std::make_shared<Combiner>(shared, router.get(), sharing)));
  }
}

}  // namespace grey::kv
