#include "quota/quota_admin.h"

#include <boost/json.hpp>
#include <optional>
#include <string>
#include <utility>

#include "cluster/previews.h"
#include "cluster/verb_fields.h"
#include "grey/common/base64.h"
#include "grey/common/text.h"

namespace grey::kv {
namespace {

constexpr uint64_t kQuotaLevelRetryNs = 100'000'000;

Document quota_admin_unavailable() {
  return error_document(503, "starting", "this node is not serving as a member", true);
}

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

}  // namespace

struct QuotaAdmin::Change {
  // Returns what is wrong with the arguments, or "".
  std::string parse(const boost::json::object& fields, bool deletes);
  // As ControlWriter::Edit.
  bool edit(ControlState* state);

  AdminOperation::Respond respond;
  uint64_t deadline_ns = 0;
  std::string prefix;
  uint64_t bytes = 0;  // 0: the quota is deleted
  bool previews = false;
  bool proposed = false;  // in any attempt
  // Of the latest attempt.
  std::optional<Document> error;
  bool differs = false;
  bool too_early = false;  // the cluster is still raising its feature level
};

std::string QuotaAdmin::Change::parse(const boost::json::object& fields, bool deletes) {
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

bool QuotaAdmin::Change::edit(ControlState* state) {
  error.reset();
  const bool has_level = state->cluster.level >= kQuotaLevel;
  too_early = state->revision == 0 || (!has_level && state->cluster.next_level >= kQuotaLevel);
  if (too_early) return false;
  const QuotaLimits limits = quota_limits_of(*state);
  const auto current = limits.find(prefix);
  const bool exists = current != limits.end();
  if (!has_level) {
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
  proposed = true;
  return true;
}

QuotaAdmin::QuotaAdmin(Loop* loop, Control* control, QuotaMonitor* monitor)
    : loop_(loop),
      control_(control),
      monitor_(monitor),
      timer_(Ref<Timer>::adopt(loop->make_timer(this))) {}

void QuotaAdmin::add_actions(AdminTable* actions) {
  using Respond = AdminOperation::Respond;
  const auto list = [this](const VerbRequest&, const Respond& respond) {
    respond(is_serving() ? quota_list(monitor_->statuses()) : quota_admin_unavailable());
  };
  const auto change = [this](bool deletes) {
    return [this, deletes](const VerbRequest& request, const Respond& respond) {
      begin(request, respond, deletes);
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

void QuotaAdmin::begin(const VerbRequest& request, const AdminOperation::Respond& respond,
                       bool deletes) {
  auto change = std::make_shared<Change>();
  change->respond = respond;
  change->previews = is_preview(request);
  change->deadline_ns = request.deadline_ns;
  const std::string problem = change->parse(fields_of(request.body), deletes);
  problem.empty() ? write(change) : respond(error_document(400, "bad_request", problem, false));
}

void QuotaAdmin::write(const std::shared_ptr<Change>& change) {
  if (!is_serving()) return change->respond(quota_admin_unavailable());
  control_->writer()->change([change](ControlState* state) { return change->edit(state); },
                             change->deadline_ns,
                             [this, change](KvCode code) { written(change, code); });
}

void QuotaAdmin::written(const std::shared_ptr<Change>& change, KvCode code) {
  if (code == KvCode::ok && !change->too_early) {
    return change->error ? change->respond(*change->error) : acknowledge(change);
  }
  const uint64_t retry_ns = loop_->now_ns() + kQuotaLevelRetryNs;
  if (code == KvCode::ok && is_serving() && retry_ns < change->deadline_ns) {
    early_.push_back(change);
    return timer_->arm(retry_ns);
  }
  if (change->proposed) {
    return change->respond(error_document(
        504, "unknown_outcome",
        "the control group did not confirm the change in time; it is safe to retry", false));
  }
  change->respond(nobody_leads(
      change->too_early
          ? "the cluster is still raising its feature level, which needs every member to be running"
          : "the control group has no leader with a quorum"));
}

// Reads the control state first, so that this node lists and enforces the change when it responds.
void QuotaAdmin::acknowledge(const std::shared_ptr<Change>& change) {
  if (change->previews) return change->respond(preview_document(change->differs));
  const auto respond = [change](KvCode /*code*/) {
    if (change->bytes == 0) return change->respond({200, "{}"});
    boost::json::object out = quota_json(change->prefix, change->bytes);
    out["changed"] = change->proposed;
    change->respond({200, boost::json::serialize(out)});
  };
  if (!is_serving()) return respond(KvCode::ok);
  const auto adopt = [this](ControlState* state) {
    monitor_->adopt(*state);
    return false;
  };
  control_->writer()->change(adopt, change->deadline_ns, respond);
}

void QuotaAdmin::run() noexcept {
  for (const auto& change : std::exchange(early_, {})) write(change);
}

void QuotaAdmin::stop(Stopped stopped) {
  timer_ = {};
  run();
  stopped();
}

}  // namespace grey::kv
