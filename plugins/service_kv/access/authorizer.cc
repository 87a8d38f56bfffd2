#include "access/authorizer.h"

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

// The result of an add is the value, and that of an append its length.
bool reveals_value(KvTxnVerb verb) {
  return verb != KvTxnVerb::put && verb != KvTxnVerb::erase && verb != KvTxnVerb::touch;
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

Authorizer::Authorizer(AccessShared* shared, Loop* loop, Presented presented)
    : shared_(shared), loop_(loop), presented_(std::make_shared<Presented>(std::move(presented))) {}

void Authorizer::authenticate() {
  version_ = shared_->active.version();
  ++generation_;
  const std::shared_ptr<const Policy> policy = shared_->active.get();
  mode_ = policy->rules().mode;
  principal_ = policy->authenticate(*presented_, shared_->host->clock()->wall_ms());
  const bool limited = mode_ == KvAccessMode::enforced && principal_.rights.rate != 0;
  bucket_ = limited ? shared_->rates.of(principal_.identity, loop_->now_ns()) : nullptr;
  lease_bucket_ = nullptr;
}

bool Authorizer::deny(KvPermission permission, const char* operation, std::string_view object,
                      std::string missing) {
  if (missing.empty()) missing = describe_permission(permission, object);
  const bool known = principal_.authenticated();
  denial_.code = known ? kForbidden : kUnauthenticated;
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

// The bounds are not repeated to the client, because they may come from a cursor.
bool Authorizer::allow_range(std::string_view start, std::string_view end) {
  return mode_ == KvAccessMode::off || principal_.may_read_range(start, end) ||
         deny(KvPermission::read_key, "range", start,
              "read permission for the whole range; list one of its prefixes");
}

// Both branches count, because which one runs would reveal the result of the compares.
bool Authorizer::allow_txn(const KvTxnRequest& request) {
  if (mode_ == KvAccessMode::off) return true;
  for (const KvCompare& compare : std::span(request.compares, request.compare_count)) {
    const std::string_view key = text_of(compare.key);
    // A writer learns existence and revision from any conditional write.
    if (compare.kind < KvCompareKind::value_is && principal_.may(KvPermission::write_key, key))
      continue;
    if (!allow(KvPermission::read_key, "txn", key)) return false;
  }
  for (const auto branch : {std::span(request.then_operations, request.then_count),
                            std::span(request.else_operations, request.else_count)}) {
    for (const KvTxnOperation& operation : branch) {
      const std::string_view key = text_of(operation.key);
      if (reveals_value(operation.verb) && !allow(KvPermission::read_key, "txn", key)) return false;
      if (operation.verb != KvTxnVerb::get && !allow(KvPermission::write_key, "txn", key))
        return false;
    }
  }
  return allow(KvPermission::connect, "txn", "");
}

// A role's prefix covers a watched prefix exactly if it covers the key of the same text.
bool Authorizer::allow_watch(std::string_view key, bool is_prefix) {
  if (!is_prefix) return allow(KvPermission::read_key, "watch", key);
  return mode_ == KvAccessMode::off || principal_.may(KvPermission::read_key, key) ||
         deny(key.empty() ? KvPermission::read_all : KvPermission::read_key, "watch", key,
              key.empty() ? ""
                          : "read permission for the prefix " +
                                json_string(redact_secrets(key, kShownKeyBytes)));
}

bool Authorizer::allow_leases() {
  return mode_ == KvAccessMode::off || !principal_.rights.write.empty() ||
         deny(KvPermission::write_key, "lease", "", "write permission for any key");
}

bool Authorizer::allow_lease_of(std::string_view owner) {
  return mode_ == KvAccessMode::off || principal_.admin || principal_.identity == owner ||
         deny(KvPermission::admin, "lease", owner,
              "the admin role, which is needed to use another identity's lease");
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
