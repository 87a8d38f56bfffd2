#include "access/admission.h"

#include <algorithm>
#include <utility>

#include "grey/common/reserved_keys.h"
#include "grey/glue/prefix.h"
#include "layout/placement.h"

namespace grey::kv {
namespace {

// The limit on requests in flight bounds the sum of smaller ones.
constexpr uint64_t kUnchargedRequestBytes = 1 << 10;
// In the watch, in the index that finds it, and in its guard.
constexpr uint64_t kCopiesOfWatchedKey = 3;

void sample_use(ClientContext* client, const KeyUse& use, bool is_stream) {
  RequestSampler* sampler = client->sampler;
  if (!sampler->selects(client->loop->now_ns())) return;
  const Authorizer& authorizer = client->authorizer;
  const bool is_write = use.has(kWritesKey);
  sampler->record_client(authorizer.principal().identity, authorizer.presented()->address,
                         is_write);
  const Router* router = client->router();
  if (is_stream || use.extent != KeyExtent::key || use.key.empty() ||
      use.key.size() > router->max_key_bytes() || router->shards() == 0) {
    return;
  }
  sampler->record_key(use.key, shard_of_group(router->map().group_of(view_of(use.key))), is_write);
}

std::string audited_object(const KeyUse& use) {
  constexpr size_t kAuditedKeyBytes = 1 << 10;
  std::string object(use.key.substr(0, kAuditedKeyBytes));
  const bool is_range = use.extent == KeyExtent::range;
  if (use.end.empty() || (is_range && use.end == behind_prefix(object))) return object;
  return object.append(is_range ? " up to " : " ").append(use.end.substr(0, kAuditedKeyBytes));
}

// What a keyspace has decided, such as a missing lease, is not a failure of the request.
KvCode counted_code(KvCode code) {
  return code > kForbidden && code != kQuotaExceeded ? KvCode::condition_failed : code;
}

// Checks the permission again after each change of the rules, so that a denial is audited once.
class AdmittedWatch {
 public:
  AdmittedWatch(ClientContext* client, RequestKind kind, const KeyUse& keys, uint64_t bytes)
      : client_(client),
        alive_(Ref<Object>::share(client->owner)),
        kind_(kind),
        key_(keys.key),
        extent_(keys.extent),
        bytes_(bytes),
        checked_generation_(client->authorizer.generation()) {}
  AdmittedWatch(const AdmittedWatch&) = delete;
  AdmittedWatch& operator=(const AdmittedWatch&) = delete;
  ~AdmittedWatch() { client_->watch_keys->release(bytes_); }

  std::optional<Denial> check() {
    Authorizer& authorizer = client_->authorizer;
    const bool permitted =
        authorizer.rules_suffice(false, KvCode::no_quorum) &&
        (std::exchange(checked_generation_, authorizer.generation()) == authorizer.generation() ||
         authorizer.allow(traits_of(kind_).name, {key_, kReadsKey, extent_}));
    return permitted ? std::nullopt : std::optional(client_->denial());
  }

