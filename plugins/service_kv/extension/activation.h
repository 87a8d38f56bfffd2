// Makes an extension active on one node at a time, with a key that is attached to a lease.
#ifndef GREY_SERVICE_KV_EXTENSION_ACTIVATION_H_
#define GREY_SERVICE_KV_EXTENSION_ACTIVATION_H_

#include <array>
#include <functional>
#include <string>

#include "grey/glue/bytes.h"
#include "grey/host.h"
#include "grey/kv_access.h"
#include "grey/kv_leases.h"
#include "runtime/alarm.h"

namespace grey::kv {

// On loop 0. It uses the client interfaces, so access control and quotas apply.
class Activation {
 public:
  static constexpr uint64_t kLeaseTtlMs = 10'000;
  // The node deactivates this long after it has sent its last successful renewal.
  static constexpr uint64_t kTrustedNs = 8'000'000'000;

  // Gets the lock key's revision, or 0 when the node is no longer active.
  using Changed = std::function<void(uint64_t revision)>;

  // `host`, `scope` and `caller` are borrowed.
  Activation(Host* host, Scope* scope, KvCaller* caller, std::string name, Changed changed);

  std::string_view lock_key() const { return lock_key_.text(); }
  // Competes until the scope stops, and then releases the lock.
  Async<> run();

 private:
  struct Reply {
    KvCode code = KvCode::ok;
    std::string message = {};
    uint64_t revision = 0;
  };
  class Call;

  Async<> hold_lock();
  Async<> renew_until_lost(uint64_t revision);
  Async<Reply> read_lock();
  Async<Reply> create_lock();
  Async<Reply> use_lease(KvLeaseVerb verb);
  void trust_from(uint64_t sent_ns);
  void set_revision(uint64_t revision);
  void report(const Reply& reply);
  uint64_t deadline_ns() const;

  Host* const host_;
  Scope* const scope_;
  KvCaller* const caller_;
  const std::string name_;
  const Changed changed_;
  const Buffer lock_key_;
  std::array<uint8_t, 16> lease_{};
  uint64_t revision_ = 0;  // 0: not active
  std::string problem_;
  Alarm distrust_{scope_, [this] { set_revision(0); }};
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_EXTENSION_ACTIVATION_H_
