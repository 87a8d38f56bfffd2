#include "grey/common/memory_budget.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "grey/glue/memory_share.h"
#include "pipeline_window.h"

namespace grey {
namespace {

// Always admitted: the limits on requests and connections bound the sums of these two.
constexpr uint64_t kNegligibleClaimBytes = 512;
constexpr uint64_t kNegligibleHolderBytes = 8 << 10;
constexpr uint64_t kTinyHolderBytes = 64 << 10;

constexpr uint64_t kExpiryCheckNs = 20'000'000;
constexpr uint64_t kStarvedNs = 1'000'000'000;
constexpr uint64_t kLargestRequestsPerLoop = 4;
constexpr uint32_t kOrderedClaimsPerPass = 256;

// Decides when a claim that needs more than it was granted goes to the front of the queue. If such
// claims queued again, a burst of them would advance together, and all could expire.
class GrowthPriority {
 public:
  void note_grant(uint64_t bytes) { granted_bytes_ = std::max(granted_bytes_, bytes); }

  // Small grants bypass the queue, so they give no priority.
  bool try_use(uint64_t wanted_bytes) {
    const bool has_outgrown_large_grant =
        granted_bytes_ > MemoryPool::kSmallHolderBytes && wanted_bytes > granted_bytes_;
    if (!has_outgrown_large_grant || uses_ == kMaxUses) return false;
    ++uses_;
    return true;
  }

 private:
  // Enough to grow fourfold from 1 MiB to 256 MiB. Without a limit, the read of a value that keeps
  // growing could starve other clients.
  static constexpr uint32_t kMaxUses = 4;

  uint64_t granted_bytes_ = 0;
  uint32_t uses_ = 0;
};

}  // namespace

bool MemoryPool::spares(uint64_t from, uint64_t to, uint64_t limit) const {
  if (to <= kNegligibleHolderBytes) return true;
  const uint64_t allowance = to <= kTinyHolderBytes ? limit : limit / 2;
  return to <= kSmallHolderBytes && small_ + to - from <= allowance;
}

class MemoryBudget::Account final : public Implements<MemoryAccount> {
 public:
  explicit Account(MemoryBudget* budget) : budget_(budget) {}

  uint64_t held() const { return load_.bytes + claimed_; }

  // Responses can pile up behind a slow request, and they release nothing by growing.
  bool may_overdraw() const { return load_.response_bytes < budget_->limit() / 2; }

  uint64_t limit_bytes() noexcept override { return budget_->limit(); }

  void report(const ConnectionLoad* load) noexcept override {
    const uint64_t before = held();
    budget_->retained_.change(load_.retained_bytes, load->retained_bytes);
    budget_->window_->set_requests(&pipeline_, load->requests);
    load_ = *load;
    update_pause();
    charge(before);
  }

  void disconnect() noexcept override {
    is_gone_ = true;
    budget_->window_->leave_queue(&pipeline_);
    recent_bytes_ = 0;
    update_pause();
    budget_->wake();
  }

  uint32_t is_paused() noexcept override { return paused_since_ns_ ? 1 : 0; }

  uint32_t has_space() noexcept override {
    const MemoryPool& pool = budget_->traffic_;
    return pool.used() < limit_bytes() || pool.spares(held(), held(), limit_bytes()) ? 1 : 0;
  }

  uint32_t may_buffer() noexcept override {
    return budget_->traffic_.used() < 2 * limit_bytes() ? 1 : has_space();
  }

  uint32_t may_pipeline(uint32_t requests, Task* waiter) noexcept override {
    if (requests != 0 && has_space() == 0) return 0;
    return budget_->window_->admits(&pipeline_, requests, waiter) ? 1 : 0;
  }

  uint32_t is_overloaded() noexcept override { return budget_->window_->is_overloaded() ? 1 : 0; }

  uint32_t may_keep(uint64_t bytes) noexcept override {
    if (bytes <= 2 * claimed_ + kNegligibleClaimBytes) return 1;
    return budget_->admits(this, bytes - claimed_, !budget_->has_queue_) ? 1 : 0;
  }

  // Retained commands become traffic without asking, so they also stop when that is overdrawn.
  uint32_t may_retain(uint64_t total_bytes) noexcept override {
    const MemoryPool& pool = budget_->retained_;
    const uint64_t from = load_.retained_bytes;
    const uint64_t limit = limit_bytes() / 2;
    if (total_bytes <= from || pool.spares(from, total_bytes, limit)) return 1;
    const bool fits = pool.used() + total_bytes - from <= limit;
    return fits && budget_->traffic_.used() <= 2 * limit_bytes() ? 1 : 0;
  }

