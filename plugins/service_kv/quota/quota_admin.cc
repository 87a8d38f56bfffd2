#include "quota/quota_admin.h"

#include <boost/json.hpp>
#include <optional>
#include <string>
#include <utility>

#include "cluster/change_failure.h"
#include "cluster/previews.h"
#include "cluster/verb_fields.h"
#include "grey/common/base64.h"
#include "grey/common/text.h"

namespace grey::kv {
namespace {

boost::json::object quota_json(const std::string& prefix, uint64_t limit_bytes) {
  boost::json::object out;
  if (is_utf8(prefix)) {
    out["prefix"] = prefix;
  } else {
    out["prefix_base64"] = to_base64(prefix);
  }
  out["limit_bytes"] = limit_bytes;
  return out;
}

Document quota_list(const std::vector<QuotaStatus>& quotas) {
  boost::json::array list;
  for (const QuotaStatus& quota : quotas) {
    boost::json::object each = quota_json(quota.prefix, quota.limit_bytes);
    each["used_bytes"] = nullptr;
    if (quota.is_complete) each["used_bytes"] = quota.used_bytes;
    each["exceeded"] = quota.exceeded();
    list.push_back(std::move(each));
  }
  return {200, boost::json::serialize(boost::json::object{{"quotas", std::move(list)}})};
}

std::optional<std::string> quota_prefix_in(const boost::json::object& fields) {
  const boost::json::value* text = fields.if_contains("prefix");
  const boost::json::value* base64 = fields.if_contains("prefix_base64");
  const boost::json::value* given = text ? text : base64;
  if (!given || (text && base64) || !given->is_string()) return std::nullopt;
  const std::string value(given->get_string());
  return text ? std::optional(value) : from_base64(value);
}

struct QuotaRequest {
  // Returns what is wrong with the arguments, or "".
  std::string parse(const boost::json::object& fields, bool deletes);
  // As ControlWriter::Edit. `proposed`: by an earlier attempt.
  bool edit(ControlState* state, bool proposed);

  std::string prefix;
  uint64_t bytes = 0;  // 0: the quota is deleted
  bool previews = false;
  // Of the latest attempt.
  std::optional<Document> error;
  bool differs = false;
};

std::string QuotaRequest::parse(const boost::json::object& fields, bool deletes) {
  const std::optional<std::string> given = quota_prefix_in(fields);
  if (!given) return R"(give either "prefix" as a string or "prefix_base64" in base64)";
  prefix = *given;
  if (deletes) return "";
  if (prefix.size() > kMaxQuotaPrefixBytes) {
    return "a quota's prefix may have at most " + std::to_string(kMaxQuotaPrefixBytes) + " bytes";
  }
  const boost::json::value* limit = fields.if_contains("bytes");
  if (!limit || !limit->is_int64() || limit->get_int64() < 1) {
    return R"("bytes" must be an integer from 1 to 2^63 - 1; to lift a quota, delete it)";
  }
  bytes = static_cast<uint64_t>(limit->get_int64());
  return fields.size() == 2 ? "" : R"(the only fields are "prefix", "prefix_base64" and "bytes")";
}

bool QuotaRequest::edit(ControlState* state, bool proposed) {
  error.reset();
  const QuotaLimits limits = quota_limits_of(*state);
  const auto current = limits.find(prefix);
  const bool exists = current != limits.end();
  if (state->cluster.level < kQuotaLevel) {
    error = error_document(501, "not_implemented",
                           "quotas require feature level 4; upgrade all nodes, then run greyctl "
                           "cluster finalize",
                           false);
  } else if (bytes == 0 && !exists && !proposed) {  // an earlier attempt may have deleted it
    error = error_document(404, "not_found",
                           "the prefix \"" + printable_prefix(prefix) + "\" has no quota", false);
  } else if (bytes != 0 && !exists && limits.size() >= kMaxQuotas) {
    error = error_document(
        413, "too_large",
        "a cluster may have at most " + std::to_string(kMaxQuotas) + " quotas; delete one first",
        false);
  }
  differs = bytes != (exists ? current->second : 0);
  if (error || !differs || previews) return false;
  if (bytes == 0) {
    state->others.erase(quota_record_key(prefix));
  } else {
    state->others[quota_record_key(prefix)] = std::to_string(bytes);
  }
  return true;
}

}  // namespace

QuotaAdmin::QuotaAdmin(Loop* loop, Control* control, QuotaMonitor* monitor)
    : JobComponent(loop), control_(control), monitor_(monitor) {}

void QuotaAdmin::add_actions(AdminTable* actions) {
  using Respond = AdminOperation::Respond;
  const auto list = [this](const VerbRequest&, const Respond& respond) {
    respond(is_serving() ? quota_list(monitor_->statuses())
                         : change_failure(ChangeOutcome::not_serving));
  };
  const auto change = [this](bool deletes) {
    return [this, deletes](const VerbRequest& request, const Respond& respond) {
      scope_.spawn(change_quota(request, deletes), respond);
    };
  };
  actions->insert({
      {"quotas/list", {KvPermission::cluster_read, AdminKind::report, list}},
      {"quotas/set", {KvPermission::admin, AdminKind::change, change(false)}},
      {"quotas/delete", {KvPermission::admin, AdminKind::change, change(true)}},
  });
  add_preview(actions, "quotas/set");
  add_preview(actions, "quotas/delete");
}

Async<Document> QuotaAdmin::change_quota(VerbRequest request, bool deletes) {
  QuotaRequest quota;
  quota.previews = is_preview(request);
  const std::string problem = quota.parse(fields_of(request.body), deletes);
  if (!problem.empty()) co_return error_document(400, "bad_request", problem, false);

  ControlChange change(kQuotaLevel);
  const auto edit = [&](ControlState* state) { return quota.edit(state, change.proposed()); };
  const auto serves = [this] { return is_serving(); };
  const ChangeOutcome outcome =
      co_await change.write(&scope_, control_->writer(), edit, request.deadline_ns, serves);
  if (outcome != ChangeOutcome::confirmed) co_return change_failure(outcome);
  if (quota.error) co_return *quota.error;
  if (quota.previews) co_return preview_document(quota.differs);

  // Reads the control state, so that this node lists and enforces the change when it responds.
  const auto adopt = [this](ControlState* state) {
    monitor_->adopt(*state);
    return false;
  };
  if (is_serving()) co_await control_->writer()->change(adopt, request.deadline_ns);
  boost::json::object out;
  if (!deletes) {
    out = quota_json(quota.prefix, quota.bytes);
    out["changed"] = change.proposed();
  }
  co_return Document{200, boost::json::serialize(out)};
}

}  // namespace grey::kv
