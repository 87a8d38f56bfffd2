#include "quota/quota_admin.h"

#include <boost/json.hpp>
#include <optional>
#include <string>
#include <utility>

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

constexpr char kQuotaPrefixRule[] =
    R"(give either "prefix" as a string or "prefix_base64" in base64)";

template <typename Arguments>
std::optional<std::string> quota_prefix_in(const Arguments& arguments) {
  if (!arguments.prefix_base64) return arguments.prefix;
  if (arguments.prefix) return std::nullopt;
  return from_base64(*arguments.prefix_base64);
}

EditResult store_quota(const std::string& prefix, uint64_t bytes, ControlState* state) {
  const QuotaLimits limits = quota_limits_of(*state);
  if (!limits.contains(prefix) && limits.size() >= kMaxQuotas) {
    return error_document(
        KvCode::too_large,
        "a cluster may have at most " + std::to_string(kMaxQuotas) + " quotas; delete one first");
  }
  const std::string record = std::to_string(bytes);
  return std::exchange(state->others[quota_record_key(prefix)], record) != record;
}

}  // namespace

QuotaAdmin::QuotaAdmin(Loop* loop, ActionDispatcher* actions, QuotaMonitor* monitor)
    : JobComponent(loop), actions_(actions), monitor_(monitor) {
  actions->serve<action::ListQuotas>(&scope_, [this](const auto&, const auto&) {
    return is_serving() ? quota_list(monitor_->statuses()) : not_serving();
  });
  actions->serve<action::SetQuota>(&scope_, std::bind_front(&QuotaAdmin::set, this));
  actions->serve<action::DeleteQuota>(&scope_, std::bind_front(&QuotaAdmin::erase, this));
}

HandlerResult QuotaAdmin::set(const action::SetQuota& arguments, const ActionCall& call) {
  const std::optional<std::string> prefix = quota_prefix_in(arguments);
  if (!prefix) return bad_request(kQuotaPrefixRule);
  if (prefix->size() > kMaxQuotaPrefixBytes) {
    return bad_request("a quota's prefix may have at most " + std::to_string(kMaxQuotaPrefixBytes) +
                       " bytes");
  }
  if (arguments.bytes < 1) {
    return bad_request(
        R"("bytes" must be an integer from 1 to 2^63 - 1; to lift a quota, delete it)");
  }
  const auto bytes = static_cast<uint64_t>(arguments.bytes);
  PlannedChange change;
  change.edit = [=](ControlState* state, bool) { return store_quota(*prefix, bytes, state); };
  change.finish = [this, prefix, bytes, &call](bool has_edited) {
    boost::json::object response = quota_json(*prefix, bytes);
    response["changed"] = has_edited;
    return adopt_and_respond(std::move(response), call.deadline_ns());
  };
  return change;
}

HandlerResult QuotaAdmin::erase(const action::DeleteQuota& arguments, const ActionCall& call) {
  const std::optional<std::string> prefix = quota_prefix_in(arguments);
  if (!prefix) return bad_request(kQuotaPrefixRule);
  PlannedChange change;
  change.edit = [prefix](ControlState* state, bool is_retry) -> EditResult {
    const bool existed = state->others.erase(quota_record_key(*prefix)) != 0;
    if (existed || is_retry) return existed;
    return error_document(KvCode::not_found,
                          "the prefix \"" + printable_prefix(*prefix) + "\" has no quota");
  };
  change.finish = [this, &call](bool) { return adopt_and_respond({}, call.deadline_ns()); };
  return change;
}

// Reads the control state, so that this node lists and enforces the change when it responds.
Async<Document> QuotaAdmin::adopt_and_respond(boost::json::object response, uint64_t deadline_ns) {
  const auto adopt = [this](const ControlState& state) { monitor_->adopt(state); };
  if (is_serving()) co_await actions_->read_control_state(deadline_ns, adopt);
  co_return json_document(response);
}

}  // namespace grey::kv
