#include "locks/waiting_call.h"

#include <algorithm>
#include <utility>

#include "grey/kv_watch.h"

namespace grey::etcd {

namespace {

// As for a watch: an idle leader responds every second.
constexpr uint64_t kSilentLeaderMs = 4000;
constexpr uint64_t kShortestBackOffNs = 100'000'000;
constexpr uint64_t kLongestBackOffNs = 2'000'000'000;

}  // namespace

bool WaitingCall::Watcher::events(const KvVersionedEvent* events, uint64_t count,
                                  const KvKeyspaceStatus* status) noexcept {
  const auto alive = call->shared_from_this();
  call->back_off_ns_ = 0;
  call->changed({events, count}, *status);
  return true;
}

void WaitingCall::Watcher::ended(KvCode code, const char* message,
                                 const KvKeyspaceStatus* /*status*/) noexcept {
  const auto alive = call->shared_from_this();
  call->retry_or_fail(code, message);
}

void WaitingCall::watch(std::string_view key, std::string_view end, int64_t after) {
  const KvVersionedWatchRequest request{sizeof(request),
                                        keyspace_flags(),
                                        view_of(endpoint().keyspace),
                                        view_of(key),
                                        view_of(end),
                                        after + 1,
                                        setting().loop->now_ns() + setting().timeout_ns};
  Watcher& watcher = watchers_.emplace_back();
  watcher.call = this;
  watcher.watch = Ref<KvVersionedWatch>::adopt(
      setting().caller.keyspaces->watch(setting().loop, &request, &watcher));
}

void WaitingCall::stop_waiting() {
  watchers_.clear();
  retries_ = false;
}

// At the node's limit of watches, the call therefore polls. It backs off, or it would use up a low
// rate limit and starve its client's other requests.
void WaitingCall::retry_or_fail(KvCode code, const char* message) {
  const RpcStatus status = status_of(code, message);
  stop_waiting();
  retry_ns_ = setting().loop->now_ns();
  if (status.code == GrpcCode::resource_exhausted) {
    retry_ns_ += back_off_ns_;
    back_off_ns_ = std::clamp(2 * back_off_ns_, kShortestBackOffNs, kLongestBackOffNs);
  }
  retries_ = code == static_cast<KvCode>(kKvCompacted) ||
             status.code == GrpcCode::resource_exhausted ||
             (status.code == GrpcCode::unavailable && !setting().needs_leader);
  if (!retries_) fail(status);
}

void WaitingCall::tick() {
  if (setting().loop->now_ns() >= retry_ns_ && std::exchange(retries_, false)) return read();
  const auto is_silent = [](const Watcher& each) {
    return each.watch->silent_ms() > kSilentLeaderMs;
  };
  if (setting().needs_leader && std::ranges::any_of(watchers_, is_silent)) fail(no_leader());
}

}  // namespace grey::etcd
