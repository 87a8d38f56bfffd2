#include "txn/combine/combiner.h"

#include <algorithm>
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
  explicit Combiner(Router* router) : router_(router) {}

  void add(Operation* operation);

 private:
  using Fate = BatchMember::Fate;

  Async<> schedule_soon();
  Async<> watch_deadlines();
  void schedule();
  Async<> run(BatchMembers members);
  void respond(std::unique_ptr<BatchMember> member, size_t batch_size);

  Router* const router_;
  InternalCalls* const calls_ = router_->calls();
  BatchMembers queue_;
  BatchClaims running_;
  size_t batches_ = 0;
  size_t claims_ = 0;
  uint64_t bytes_ = 0;
  bool is_due_ = false;
  bool is_watching_ = false;
};

void end_member_request(Operation* operation, KvCode code) {
  operation->code = code;
  operation->resolved(ProposalOutcome::committed, ok_status(), 0);
}

void Combiner::add(Operation* operation) {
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

void Combiner::schedule() {
  for (auto& member : queue_) {
    if (calls_->stopping() || calls_->now_ns() >= member->start_by_ns)
      respond(std::move(member), 0);
  }
  std::erase(queue_, nullptr);
  for (BatchMembers& members : form_batches(&queue_, running_, kMaxRunningBatches - batches_)) {
    calls_->spawn(run(std::move(members)));
  }
}

Async<> Combiner::run(BatchMembers members) {
  ++batches_;
  running_.add(members);
  co_await commit_batch(router_, &members);
  const auto waits = [](const auto& member) { return member->fate == Fate::waits; };
  if (std::ranges::all_of(members, waits)) {
    router_->txn_shared()->conflicts->add(1);
    const uint32_t doublings = std::min(members.front()->refusals, kBatchBackoffDoublings);
    co_await calls_->sleep(router_->host()->random()->next() % (kBatchBackoffNs << doublings));
  }
  running_.remove(members);
  --batches_;
  for (auto& member : members) {
    if (waits(member)) {
      member->has_waited = true;
    } else {
      respond(std::move(member), members.size());
    }
  }
  std::erase(members, nullptr);
  queue_.insert(queue_.begin(), std::make_move_iterator(members.begin()),
                std::make_move_iterator(members.end()));
  schedule();
}

// The reply's last byte tells the member's node how contended its keys are.
void Combiner::respond(std::unique_ptr<BatchMember> member, size_t batch_size) {
  Operation* operation = member->operation;
  claims_ -= member->keys.size();
  bytes_ -= operation->payload.size();
  if (member->fate == Fate::in_doubt) return end_member_request(operation, KvCode::unknown_outcome);
  if (member->fate == Fate::not_combinable) return end_member_request(operation, kNotCombinable);
  if (member->fate != Fate::committed) return end_member_request(operation, kNotCombinedNow);
  const size_t contenders = std::min<size_t>(batch_size + (member->has_waited ? 1 : 0), UINT8_MAX);
  operation->value = Buffer::allocate(member->reply.size() + 1);
  *std::copy_n(member->reply.data(), member->reply.size(), operation->value.mutable_data()) =
      static_cast<uint8_t>(contenders);
  end_member_request(operation, KvCode::ok);
}

}  // namespace

void BatchClaims::add(const BatchMembers& members) {
  for (const auto& member : members) {
    for (const KeyClaim& claim : member->keys) {
      Users& users = keys_[hash_of_claim(claim)];
      ++users.all;
      if (claim.exclusive) ++users.writers;
    }
  }
}

void BatchClaims::remove(const BatchMembers& members) {
  for (const auto& member : members) {
    for (const KeyClaim& claim : member->keys) {
      const auto users = keys_.find(hash_of_claim(claim));
      if (claim.exclusive) --users->second.writers;
      if (--users->second.all == 0) keys_.erase(users);
    }
  }
}

bool BatchClaims::block(const BatchMember& member) const {
  return std::ranges::any_of(member.keys, [this](const KeyClaim& claim) {
    const auto users = keys_.find(hash_of_claim(claim));
    return users != keys_.end() && (claim.exclusive || users->second.writers != 0);
  });
}

std::vector<BatchMembers> form_batches(BatchMembers* queue, const BatchClaims& running,
                                       size_t most) {
  struct Forming {
    size_t batch = 0;
    size_t claims = 0;
  };
  std::vector<BatchMembers> batches;
  if (most == 0) return batches;
  const std::vector<size_t> oldest = oldest_connected(*queue);
  std::unordered_map<size_t, Forming> forming;  // by oldest member
  for (size_t i = 0; i < queue->size(); ++i) {
    std::unique_ptr<BatchMember>& member = (*queue)[i];
    if (running.block(*member)) continue;
    if (oldest[i] == i && batches.size() < most) {
      forming[i].batch = batches.size();
      batches.emplace_back();
    }
    const auto found = forming.find(oldest[i]);
    if (found == forming.end() || found->second.claims >= kMaxClaimsPerBatch) continue;
    found->second.claims += member->keys.size();
    batches[found->second.batch].push_back(std::move(member));
  }
  std::erase(*queue, nullptr);
  return batches;
}

void make_combiners(RouterShared* shared) {
  shared->txns.hot_keys = std::make_shared<HotKeys>();
  for (const auto& router : shared->routers) {
    shared->txns.combiners.emplace_back(
        std::bind_front(&Combiner::add, std::make_shared<Combiner>(router.get())));
  }
}

}  // namespace grey::kv
