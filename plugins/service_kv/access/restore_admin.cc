#include "access/restore_admin.h"

#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "diagnostics/disk_capacity.h"
#include "grey/common/base64.h"
#include "runtime/own_identity.h"

namespace grey::kv {
namespace {

// Empty if the caller may write some key with the prefix.
std::optional<Document> restore_denial(Authorizer* caller, std::string_view prefix) {
  caller->update();
  if (caller->allow("restore", {prefix, kWritesKey, KeyExtent::any})) return std::nullopt;
  return error_document(caller->denial().code, caller->denial().message);
}

bool sees_whole_cluster(const Authorizer& caller) {
  return caller.mode() != KvAccessMode::enforced ||
         caller.principal().may(KvPermission::cluster_read);
}

boost::json::array disk_capacity_json(const SurveyedCluster& cluster, const Authorizer& caller) {
  boost::json::array list;
  for (const auto& [member, disk] : disk_capacities(cluster)) {
    boost::json::object each;
    if (sees_whole_cluster(caller)) each["node"] = cluster.view.topology->node_id(member);
    each["available_bytes"] = nullptr;
    if (disk.available_bytes) each["available_bytes"] = *disk.available_bytes;
    boost::json::array& slots = each["slots"].emplace_array();
    for (const SlotRange& range : disk.slots) {
      slots.push_back({{"begin", range.begin}, {"end", range.end}});
    }
    list.push_back(std::move(each));
  }
  return list;
}

boost::json::array quota_capacity_json(const QuotaMonitor& quotas, const Authorizer& caller) {
  boost::json::array list;
  for (const QuotaStatus& quota : quotas.statuses()) {
    if (!sees_whole_cluster(caller) &&
        !caller.principal().may_use_any(KvPermission::write_key, quota.prefix)) {
      continue;
    }
    boost::json::object each{{"prefix_base64", to_base64(quota.prefix)},
                             {"available_bytes", nullptr}};
    if (quota.is_complete) {
      each["available_bytes"] = quota.limit_bytes - std::min(quota.limit_bytes, quota.used_bytes);
    }
    list.push_back(std::move(each));
  }
  return list;
}

}  // namespace

RestoreAdmin::RestoreAdmin(RouterShared* shared, AccessShared* access, Gatherer* gatherer,
                           const QuotaMonitor* quotas)
    : JobComponent(shared->host->loop(0)),
      shared_(shared),
      access_(access),
      quotas_(quotas),
      survey_(shared->host, shared->rpc, gatherer, FactsKind::health),
      log_(&scope_, access),
      is_first_start_(own_identity(shared->host).number == 0) {}

void RestoreAdmin::add_actions(ActionDispatcher* actions) {
  actions->serve<action::GetRestoreCapacity>(&scope_,
                                             std::bind_front(&RestoreAdmin::report_capacity, this));
  actions->serve<action::RecordRestore>(&scope_,
                                        std::bind_front(&RestoreAdmin::record_restore, this));
}

Async<Document> RestoreAdmin::report_capacity(const action::GetRestoreCapacity& /*arguments*/,
                                              const ActionCall& call) {
  Authorizer caller(access_, scope_.loop(), *call.request.client);
  if (const std::optional<Document> denial = restore_denial(&caller, "")) co_return *denial;
  const std::shared_ptr<const SurveyedCluster> cluster = co_await survey_.facts();
  if (!cluster || !cluster->view.topology || !cluster->view.topology->knows_placement()) {
    co_return not_serving();
  }
  boost::json::object out;
  out["max_value_bytes"] = shared_->max_value_bytes;
  out["disks"] = disk_capacity_json(*cluster, caller);
  out["quotas"] = quota_capacity_json(*quotas_, caller);
  co_return Document{200, boost::json::serialize(out)};
}

HandlerResult RestoreAdmin::record_restore(const action::RecordRestore& arguments,
                                           const ActionCall& call) {
  const std::optional<std::string> prefix = from_base64(arguments.prefix_base64.value_or(""));
  const std::string& source = arguments.source;
  if (!prefix || source.empty()) {
    return bad_request(R"(give a "source", and a "prefix_base64" in base64)");
  }
  Authorizer caller(access_, scope_.loop(), *call.request.client);
  if (const std::optional<Document> denial = restore_denial(&caller, *prefix)) return *denial;
  const std::string object =
      (prefix->empty() ? "all keys" : "the prefix '" + *prefix + "'") + " from " + source;
  PlannedChange change;
  change.finish = [this, object, identity = caller.principal().identity, &arguments, &call](bool) {
    KvBulkDelete event{};
    event.identity = identity.c_str();
    event.operation = arguments.replace ? "restore and delete" : "restore";
    event.object = view_of(object);
    event.outcome = KvBulkOutcome::started;
    log_.record(event, call.request.client->address, false);
    return respond_with({200, "{}"});
  };
  return change;
}

void RestoreAdmin::set_topology(const std::shared_ptr<const Topology>& topology) {
  // The audit files need that level.
  if (topology->control->cluster.level < kAccessLevel) return;
  if (!std::exchange(is_first_start_, false)) return;
  const RestoredFrom& restored = topology->record.settings.restored;
  if (restored.begin_index == 0 || topology->record.admission.number != 0) return;
  access_->audit->record({AuditKind::action, "unknown", "", "snapshot restore",
                          "the backup " + uuid_text(restored.backup), "ok"});
}

void RestoreAdmin::stop(Stopped stopped) {
  log_.stop();
  survey_.stop([this, stopped = std::move(stopped)] { JobComponent::stop(stopped); });
}

}  // namespace grey::kv