  // Small holders count only when they hold much together.
  uint32_t starves_others() noexcept override {
    const bool is_crowded = budget_->traffic_.small() > limit_bytes() / 2;
    if (held() <= (is_crowded ? kNegligibleHolderBytes : MemoryPool::kSmallHolderBytes)) return 0;
    const uint64_t now_ns = budget_->loop_->now_ns();
    if (now_ns < budget_->starved_until_ns_) return 1;
    if (!budget_->has_queue_) return 0;
    const auto is_starved = [this, now_ns](const Account* other) {
      return other != this && now_ns - other->queued_since_ns_.value_or(now_ns) >= kStarvedNs;
    };
    return std::ranges::any_of(budget_->waiting_, is_starved) ? 1 : 0;
  }

  void open(MemoryClaim* claim) noexcept override {
    if (claim->kind == ClaimKind::ordered) {
      claim->previous = std::exchange(newest_, claim);
      claim->next = nullptr;
      (claim->previous ? claim->previous->next : oldest_) = claim;
    } else if (claim->kind == ClaimKind::shared) {
      ++shared_claims_;
      update_pause();
    }
  }

  void close(MemoryClaim* claim) noexcept override {
    if (claim->waiter) cancel(claim);
    if (claim == oldest_) priority_of_oldest_ = {};
    if (claim->kind == ClaimKind::ordered) {
      (claim->previous ? claim->previous->next : oldest_) = claim->next;
      (claim->next ? claim->next->previous : newest_) = claim->previous;
    } else if (claim->kind == ClaimKind::shared) {
      --shared_claims_;
      update_pause();
    }
    if (claim->bytes != 0) resize(claim, 0);
    if (waiting_claims_ != 0) budget_->wake();
  }

  void resize(MemoryClaim* claim, uint64_t bytes) noexcept override {
    const uint64_t before = held();
    claimed_ += bytes - std::exchange(claim->bytes, bytes);
    charge(before);
  }

  uint32_t try_resize(MemoryClaim* claim, uint64_t bytes) noexcept override {
    if (!fits(*claim, bytes, !budget_->has_queue_)) return 0;
    resize(claim, bytes);
    return 1;
  }

  uint32_t try_resize_first(MemoryClaim* claim, uint64_t bytes) noexcept override {
    if (bytes <= claim->bytes) return 1;
    if (bytes > kNegligibleClaimBytes && !budget_->admits(this, bytes - claim->bytes, true)) {
      budget_->starved_until_ns_ = budget_->loop_->now_ns() + kStarvedNs;
      return 0;
    }
    resize(claim, bytes);
    return 1;
  }

  void wait(MemoryClaim* claim, uint64_t bytes, uint64_t timeout_ns,
            MemoryWaiter* waiter) noexcept override {
    // Waiting requests hold memory too, so there cannot be any number of them. The margin is for
    // admitted ones, which can fill the budget and overdraw it.
    const uint64_t crowded_bytes = limit_bytes() + limit_bytes() / 8;
    const bool is_crowded = budget_->traffic_.small() > crowded_bytes && !paused_since_ns_;
    claim->waiter = waiter;
    claim->wanted_bytes = bytes;
    claim->expires_ns = clock_ns() + (is_crowded ? 0 : std::min(timeout_ns, UINT64_MAX / 2));
    if (claim->kind != ClaimKind::ordered) unordered_.push_back(claim);
    if (waiting_claims_++ == 0) place_ = budget_->waiting_.insert(budget_->waiting_.end(), this);
    if (claim == oldest_ && priority_of_oldest_.try_use(bytes)) {
      budget_->waiting_.splice(budget_->waiting_.begin(), budget_->waiting_, place_);
    }
    budget_->wake();
  }

  uint64_t recent_result_bytes() noexcept override { return recent_bytes_; }
  void note_result(uint64_t bytes) noexcept override {
    recent_bytes_ = is_gone_ ? 0 : std::max(bytes, recent_bytes_ / 2);
  }

  // Grants or ends the waiting claims whose turn has come.
  void serve() {
    if (paused_since_ns_) return queued_since_ns_.reset();
    const size_t decided = budget_->decisions_.size();
    bool is_queued = false;
    for (MemoryClaim* claim : std::vector(unordered_)) is_queued = !decide(claim) || is_queued;
    is_queued = !serve_ordered() || is_queued;
    if (!is_queued) return queued_since_ns_.reset();
    if (!queued_since_ns_ || budget_->decisions_.size() != decided) {
      queued_since_ns_ = budget_->loop_->now_ns();
    }
  }