 private:
  ClientContext* const client_;
  const Ref<Object> alive_;
  const RequestKind kind_;
  const std::string key_;
  const KeyExtent extent_;
  const uint64_t bytes_;
  uint64_t checked_generation_;
};

}  // namespace

RequestAdmission::RequestAdmission(ClientContext* client, RequestKind kind, uint64_t copied_bytes)
    : metrics_(client->metrics),
      loop_(client->loop),
      started_ns_(client->loop->now_ns()),
      kind_(kind) {
  if (copied_bytes <= kUnchargedRequestBytes || !client->account) return;
  extras().memory.open(client->account.get());
  extras_->memory.resize(kCopiesOfRequest * copied_bytes);
}

RequestAdmission::~RequestAdmission() = default;

RequestAdmission::Extras& RequestAdmission::extras() {
  if (!extras_) extras_ = std::make_unique<Extras>();
  return *extras_;
}

void RequestAdmission::count_for(std::string_view key) {
  const std::string_view root = keyspace_root_of(key);
  if (!root.empty()) keyspace_ = keyspace_name(root);
}

// A router that is not serving refuses every request itself, with the reason.
std::optional<Denial> RequestAdmission::admit(ClientContext* client,
                                              const Declaration& declaration) {
  if (!client->router()->serving()) return std::nullopt;
  if (!authorize(client, declaration)) return client->denial();
  uint32_t effects = 0;
  for (const KeyUse& use : declaration.uses) {
    effects |= use.effects;
    if (use.has(kIsSampled)) sample_use(client, use, traits_of(kind_).is_stream);
  }
  if ((effects & kAddsData) != 0) check_quotas(*client, declaration);
  if ((effects & kIsAudited) != 0) prepare_audit(*client, declaration);
  return std::nullopt;
}

// Rules that are not loaded or have lapsed may lack a new token, so they are examined first.
bool RequestAdmission::authorize(ClientContext* client, const Declaration& declaration) {
  Authorizer& authorizer = client->authorizer;
  const RequestTraits& traits = traits_of(kind_);
  const KvCode unavailable = traits.is_write ? KvCode::read_only : KvCode::no_quorum;
  // A request can reach its deadline while earlier ones are still held.
  const bool has_rules = traits.is_ordered && !client->wait->empty()
                             ? authorizer.refuse_for_rules(unavailable)
                             : authorizer.rules_suffice(declaration.is_stale_read, unavailable);
  if (!has_rules || !authorizer.allow_all(traits.name, declaration.uses)) {
    refused_as_ = authorizer.denial().code;
    return false;
  }
  const bool is_within_rate =
      declaration.keeps_lease
          ? authorizer.within_lease_rate()
          : declaration.requests == 0 || authorizer.within_rate(declaration.requests);
  if (!is_within_rate) refused_as_ = kRateLimited;
  return is_within_rate;
}

void RequestAdmission::check_quotas(const ClientContext& client, const Declaration& declaration) {
  const QuotaGate* quotas = client.service->quotas;
  if (!quotas->any_exceeded()) return;
  for (const KeyUse& use : declaration.uses) {
    if (!use.has(kAddsData)) continue;
    if (std::optional<std::string> refusal = quotas->refusal_of_key(use.key)) {
      extras().quota_message = std::move(*refusal);
      extras_->quota_code = client.quota_code;
      return;
    }
  }
}

// The identity is kept, because its token may be revoked before the request ends.
void RequestAdmission::prepare_audit(const ClientContext& client, const Declaration& declaration) {
  Extras& kept = extras();
  kept.log = client.bulk_deletes;
  kept.identity = client.authorizer.principal().identity;
  kept.presented = client.authorizer.presented();
  for (size_t i = 0; i < declaration.uses.size(); ++i) {
    const KeyUse& use = declaration.uses[i];
    if (!use.has(kIsAudited)) continue;
    kept.audited.push_back({i, use.operation ? use.operation : traits_of(kind_).name,
                            audited_object(use), use.extent == KeyExtent::range});
  }
}

void RequestAdmission::finish(KvCode* code, const char** message, const Deleted& deleted) {
  metrics_->record(loop_, kind_, refused_as_.value_or(counted_code(*code)), started_ns_, keyspace_);
  if (!extras_) return;
  audit(*code, deleted);
  if (*code != kQuotaExceeded) return;
  *code = extras_->quota_code;
  *message = extras_->quota_message.c_str();
}

// A request that certainly had no effect is not recorded.
void RequestAdmission::audit(KvCode code, const Deleted& deleted) const {
  const bool is_unknown = code == KvCode::unknown_outcome;
  if (code != KvCode::ok && !is_unknown) return;
  for (const AuditedUse& use : extras_->audited) {
    const std::optional<uint64_t> keys = is_unknown ? 0 : deleted(use.index);
    if (!keys || (*keys == 0 && use.deletes_keys && !is_unknown)) continue;
    const KvBulkDelete report{sizeof(report),
                              is_unknown ? KvBulkOutcome::unknown : KvBulkOutcome::complete,
                              extras_->identity.c_str(),
                              use.operation,
                              view_of(use.object),
                              *keys};
    extras_->log->record(report, extras_->presented->address, use.deletes_keys);
  }
}

WatchAdmission admit_watch(ClientContext* client, RequestKind kind, const KeyUse& keys,
                           uint64_t key_bytes, KvCode no_memory) {
  RequestAdmission admission(client, kind);
  if (kind == RequestKind::keyspace_watch) admission.count_for(keys.key);
  WatchAdmission result{admission.admit(client, {{&keys, 1}}), nullptr};
  const uint64_t bytes = kCopiesOfWatchedKey * key_bytes;
  KvCode code = result.denial ? result.denial->code : KvCode::ok;
  if (!result.denial && !client->watch_keys->try_acquire(bytes)) {
    code = KvCode::busy;
    result.denial = {no_memory,
                     "this node has no memory for another watch of so long a key; use another "
                     "node, or raise the client API's buffer_limit"};
  }
  const char* message = "";
  admission.finish(&code, &message);
  if (result.denial) return result;
  result.guard = [watch = std::make_shared<AdmittedWatch>(client, kind, keys, bytes)] {
    return watch->check();
  };
  return result;
}

}  // namespace grey::kv
