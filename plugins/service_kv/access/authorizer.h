// Decides one client's requests by the node's current policy, and records the denials.
#ifndef GREY_SERVICE_KV_AUTHORIZER_H_
#define GREY_SERVICE_KV_AUTHORIZER_H_

#include <array>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "access/active_policy.h"
#include "access/audit_log.h"
#include "access/declaration.h"
#include "access/rate_limiter.h"
#include "authentication/external_token.h"
#include "grey/common/client_identity.h"

namespace grey::kv {

// What the authorizers of a node share. Any loop.
struct AccessShared {
  enum Reason : uint8_t { unauthenticated, forbidden, rate_limited, rules_unconfirmed };

  explicit AccessShared(Host* owner);

  Host* const host;
  ActivePolicy active;
  RateBuckets rates;
  RateBuckets lease_rates;
  AuditLog* audit = nullptr;
  std::array<Ref<Instrument>, 4> denied;  // by reason
};

// On one loop. The methods return whether the request may proceed; if not, denial() says why.
class Authorizer {
 public:
  // `external` is null unless the client's token may be an authenticator's.
  Authorizer(AccessShared* shared, Loop* loop, Presented presented,
             std::unique_ptr<ExternalToken> external = nullptr);

  // Call it before the other methods, for each request. It costs one atomic load unless the policy
  // has changed or the token has an expiry.
  void update() {
    if (version_ != shared_->active.version()) return authenticate();
    if (due_ms_ != 0 && shared_->host->clock()->wall_ms() >= due_ms_) recheck();
  }
  // The token, if requests must wait until it has been verified; otherwise null.
  ExternalToken* pending_token() { return external_ ? find_pending_token() : nullptr; }
  // Changes whenever update() may have changed the principal or the mode.
  uint64_t generation() const { return generation_; }
  KvAccessMode mode() const { return mode_; }
  const Principal& principal() const { return principal_; }
  const std::shared_ptr<const Presented>& presented() const { return presented_; }
  const Denial& denial() const { return denial_; }

  // `object`: the key for read_key and write_key; otherwise only for the audit log.
  bool allow(KvPermission permission, const char* operation, std::string_view object) {
    return mode_ == KvAccessMode::off || principal_.may(permission, object) ||
           deny(permission, operation, object);
  }
  // `operation` names the request in the audit log, unless the use has a name of its own.
  bool allow(const char* operation, const KeyUse& use);
  // A request needs an identity or a role even if it uses no key.
  bool allow_all(const char* operation, std::span<const KeyUse> uses);
  bool allow_lease_of(std::string_view owner);
  // For a lease of the keyspace with a key that the client lacks the permission for. Like the
  // others, it returns true unless the rules are enforced.
  bool deny_lease_keys(KvPermission permission, std::string_view root);
  // Like allow_repository_of(), but records no denial.
  bool may_use_repository_of(std::string_view owner) const;
  bool allow_repository_of(std::string_view name, std::string_view owner);
  // Counts key requests against the identity's rate: all of them or none.
  bool within_rate(uint64_t requests);
  // Keep-alives and revokes have a large allowance of their own, and beyond it count as usual.
  bool within_lease_rate();
  void refund(uint64_t requests) {
    if (bucket_) bucket_->refund(principal_.rights.rate, requests);
  }
  // Whether the rules are recent enough. `survives_cutoff`: the request is served even by a node
  // that cannot reach the control group. Includes update().
  bool rules_suffice(bool survives_cutoff, KvCode otherwise);
  // Always false.
  bool refuse_for_rules(KvCode code);
  // False, with a denial, while the verdict about an external token is missing or too old to use.
  bool has_current_verdict();

  void record_action(const char* operation, std::string_view object, std::string_view outcome);

 private:
  void authenticate();
  void recheck();
  void set_due_time();
  ExternalToken* find_pending_token();
  bool covers(KvPermission permission, const KeyUse& use) const;
  bool deny(KvPermission permission, const char* operation, const KeyUse& use);
  // True in audit-only mode.
  bool deny(KvPermission permission, const char* operation, std::string_view object,
            std::string missing = "");

  AccessShared* const shared_;
  Loop* const loop_;
  std::shared_ptr<const Presented> presented_;
  std::unique_ptr<ExternalToken> external_;
  bool uses_external_ = false;  // Grey does not know the token
  uint64_t due_ms_ = 0;         // of the next recheck(); 0: never
  uint64_t version_ = 0;
  uint64_t generation_ = 0;
  KvAccessMode mode_ = KvAccessMode::off;
  Principal principal_;
  std::shared_ptr<RateBucket> bucket_;        // null: unlimited
  std::shared_ptr<RateBucket> lease_bucket_;  // created on first use
  Denial denial_{KvCode::ok, ""};
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_AUTHORIZER_H_