 private:
  ~Account() override {
    if (load_.bytes == 0 && load_.retained_bytes == 0 && pipeline_.requests == 0) return;
    const ConnectionLoad nothing;
    report(&nothing);
  }

  void charge(uint64_t before) {
    budget_->traffic_.change(before, held());
    budget_->changed(this);
    if (held() < before) budget_->wake();
  }

  uint64_t clock_ns() const {
    return paused_since_ns_.value_or(budget_->loop_->now_ns()) - paused_total_ns_;
  }

  void update_pause() {
    const bool pauses = load_.is_blocked != 0 && shared_claims_ == 0 && !is_gone_;
    if (pauses == paused_since_ns_.has_value()) return;
    const uint64_t now_ns = budget_->loop_->now_ns();
    paused_total_ns_ += now_ns - paused_since_ns_.value_or(now_ns);
    paused_since_ns_ = pauses ? std::optional(now_ns) : std::nullopt;
    if (waiting_claims_ != 0) budget_->wake();
  }

  bool fits(const MemoryClaim& claim, uint64_t bytes, bool is_next) {
    if (bytes <= claim.bytes || bytes <= kNegligibleClaimBytes) return true;
    if (paused_since_ns_) return false;
    const uint64_t more = bytes - claim.bytes;
    if (claim.kind != ClaimKind::ordered || &claim == oldest_) {
      return budget_->admits(this, more, is_next);
    }
    const MemoryPool& pool = budget_->traffic_;
    const uint64_t limit = limit_bytes();
    return pool.spares(held(), held() + more, limit / 2) ||
           (is_next && held() + more <= limit / 4 && pool.used() + more <= limit / 2);
  }

  // False: the oldest goes on waiting. The later ones wait for it rather than for the budget, so
  // they neither expire nor hold up other accounts.
  bool serve_ordered() {
    if (oldest_ && oldest_->waiter && !decide(oldest_)) return false;
    MemoryClaim* claim = oldest_ ? oldest_->next : nullptr;
    for (uint32_t i = 0; claim && i < kOrderedClaimsPerPass; ++i, claim = claim->next) {
      if (!claim->waiter) continue;
      if (!is_gone_ && !fits(*claim, claim->wanted_bytes, !budget_->has_queue_)) break;
      end_wait(claim, !is_gone_);
    }
    return true;
  }

  // False: it goes on waiting, and larger holders must not pass it.
  bool decide(MemoryClaim* claim) {
    const bool is_abandoned = is_gone_ && claim->kind != ClaimKind::shared;
    const bool granted = !is_abandoned && fits(*claim, claim->wanted_bytes, !budget_->has_queue_);
    const bool yields =
        load_.is_half_closed != 0 && budget_->has_queue_ && claim->kind != ClaimKind::shared;
    if (!granted && !is_gone_ && !yields) {
      if (clock_ns() < claim->expires_ns) {
        budget_->has_queue_ = true;
        return false;
      }
      budget_->starved_until_ns_ = budget_->loop_->now_ns() + kStarvedNs;
    }
    end_wait(claim, granted);
    return true;
  }

  void end_wait(MemoryClaim* claim, bool granted) {
    if (granted) resize(claim, claim->wanted_bytes);
    if (granted && claim == oldest_) priority_of_oldest_.note_grant(claim->wanted_bytes);
    dequeue(claim);
    budget_->decisions_.push_back({claim, granted});
  }

  void dequeue(MemoryClaim* claim) {
    std::erase(unordered_, claim);
    if (--waiting_claims_ != 0) {
      return budget_->waiting_.splice(budget_->waiting_.end(), budget_->waiting_, place_);
    }
    budget_->waiting_.erase(place_);
    queued_since_ns_.reset();
  }

  void cancel(MemoryClaim* claim) {
    claim->waiter = nullptr;
    const auto decided = std::ranges::find(budget_->decisions_, claim, &Decision::claim);
    if (decided == budget_->decisions_.end()) {
      dequeue(claim);
    } else {
      decided->claim = nullptr;
    }
    budget_->wake();
  }

