#include "keyspace/key_counts.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "databases.h"
#include "grey/common/client_identity.h"

namespace grey::resp {
namespace {

constexpr uint64_t kCountsCachedNs = 10'000'000'000;
constexpr uint64_t kRefreshWaitNs = 100'000'000;
constexpr uint64_t kFreshCountWaitNs = 2'000'000'000;
constexpr size_t kMaxCachedIdentities = 1024;
// Of all identities, so that a wave of connections leaves the service's range reads to others.
constexpr uint32_t kMaxRefreshes = 4;

}  // namespace

// Passes the cached counts to one caller, when a census ends or at a deadline. Until then it owns
// itself. Other loops may hold it, so respond() releases everything that belongs to its loop.
class KeyCounts::Waiter final : public std::enable_shared_from_this<Waiter>, private Task {
 public:
  Waiter(KeyCounts* owner, Loop* loop, Login login, Done done)
      : owner_(owner),
        loop_(loop),
        login_(std::move(login)),
        identity_(login_.permissions_id()),
        done_(std::move(done)) {}

  const std::string& identity() const { return identity_; }

  void wait_until(uint64_t deadline_ns) {
    self_ = shared_from_this();
    timer_ = Ref<Timer>::adopt(loop_->make_timer(this));
    timer_->arm(deadline_ns);
  }

  // Any loop.
  void wake() {
    post(loop_,
         [hold = owner_->context_->calls->hold(), self = shared_from_this()] { self->respond(); });
  }

  void respond() {
    if (!done_) return;
    const auto self = std::move(self_);
    std::vector<Count> counts = owner_->last_counts(identity_);
    // The role may have lost a database since it was counted.
    std::erase_if(counts, [this](const Count& count) {
      return check_permission(login_.caller.get(), KvPermission::read_key, "info", false,
                              database_prefix(count.database))
          .has_value();
    });
    timer_ = {};
    login_ = {};
    std::exchange(done_, nullptr)(counts);
  }

 private:
  void run() noexcept override { respond(); }

  KeyCounts* const owner_;
  Loop* const loop_;
  Login login_;
  const std::string identity_;
  Done done_;
  Ref<Timer> timer_;
  std::shared_ptr<Waiter> self_;
};

void KeyCounts::get(Loop* loop, const Login& login, bool fresh, Done done) {
  const auto waiter = std::make_shared<Waiter>(this, loop, login, std::move(done));
  if (context_->stopping) return waiter->respond();
  fresh ? count_now(loop, login, waiter) : refresh_if_due(loop, login, waiter);
}

void KeyCounts::count_now(Loop* loop, const Login& login, const std::shared_ptr<Waiter>& waiter) {
  const uint64_t now_ns = loop->now_ns();
  waiter->wait_until(now_ns + kFreshCountWaitNs);
  take_census(context_, loop, login, [this, waiter, now_ns](auto counts) {
    store(waiter->identity(), now_ns, std::move(counts));
    waiter->respond();
  });
}

void KeyCounts::refresh_if_due(Loop* loop, const Login& login,
                               const std::shared_ptr<Waiter>& waiter) {
  const uint64_t now_ns = loop->now_ns();
  std::unique_lock lock(mutex_);
  Cached& cached = entry_of(waiter->identity());
  const bool starts =
      !cached.is_refreshing && now_ns >= cached.refresh_ns && refreshes_ < kMaxRefreshes;
  if (starts) {
    ++refreshes_;
    cached.is_refreshing = true;
    cached.patience_ns = now_ns + kRefreshWaitNs;
  }
  const uint64_t patience_ns = cached.patience_ns;
  const bool waits = cached.is_refreshing && now_ns < patience_ns;
  if (waits) cached.waiters.push_back(waiter);
  lock.unlock();

  waits ? waiter->wait_until(patience_ns) : waiter->respond();
  if (!starts) return;
  take_census(context_, loop, login, [this, identity = waiter->identity(), now_ns](auto counts) {
    store(identity, now_ns, std::move(counts));
    refreshed(identity);
  });
}

void KeyCounts::refreshed(const std::string& identity) {
  const std::lock_guard lock(mutex_);
  Cached& cached = entry_of(identity);
  --refreshes_;
  cached.is_refreshing = false;
  for (const auto& waiter : std::exchange(cached.waiters, {})) waiter->wake();
}

// A failure also postpones the next refresh, or every INFO would wait while there is no quorum.
void KeyCounts::store(const std::string& identity, uint64_t began_ns,
                      std::optional<std::vector<Count>> counts) {
  const std::lock_guard lock(mutex_);
  Cached& cached = entry_of(identity);
  cached.refresh_ns = std::max(cached.refresh_ns, began_ns + kCountsCachedNs);
  if (!counts || began_ns < cached.counted_ns) return;
  cached.counts = std::move(*counts);
  cached.counted_ns = began_ns;
}

std::vector<KeyCounts::Count> KeyCounts::last_counts(const std::string& identity) {
  const std::lock_guard lock(mutex_);
  const auto found = cache_.find(identity);
  return found == cache_.end() ? std::vector<Count>() : found->second.counts;
}

KeyCounts::Cached& KeyCounts::entry_of(const std::string& identity) {
  static_assert(kMaxRefreshes < kMaxCachedIdentities, "a refreshing entry must not be evicted");
  if (cache_.size() >= kMaxCachedIdentities && !cache_.contains(identity)) {
    cache_.erase(std::min_element(cache_.begin(), cache_.end(), [](const auto& a, const auto& b) {
      return std::tie(a.second.is_refreshing, a.second.refresh_ns) <
             std::tie(b.second.is_refreshing, b.second.refresh_ns);
    }));
  }
  return cache_[identity];
}

}  // namespace grey::resp
