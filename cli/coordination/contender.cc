#include "coordination/contender.h"

#include <sys/eventfd.h>

#include <algorithm>
#include <utility>

#include "api_failure.h"
#include "coordination/watch_stream.h"
#include "verbs/kv_conditions.h"

namespace greyctl {

Contender::Contender(const Api& api, Candidacy candidacy, bool is_patient)
    : candidacy_(std::move(candidacy)),
      changes_(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK), "create an eventfd"),
      api_(api.clone(api.timeout(), stop_.get_token())),
      is_patient_(is_patient),
      queue_thread_([this] { run_thread(&Contender::contend); }) {}

Claim Contender::claim() {
  eventfd_t count = 0;
  eventfd_read(changes_.get(), &count);
  const std::lock_guard lock(mutex_);
  return claim_;
}

void Contender::update(const std::function<void(Claim&)>& change) {
  const std::lock_guard lock(mutex_);
  change(claim_);
  eventfd_write(changes_.get(), 1);
}

void Contender::stop() {
  stop_.request_stop();
  if (queue_thread_.joinable()) queue_thread_.join();
  if (keep_alive_thread_.joinable()) keep_alive_thread_.join();
}

void Contender::release() {
  stop();
  if (!renewer_) return;
  const auto api = renewer_->api().clone(api_->timeout());
  // The revoke alone would be slower, and would leave a key that was overwritten without the lease.
  api->retry([&] {
    try {
      api->call(
          {.method = "DELETE",
           .target = kv_target(candidacy_.prefix + granted_.id) + "?" + api->timeout_parameter(),
           .headers = {},
           .body = {}});
    } catch (const ResponseFailure& failure) {
      if (failure.status() != 404 && failure.status() != 403) throw;
    }
    call_lease(*api, "DELETE", granted_.id);
  });
}

void Contender::run_thread(void (Contender::*work)()) {
  try {
    (this->*work)();
  } catch (const Cancelled&) {
    return;
  } catch (const Failure& failure) {
    update([&](Claim& claim) { claim.failure = failure; });
  } catch (const std::exception& error) {
    update([&](Claim& claim) { claim.failure = Failure(kFailed, error.what()); });
  }
}

void Contender::insist(const std::function<void()>& attempt) {
  const auto recorded = [&] {
    try {
      attempt();
    } catch (const ResponseFailure& failure) {
      update([&](Claim& claim) { claim.refusal = failure.what(); });
      if (failure.status() == 403) throw lock_denial(failure, candidacy_.prefix, "read and write");
      throw;
    }
  };
  is_patient_ ? api_->persist(recorded) : api_->retry(recorded);
}

void Contender::contend() {
  join_queue();
  if (const auto ticket = wait_for_turn()) wait_until_changed(*ticket);
  update([](Claim& claim) {
    if (claim.lost.empty()) claim.lost = "its key has expired, or was deleted or overwritten";
  });
}

void Contender::join_queue() {
  // A grant whose response is lost leaves a lease without keys, which expires.
  insist([&] {
    const BootTime sent = boot_time();
    granted_ = lease_of(grant_lease(*api_, candidacy_.ttl, candidacy_.prefix), sent);
  });
  update([&](Claim& claim) { claim.lease = granted_; });
  renewer_.emplace(*api_, granted_);
  keep_alive_thread_ = std::thread([this] { run_thread(&Contender::keep_alive); });
  insist([&] {
    try {
      api_->call({.method = "PUT",
                  .target = kv_target(candidacy_.prefix + granted_.id) + "?lease=" + granted_.id +
                            "&" + api_->timeout_parameter(),
                  .headers = {{"If-None-Match", "*"}, {"Content-Type", "application/octet-stream"}},
                  .body = candidacy_.value});
    } catch (const ResponseFailure& failure) {
      // An earlier attempt created the key, or the lease has ended. The listing shows which.
      if (failure.status() != 412) throw;
    }
  });
}

// Null if the contender's own key or lease is gone.
std::optional<Ticket> Contender::wait_for_turn() {
  while (true) {
    std::vector<Ticket> queue;
    insist([&] { queue = read_lock_queue(*api_, candidacy_.prefix); });
    const auto place = place_in_queue(queue, candidacy_.prefix + granted_.id);
    if (!place) return std::nullopt;
    if (place->predecessor) {
      is_patient_ = true;
      update([&](Claim& claim) { claim.holder = queue.front().key; });
      wait_until_changed(*place->predecessor);
      continue;
    }
    bool is_held = false;
    update([&](Claim& claim) { is_held = claim.acquire(place->own, boot_time()); });
    if (is_held) return place->own;
    bool exists = false;
    BootTime sent{0};
    insist([&] {
      sent = boot_time();
      exists = call_lease(*api_, "POST", granted_.id).has_value();
    });
    if (!exists) return std::nullopt;
    update([&](Claim& claim) { claim.renew(sent, boot_time()); });
  }
}

// Polls while no watch can be opened. Otherwise a waiter would miss its turn and block the queue.
void Contender::wait_until_changed(const Ticket& ticket) {
  constexpr std::chrono::milliseconds kLongestPause{1000};
  std::chrono::milliseconds pause{50};
  while (!watch_for_change(ticket)) {
    api_->fail_over(pause);
    pause = std::min(2 * pause, kLongestPause);
    std::vector<Ticket> queue;
    api_->persist([&] { queue = read_lock_queue(*api_, candidacy_.prefix); });
    if (std::ranges::find(queue, ticket) == queue.end()) return;
  }
}

// False if the watch failed before it reported a change.
bool Contender::watch_for_change(const Ticket& ticket) {
  bool exists = false;
  const auto is_unchanged = [&](const WatchLine& line) {
    for (const WatchEvent& event : line.events) {
      exists = event.type == "put" && event.revision == std::to_string(ticket.revision);
      if (!exists) return false;
    }
    return exists || !line.is_synced;
  };
  return try_watch(*api_, {.key = ticket.key, .initial = true}, {.on_line = is_unchanged});
}

void Contender::keep_alive() {
  renewer_->run(
      [this](BootTime sent) { update([&](Claim& claim) { claim.renew(sent, boot_time()); }); });
  update([](Claim& claim) { claim.lost = "its lease has expired or was revoked"; });
}

}  // namespace greyctl