  MemoryBudget* const budget_;
  ConnectionLoad load_;
  PipelineWindow::Client pipeline_;
  uint64_t claimed_ = 0;
  uint64_t recent_bytes_ = 0;
  MemoryClaim* oldest_ = nullptr;  // of the ordered claims
  MemoryClaim* newest_ = nullptr;
  GrowthPriority priority_of_oldest_;
  uint32_t shared_claims_ = 0;
  bool is_gone_ = false;
  std::optional<uint64_t> paused_since_ns_;
  uint64_t paused_total_ns_ = 0;

  uint32_t waiting_claims_ = 0;
  std::vector<MemoryClaim*> unordered_;  // those of the waiting claims
  std::list<Account*>::iterator place_;  // while claims wait
  std::optional<uint64_t> queued_since_ns_;
};

MemoryBudget::MemoryBudget(Loop* loop, uint64_t limit_bytes)
    : loop_(loop), limit_(limit_bytes), window_(std::make_unique<PipelineWindow>(loop)) {}

MemoryBudget::~MemoryBudget() = default;

Ref<MemoryAccount> MemoryBudget::open_account() {
  return Ref<MemoryAccount>::adopt(new Account(this));
}

// `is_next`: no other account has waited longer.
bool MemoryBudget::admits(Account* account, uint64_t more_bytes, bool is_next) {
  const uint64_t held = account->held();
  if (traffic_.spares(held, held + more_bytes, limit())) return true;
  if (account == overdrawn_) return account->may_overdraw();
  if (!is_next) return false;
  if (traffic_.used() + more_bytes <= limit()) return true;
  if (overdrawn_ || !account->may_overdraw()) return false;
  overdrawn_ = account;
  overdrawn_from_ = held;
  return true;
}

void MemoryBudget::changed(const Account* account) {
  total_.store(traffic_.used() + retained_.used(), std::memory_order_relaxed);
  if (!overdrawn_) return;
  const bool has_repaid = account == overdrawn_ && account->held() <= overdrawn_from_;
  if (has_repaid || traffic_.used() <= limit()) overdrawn_ = nullptr;
}

void MemoryBudget::wake() {
  if (waiting_.empty()) {
    has_queue_ = is_wake_due_ = false;
    timer_ = {};
  } else if (!std::exchange(is_wake_due_, true)) {
    if (!timer_) timer_ = Ref<Timer>::adopt(loop_->make_timer(this));
    timer_->arm(loop_->now_ns());
  }
}

void MemoryBudget::run() noexcept {
  has_queue_ = is_wake_due_ = false;
  for (Account* account : std::vector(waiting_.begin(), waiting_.end())) account->serve();
  while (!decisions_.empty()) {
    const Decision next = decisions_.front();
    decisions_.pop_front();
    if (next.claim) std::exchange(next.claim->waiter, nullptr)->memory_ready(next.granted ? 1 : 0);
  }
  if (waiting_.empty()) return wake();
  if (!is_wake_due_) timer_->arm(loop_->now_ns() + kExpiryCheckNs);
}

NodeMemory::NodeMemory(Host* host)
    : min_loop_bytes_(kLargestRequestsPerLoop *
                      std::max(host->config()->size_bytes("limits.batch", 16 << 20),
                               host->config()->size_bytes("limits.value", 8 << 20))) {
  for (uint32_t i = 0; i < host->loop_count(); ++i) {
    budgets_.push_back(std::make_unique<MemoryBudget>(host->loop(i), min_loop_bytes_));
  }
}

void NodeMemory::contribute(uint64_t bytes) noexcept {
  const uint64_t share = (contributed_ += bytes) / budgets_.size();
  for (const auto& budget : budgets_) budget->set_limit(std::max(share, min_loop_bytes_));
}

MemoryAccount* NodeMemory::open_account(Loop* loop) noexcept {
  return budgets_[loop->index()]->open_account().detach();
}

Ref<ClientMemory> join_client_memory(Host* host, Object* service) {
  Ref<ClientMemory> memory = query_interface<ClientMemory>(service);
  if (!memory) memory = Ref<ClientMemory>::adopt(new NodeMemory(host));
  const uint64_t bytes = buffer_limit_bytes(host);
  memory->contribute(bytes);
  log_line(host, LogLevel::info, "adding ", size_text(bytes), " to the memory for client buffers");
  return memory;
}

uint64_t buffer_limit_bytes(Host* host) {
  return size_or_share(host->config(), "buffer_limit", {8, 0, 512 << 20});
}

void charge_caller_to(Object* caller, MemoryAccount* account) {
  if (const auto admission = query_interface<KvAdmission>(caller)) admission->charge_to(account);
}

}  // namespace grey
