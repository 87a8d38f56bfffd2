#include "etcd/keyspace_check.h"

#include <utility>

#include "api_failure.h"
#include "backup/cluster_identity.h"
#include "etcd/keyspace_api.h"
#include "etcd/keyspace_import.h"
#include "etcd/quota_forecast.h"
#include "grey/common/keyspace_names.h"
#include "grey/kv_versioned.h"
#include "import/capacity.h"
#include "import/record.h"
#include "json_view.h"
#include "snapshot_view.h"

namespace greyctl {

KeyspaceCheck::KeyspaceCheck(Context& context, std::string name, Purpose purpose)
    : context_(context), name_(std::move(name)), purpose_(purpose) {
  refuse_if(size_problem({}));
}

void KeyspaceCheck::require_fit(const StagedKeyspace& staged, const boost::json::value& keyspace) {
  check_quotas(staged, keyspace);
  check_limits(staged);
  check_leases(staged);
  check_space(staged, keyspace);
  const KeyspaceSummary& summary = staged.summary();
  for (const std::string& warning : summary.warnings) warn(warning);
  if (summary.has_access_control) warn_about_access();
  const std::string other = backups::other_cluster_warning(context_.api(), summary.cluster);
  if (!other.empty()) warn(other);
}

std::string KeyspaceCheck::size_problem(boost::json::object sizes) {
  sizes["name"] = name_;
  sizes["step"] = "check";
  HttpRequest request = keyspace_request(context_, "POST", "keyspace-imports", sizes);
  request.is_preview = true;
  try {
    const boost::json::value limits =
        parse_document(context_.api().call_with_retries(request).body);
    max_batch_bytes_ = count_field(limits, "max_batch_bytes");
    if (member(limits, "max_lease_ttl_s"))
      max_lease_ttl_s_ = count_field(limits, "max_lease_ttl_s");
    return "";
  } catch (const ResponseFailure& failure) {
    const int status = failure.status();
    if (status == 409) return failure.what();
    // A migration works at feature level 4, which lacks this step.
    if (purpose_ == Purpose::migration && (status == 400 || status == 501)) return "";
    if (status != 400 && status != 404) throw;
    throw Failure(kFailed,
                  "the endpoint runs a release without keyspace restores; upgrade all nodes, "
                  "then run greyctl cluster finalize");
  }
}

void KeyspaceCheck::check_limits(const StagedKeyspace& staged) {
  const StagedKeyspace::Sizes& sizes = staged.sizes();
  std::string problem = size_problem({{"key_bytes", sizes.key.bytes},
                                      {"value_bytes", sizes.value.bytes},
                                      {"batch_bytes", import_batch_bytes(sizes.largest_item_bytes)},
                                      {"leases", staged.summary().leases.size()}});
  if (!max_batch_bytes_) {
    warn("cannot check the configured size limits below feature level 5");
    if (sizes.value.bytes > grey::kMaxVersionedValueBytes) problem = "a value exceeds 4 MiB";
  }
  if (problem.empty()) return;
  refuse_if(problem + ". It has " + staged.content_text() + "; the longest is the " +
            key_text(sizes.key.key) + ", and the largest value has " +
            size_text(sizes.value.bytes) + ", in the " + key_text(sizes.value.key));
}

void KeyspaceCheck::check_leases(const StagedKeyspace& staged) const {
  for (const auto& [id, ttl_s] : staged.summary().leases) {
    if (std::cmp_less_equal(ttl_s, max_lease_ttl_s_)) continue;
    const std::string limit = max_lease_ttl_s_ == kLevel5LeaseTtlS
                                  ? "49 days below feature level 6; upgrade all nodes, then run "
                                    "greyctl cluster finalize"
                                  : std::to_string(max_lease_ttl_s_) + " s";
    refuse_if("the lease " + std::to_string(id) + " has a TTL of " + std::to_string(ttl_s) +
              " s, but leases last up to " + limit);
  }
}

void KeyspaceCheck::check_quotas(const StagedKeyspace& staged, const boost::json::value& keyspace) {
  QuotaForecast forecast(name_, get("/v1/cluster/quotas"), keyspace);
  if (!forecast.has_quotas()) return;
  staged.for_each_item([&forecast](const KeyspaceItem& item) { forecast.add(item); });
  refuse_if(forecast.problem());
}

void KeyspaceCheck::check_space(const StagedKeyspace& staged, const boost::json::value& keyspace) {
  constexpr uint64_t kRecordsPerLease = 3;
  const std::string root = grey::keyspace_root(name_);
  const StagedKeyspace::Sizes& sizes = staged.sizes();
  const uint64_t leases = staged.summary().leases.size();
  CapacityDemand demand;
  demand.add_records(root, sizes.keys, sizes.bytes + sizes.keys * root.size());
  // Any key may be attached to a lease, which stores it again.
  if (leases != 0)
    demand.add_records(root, kRecordsPerLease * leases + sizes.keys, sizes.key_bytes);
  // The keyspace's state, and a deletion marker for each erased key.
  demand.add_records(root, 1 + (keyspace.is_null() ? 0 : count_field(keyspace, "keys")), 0);
  // Refusing to repeat an interrupted restore would leave the keyspace unavailable.
  const bool is_repeat = field(keyspace, "state") == "importing";
  refuse_if(capacity_problem(context_.api(), demand,
                             !is_repeat && !context_.has("skip-space-check"),
                             [this](const std::string& text) { warn(text); }));
}

// etcd's clients ignore that authentication is off, so nothing else would reveal it.
void KeyspaceCheck::warn_about_access() {
  warn("etcd's users and roles are not restored; see greyctl access.");
  if (field(get("/v1/access/whoami"), "mode") == "enforced") return;
  warn(
      "this cluster does not enforce access control, so every client that can connect can read "
      "and write the keyspace " +
      name_ + ", even without a password; see greyctl access enable");
}

boost::json::value KeyspaceCheck::get(const std::string& target) {
  Api& api = context_.api();
  std::string body;
  api.retry([&] { body = api.get(target + "?" + api.timeout_parameter()); });
  return parse_document(body);
}

void KeyspaceCheck::warn(const std::string& warning) const {
  context_.err() << "greyctl: warning: " << warning << '\n';
}

void KeyspaceCheck::refuse_if(const std::string& problem) const {
  if (problem.empty()) return;
  throw Failure(kFailed, "the input does not fit the keyspace " + name_ + ": " + problem +
                             ". Nothing was changed");
}

}  // namespace greyctl
