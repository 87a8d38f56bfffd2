#include "keyspace/keyspace_restorer.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <iterator>
#include <utility>

#include "grey/common/base64.h"
#include "grey/glue/mark.h"
#include "single_response.h"

namespace grey::sim {

namespace {

constexpr uint64_t kRestoreStepTimeoutMs = 2'000;
constexpr int64_t kRestoredLeaseTtlS = 3;

}  // namespace

KeyspaceRestorer::KeyspaceRestorer(SimCluster* cluster, KeyspaceTruth* truth)
    : cluster_(cluster), random_(cluster->world().random().branch()), truth_(truth) {}

void KeyspaceRestorer::pause() {
  cluster_->after_ms(random_.between(1, truth_->is_importing() ? 300 : 3'000), [this] { begin(); });
}

void KeyspaceRestorer::act(const char* action, boost::json::object fields, const Next& next) {
  SimDaemon* daemon = cluster_->any_daemon(&random_);
  // After a recovery, most machines can be blank, and an attempt needs several steps in a row.
  const bool is_blank = daemon && cluster_->is_blank(daemon->process()->node()->number());
  if (is_blank && cluster_->leader_of(0) != 0) daemon = cluster_->daemon(cluster_->leader_of(0));
  fields["name"] = truth_->name();
  const std::string arguments = boost::json::serialize(fields);
  const auto ended = [=, this](const std::string& body) {
    cluster_->trace(std::string("operator: ") + action + " " + arguments.substr(0, 100) + ": " +
                    (body.empty() ? "failed" : body));
    body.empty() ? pause() : next(boost::json::parse(body).as_object());
  };
  // An operator who gives up early leaves a step that can arrive during the next attempt.
  const uint64_t patience_ms = !is_stopped_ && random_.chance(5) ? 1 : kRestoreStepTimeoutMs + 200;
  const auto respond = expect_response<std::string>(cluster_, daemon, patience_ms, ended);
  if (!daemon) return;
  daemon->act(
      action, arguments, kRestoreStepTimeoutMs * testkit::kMillisecondNs,
      [respond](uint32_t status, const std::string& body) { respond(status == 200 ? body : ""); });
}

void KeyspaceRestorer::begin() {
  const ModelHistory& history = truth_->history();
  if (history.empty() || (is_stopped_ && !truth_->is_importing())) return pause();
  if (truth_->is_importing()) GREY_MARK("sim: keyspace: a restore is repeated");
  std::tie(source_revision_, keys_) =
      *std::next(history.begin(), static_cast<ptrdiff_t>(random_.below(history.size())));
  act("keyspaces/list", {}, [this](const boost::json::object& list) {
    int64_t compacted = 0;
    for (const boost::json::value& each : list.at("keyspaces").as_array()) {
      if (each.at("name").as_string() == truth_->name())
        compacted = each.at("compacted_revision").as_int64();
    }
    clear(compacted);
  });
}

void KeyspaceRestorer::clear(int64_t compacted) {
  act("keyspaces/import", {{"step", "clear"}, {"compacted_revision", compacted}},
      [this](const boost::json::object& keyspace) {
        compacted_ = keyspace.at("compacted_revision").as_int64();
        send_keys(keys_);
      });
}

void KeyspaceRestorer::send_keys(ModelKeys rest) {
  if (rest.empty()) return end();
  boost::json::array leases;
  boost::json::array items;
  for (uint64_t left = random_.between(1, 8); left > 0 && !rest.empty(); --left) {
    const auto& [key, item] = *rest.begin();
    if (item.lease != 0) leases.push_back({{"id", item.lease}, {"ttl_s", kRestoredLeaseTtlS}});
    items.push_back({{"key", to_base64(key)},
                     {"value", to_base64(item.value)},
                     {"create_revision", item.create_revision},
                     {"mod_revision", item.mod_revision},
                     {"version", item.version},
                     {"lease", item.lease}});
    rest.erase(rest.begin());
  }
  act("keyspaces/items",
      {{"compacted_revision", compacted_}, {"restore", true}, {"leases", leases}, {"items", items}},
      [this, rest](const boost::json::object& keyspace) {
        keyspace.at("skipped") == 0 ? send_keys(rest) : pause();
      });
}

void KeyspaceRestorer::end() {
  boost::json::array leases;
  for (const auto& [key, item] : keys_) {
    if (item.lease == 0) continue;
    leases.push_back({{"id", item.lease}, {"ttl_s", kRestoredLeaseTtlS}, {"start", true}});
  }
  act("keyspaces/items", {{"compacted_revision", compacted_}, {"leases", leases}},
      [this](const boost::json::object&) {
        truth_->expect_restore(source_revision_, keys_);
        act("keyspaces/import",
            {{"step", "end"}, {"compacted_revision", compacted_}, {"revision", source_revision_}},
            [this](const boost::json::object&) { pause(); });
      });
}

}  // namespace grey::sim
