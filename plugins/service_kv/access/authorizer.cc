#include "access/authorizer.h"

#include <algorithm>
#include <span>
#include <utility>

#include "access/secrets.h"
#include "grey/common/text.h"

namespace grey::kv {
namespace {

constexpr size_t kShownKeyBytes = 100;
constexpr uint32_t kLeaseRequestsPerSecond = 10'000;

std::string describe_permission(KvPermission permission, std::string_view key) {
  switch (permission) {
    case KvPermission::read_key:
      return "read permission for the key " + json_string(redact_secrets(key, kShownKeyBytes));
    case KvPermission::write_key:
      return "write permission for the key " + json_string(redact_secrets(key, kShownKeyBytes));
    case KvPermission::cluster_read:
      return "cluster read permission";
    case KvPermission::cluster_write:
      return "cluster write permission";
    case KvPermission::read_all:
      return "read permission for all keys";
    default:
      return "the admin role";
  }
}

// The bounds of a range are not repeated to the client, because they may come from a cursor.
std::string describe_permission(KvPermission permission, const KeyUse& use) {
  const bool reads = permission == KvPermission::read_key;
  const std::string needed = reads ? "read permission for " : "write permission for ";
  const std::string quoted = json_string(redact_secrets(use.key, kShownKeyBytes));
  switch (use.extent) {
    case KeyExtent::range:
      return needed + (reads ? "the whole range; list one of its prefixes" : "the whole range");
    case KeyExtent::prefix:
      return needed + (use.key.empty() ? "all keys" : "the prefix " + quoted);
    case KeyExtent::any:
      return needed + (use.key.empty() ? "any key" : "any key with the prefix " + quoted);
    case KeyExtent::key:
      break;
  }
  return describe_permission(permission, use.key);
}

}  // namespace

AccessShared::AccessShared(Host* owner) : host(owner) {
  constexpr std::array kLabels = {R"(reason="unauthenticated")", R"(reason="forbidden")",
                                  R"(reason="rate_limited")", R"(reason="rules_unconfirmed")"};
  for (size_t reason = 0; reason < denied.size(); ++reason) {
    denied.at(reason) = Ref<Instrument>::adopt(host->meter()->instrument(
        MetricKind::counter, "grey_access_denied_total",
        "Requests that access control denied, or would have denied in audit-only mode, by reason.",
        kLabels.at(reason), nullptr, 0));
  }
}

Authorizer::Authorizer(AccessShared* shared, Loop* loop, Presented presented,
                       std::unique_ptr<ExternalToken> external)
    : shared_(shared),
      loop_(loop),
      presented_(std::make_shared<Presented>(std::move(presented))),
      external_(std::move(external)) {}

void Authorizer::authenticate() {
  version_ = shared_->active.version();
  ++generation_;
  const std::shared_ptr<const Policy> policy = shared_->active.get();
  mode_ = policy->rules().mode;
  const uint64_t now_ms = shared_->host->clock()->wall_ms();
  uses_external_ = external_ && policy->has_unknown_token(*presented_);
  if (uses_external_) {
    external_->advance(now_ms);
    const auto presented = std::make_shared<Presented>(*presented_);
    presented->verdict = external_->verdict();
    presented_ = presented;
  }
  principal_ = policy->authenticate(*presented_, now_ms);
  set_due_time();
  const bool limited = mode_ == KvAccessMode::enforced && principal_.rights.rate != 0;
  bucket_ = limited ? shared_->rates.of(principal_.identity, loop_->now_ns()) : nullptr;
  lease_bucket_ = nullptr;
}

void Authorizer::recheck() {
  const uint64_t now_ms = shared_->host->clock()->wall_ms();
  const bool has_expired = principal_.expires_ms != 0 && now_ms >= principal_.expires_ms;
  if (has_expired || (uses_external_ && external_->advance(now_ms))) return authenticate();
  set_due_time();
}

void Authorizer::set_due_time() {
  due_ms_ = principal_.expires_ms;
  if (!uses_external_) return;
  due_ms_ = due_ms_ == 0 ? external_->due_ms() : std::min(due_ms_, external_->due_ms());
}

ExternalToken* Authorizer::find_pending_token() {
  update();
  const bool is_pending = uses_external_ && external_->is_verifying() &&
                          external_->is_pending(shared_->host->clock()->wall_ms());
  return is_pending ? external_.get() : nullptr;
}

bool Authorizer::has_current_verdict() {
  const ExternalToken* token = pending_token();
  if (!token || !token->lacks_result()) return true;
  denial_.code = KvCode::busy;
  denial_.message = "the token has not been verified yet; retry";
  return false;
}

bool Authorizer::deny(KvPermission permission, const char* operation, std::string_view object,
                      std::string missing) {
  if (missing.empty()) missing = describe_permission(permission, object);
  const bool known = principal_.authenticated();
  denial_.code = known ? kForbidden : kUnauthenticated;
  if (principal_.is_undecided()) denial_.code = KvCode::busy;
  if (principal_.rejection) {
    denial_.message = principal_.rejection;
  } else if (permission == KvPermission::connect) {
    denial_.message = "authentication required: send a token or a client certificate";
  } else {
    denial_.message =
        (known ? "" : "authentication required: ") + principal_.identity + " lacks " + missing;
  }
  const bool enforced = mode_ == KvAccessMode::enforced;
  shared_->denied.at(known ? AccessShared::forbidden : AccessShared::unauthenticated)->add(1);
  shared_->audit->record({AuditKind::denial, principal_.identity, presented_->address, operation,
                          object, (enforced ? "denied: " : "would be denied: ") + denial_.message});
  return !enforced;
}

bool Authorizer::deny(KvPermission permission, const char* operation, const KeyUse& use) {
  return deny(permission, use.operation ? use.operation : operation, use.key,
              describe_permission(permission, use));
}

// A role's prefix covers a prefix exactly if it covers the key of the same text.
bool Authorizer::covers(KvPermission permission, const KeyUse& use) const {
  if (use.extent == KeyExtent::range) return principal_.may_use_range(permission, use.key, use.end);
  if (use.extent == KeyExtent::any) return principal_.may_use_any(permission, use.key);
  return principal_.may(permission, use.key);
}

bool Authorizer::allow(const char* operation, const KeyUse& use) {
  if (mode_ == KvAccessMode::off) return true;
  const bool reads =
      use.has(kReadsKey) || (use.has(kProbesKey) && !covers(KvPermission::write_key, use));
  if (reads && !covers(KvPermission::read_key, use) &&
      !deny(KvPermission::read_key, operation, use))
    return false;
  return !use.has(kWritesKey) || covers(KvPermission::write_key, use) ||
         deny(KvPermission::write_key, operation, use);
}

bool Authorizer::allow_all(const char* operation, std::span<const KeyUse> uses) {
  if (mode_ == KvAccessMode::off) return true;
  bool uses_keys = false;
  for (const KeyUse& use : uses) {
    if (!allow(operation, use)) return false;
    uses_keys = uses_keys || (use.effects & (kReadsKey | kWritesKey | kProbesKey)) != 0;
  }
  return uses_keys || allow(KvPermission::connect, operation, uses.empty() ? "" : uses.front().key);
}

bool Authorizer::allow_lease_of(std::string_view owner) {
  return mode_ == KvAccessMode::off || principal_.admin || principal_.identity == owner ||
         deny(KvPermission::admin, "lease", owner,
              "the admin role, which is needed to use another identity's lease");
}

bool Authorizer::deny_lease_keys(KvPermission permission, std::string_view root) {
  const char* right = permission == KvPermission::read_key ? "read" : "write";
  return mode_ == KvAccessMode::off ||
         deny(permission, "keyspace lease", root,
              std::string(right) + " permission for a key that is attached to the lease");
}

bool Authorizer::may_use_repository_of(std::string_view owner) const {
  return mode_ == KvAccessMode::off || principal_.identity == owner ||
         principal_.may(KvPermission::cluster_write);
}

bool Authorizer::allow_repository_of(std::string_view name, std::string_view owner) {
  return may_use_repository_of(owner) ||
         deny(KvPermission::cluster_write, "backup", name,
              "cluster write permission, which is needed for the backup repository of " +
                  std::string(owner) +
                  "; to hand it over, run greyctl cluster set "
                  "--forget-repository " +
                  std::string(name));
}

bool Authorizer::within_rate(uint64_t requests) {
  if (!bucket_ || bucket_->take(principal_.rights.rate, loop_->now_ns(), 1, requests)) return true;
  shared_->denied[AccessShared::rate_limited]->add(1);
  denial_ = {KvCode::busy, principal_.identity + " has exceeded its rate limit of " +
                               std::to_string(principal_.rights.rate) + " requests per second"};
  return false;
}

bool Authorizer::within_lease_rate() {
  if (!bucket_) return true;
  const uint64_t now_ns = loop_->now_ns();
  if (!lease_bucket_) lease_bucket_ = shared_->lease_rates.of(principal_.identity, now_ns);
  return lease_bucket_->take(kLeaseRequestsPerSecond, now_ns) || within_rate(1);
}

bool Authorizer::rules_suffice(bool survives_cutoff, KvCode otherwise) {
  const ActivePolicy& active = shared_->active;
  // Read before the policy, which is published before it is trusted.
  const bool confirmed = active.is_confirmed(loop_->now_ns());
  const bool loaded = active.loaded;
  update();
  if (confirmed || (loaded && loop_->now_ns() < active.enabling_until_ns)) return true;
  if (loaded && (survives_cutoff || mode_ != KvAccessMode::enforced)) return true;
  return refuse_for_rules(otherwise);
}

bool Authorizer::refuse_for_rules(KvCode code) {
  const bool loaded = shared_->active.loaded;
  shared_->denied[AccessShared::rules_unconfirmed]->add(1);
  denial_.code = code;
  denial_.message =
      loaded ? "this node cannot confirm its access rules with the control group's quorum, so it "
               "serves only stale reads and recovery (if nodes are permanently lost, see greyctl "
               "recover plan); nothing was changed"
             : "this node has not loaded the cluster's access rules yet; nothing was changed";
  return false;
}

void Authorizer::record_action(const char* operation, std::string_view object,
                               std::string_view outcome) {
  shared_->audit->record(
      {AuditKind::action, principal_.identity, presented_->address, operation, object, outcome});
}

}  // namespace grey::kv
