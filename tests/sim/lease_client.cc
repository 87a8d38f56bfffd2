#include "lease_client.h"

#include <map>
#include <utility>

#include "grey/glue/mark.h"

namespace grey::sim {

LeaseClient::LeaseClient(SimCluster* cluster, const ChangeObserver* truth)
    : cluster_(cluster),
      truth_(truth),
      random_(cluster->world().random().branch()),
      time_(cluster) {}

void LeaseClient::grant(uint64_t ttl_ms, const std::string& near_key,
                        std::function<void(LeasePtr)> done) {
  std::map<uint32_t, uint64_t> served_ns;  // by the end of each shard's slots
  for (const uint32_t group : cluster_->map().live()) {
    const kv::SlotRange slots = cluster_->map().slots(group);
    served_ns[slots.end] = time_.now_ns(slots.begin);
  }
  const auto granted = [this, ttl_ms, served_ns, sent_ns = cluster_->world().now_ns(),
                        done = std::move(done)](const LeaseResponse& response) {
    if (response.code != KvCode::ok) return done(nullptr);
    if (!truth_->was_stored(response.lease)) {
      return cluster_->fail("lease " + hex_of(response.lease) + " was never stored");
    }
    if (checking_ && sent_ns >= checking_since_ns_) {
      checker_.granted(response.lease, ttl_ms,
                       served_ns.upper_bound(kv::lease_slot(response.lease))->second);
    }
    // Some keep-alives race with the expiry.
    const uint64_t every_ms = random_.chance(20) ? ttl_ms - random_.below(20) : ttl_ms / 3;
    const auto lease = std::make_shared<HeldLease>(HeldLease{response.lease, ttl_ms, every_ms});
    keep_alive(lease);
    done(lease);
  };
  send_lease_call(cluster_, &random_, {KvLeaseVerb::grant, kNoLease, ttl_ms, near_key}, granted);
}

// It does not wait for a response, so keep-alives can overtake each other.
void LeaseClient::keep_alive(const LeasePtr& lease) {
  cluster_->after_ms(lease->renew_every_ms, [this, lease] {
    if (lease->released) return;
    if (!lease->paused) ask(KvLeaseVerb::keep_alive, lease);
    keep_alive(lease);
  });
}

void LeaseClient::ask(KvLeaseVerb verb, const LeasePtr& lease) {
  const uint64_t sent_ns = home_time_ns(lease->id);
  send_lease_call(cluster_, &random_, {verb, lease->id}, [=, this](const LeaseResponse& response) {
    if (response.code == KvCode::not_found) {
      GREY_MARK("sim: watch: a lease is found to have ended");
      lease->released = true;
      saw_end(lease->id, "it was not found");
    } else if (response.code == KvCode::ok && verb == KvLeaseVerb::keep_alive) {
      check(checker_.renewed(lease->id, sent_ns));
    }
  });
}

void LeaseClient::release(const LeasePtr& lease) {
  lease->released = true;
  if (random_.chance(50)) revoke(lease->id, 3);
  const KvLeaseVerb probe = random_.chance(50) ? KvLeaseVerb::inspect : KvLeaseVerb::keep_alive;
  cluster_->after_ms(random_.below(lease->ttl_ms * 3 / 2), [=, this] { ask(probe, lease); });
}

void LeaseClient::revoke(const LeaseId& lease, uint32_t attempts) {
  checker_.revoke_sent(lease);
  const LeaseCall call{KvLeaseVerb::revoke, lease};
  send_lease_call(cluster_, &random_, call, [=, this](const LeaseResponse& response) {
    if (response.code == KvCode::ok) {
      GREY_MARK("sim: watch: a lease is revoked");
      check(checker_.revoked(lease, home_time_ns(lease)));
    } else if (response.code != KvCode::not_found && attempts > 1) {
      cluster_->after_ms(random_.below(500), [=, this] { revoke(lease, attempts - 1); });
    }
  });
}

void LeaseClient::saw_end(const LeaseId& lease, const std::string& evidence) {
  check(checker_.ended(lease, home_time_ns(lease), evidence));
}

void LeaseClient::on_update(const KeyUpdate& update, bool swept) {
  const LeaseId before = update.before ? update.before->lease : kNoLease;
  const LeaseId after = update.after ? update.after->lease : kNoLease;
  if (before != kNoLease && swept) {
    GREY_MARK("sim: watch: the key of an ended lease is swept");
    saw_end(before, update.key + " was swept");
  }
  if (before != kNoLease && update.after && after != before) {
    GREY_MARK("sim: watch: a key is rewritten without its lease");
  }
  check(checker_.key_changed(update.key, after));
}

void LeaseClient::set_checking(bool checking) {
  checking_ = checking;
  checking_since_ns_ = cluster_->world().now_ns();
  checker_ = {};
}

uint64_t LeaseClient::home_time_ns(const LeaseId& lease) {
  return time_.now_ns(kv::lease_slot(lease));
}

void LeaseClient::check(const std::string& violation) {
  if (violation.empty()) return;
  cluster_->trace("VIOLATION: " + violation);
  cluster_->fail(violation);
}

}  // namespace grey::sim
