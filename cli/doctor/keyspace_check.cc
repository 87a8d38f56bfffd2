// Checks the etcd keyspaces, and the prefix that is reserved for them.
#include <algorithm>

#include "doctor/checks.h"
#include "doctor/phrases.h"
#include "json_view.h"

namespace greyctl::doctor {
namespace {

// Compaction keeps a history somewhat below its limit.
constexpr double kHistoryNearLimit = 0.75;

std::optional<Finding> history_finding(const boost::json::value& keyspace) {
  const double history = number_at(keyspace, "history_bytes").value_or(0);
  const std::optional<double> limit = number_at(keyspace, "history_limit_bytes");
  if (!limit || history < kHistoryNearLimit * *limit) return std::nullopt;
  return Finding{
      .id = "keyspaces.history_limit",
      .severity = Severity::advice,
      .cause = "The history of the keyspace " + field(keyspace, "name") + " takes " +
               bytes_text(history) + " of its limit of " + bytes_text(*limit) +
               ". Beyond the limit it is compacted early, and a watcher that falls behind must "
               "list its keys again.",
      .remedy =
          "Look for a client that rewrites keys too often. For a longer history, raise "
          "plugins.options.kv.keyspace_history if it is set, and otherwise the keyspace's "
          "quota or the disk space.",
      .command = "greyctl etcd keyspace list"};
}

// The cluster's status reports an import that has stalled, and a port that cannot be opened.
std::optional<Finding> service_finding(const boost::json::value& keyspace,
                                       const boost::json::value& status) {
  const std::string name = field(keyspace, "name");
  const bool has_stalled = std::ranges::any_of(list_at(status, "findings"), [](const auto& each) {
    return field(each, "id") == "keyspaces.import_interrupted";
  });
  if (field(keyspace, "state") == "importing" && !has_stalled) {
    return Finding{.id = "keyspaces.importing",
                   .severity = Severity::advice,
                   .cause = "The keyspace " + name +
                            " refuses clients, because a migration or restore has not ended.",
                   .remedy = "Wait for that command. If it has stopped, this becomes a warning.",
                   .command = "greyctl etcd keyspace list"};
  }
  // Below feature level 5 there is no history limit, and some nodes may not report listeners.
  const bool is_known = number_at(keyspace, "history_limit_bytes") && member(keyspace, "listeners");
  if (!is_known || field(keyspace, "state") != "active" ||
      !list_at(keyspace, "listeners").empty()) {
    return std::nullopt;
  }
  const std::string port = field(keyspace, "port");
  const char* remedy =
      port.empty() ? "Assign it a port, so that etcd clients can connect. Ports are not part of a "
                     "backup, so a restored keyspace needs one too."
                   : "Add etcd to plugins.api, and restart the nodes in turn.";
  return Finding{.id = "keyspaces.not_served",
                 .severity = Severity::advice,
                 .cause = "No responding node serves the keyspace " + name + ".",
                 .remedy = remedy,
                 .command = "greyctl etcd keyspace create " + shell_word(name) + " --port " +
                            (port.empty() ? "PORT" : shell_word(port)),
                 .stops = port.empty() ? Stops::nothing : Stops::any_node};
}

Finding hidden_keys_finding(double count, bool is_complete) {
  return {
      .id = "keyspaces.hidden_keys",
      .cause = std::string("The prefix __keyspace__/{ is reserved for the etcd API, and hides ") +
               (is_complete ? "" : "at least ") + counted(static_cast<size_t>(count), "key") +
               " that a version before 0.3.0 stored.",
      .remedy =
          "Once all nodes run version 0.4.0, move them to __renamed__/{, where clients "
          "can read them again.",
      .command = "greyctl cluster rename-reserved-keys --dry-run"};
}

}  // namespace

CheckResult check_keyspaces(const Documents& documents) {
  CheckResult result{.id = "keyspaces"};
  if (!documents.keyspaces.error.empty()) {
    result.unknown = {documents.keyspaces.error};
  } else if (!documents.reserved_keys.error.empty()) {
    result.unknown = {documents.reserved_keys.error};
  }
  const boost::json::value& reserved = documents.reserved_keys.body;
  if (const double hidden = number_at(reserved, "hidden_keys").value_or(0); hidden >= 1) {
    result.findings.push_back(hidden_keys_finding(hidden, is_true(reserved, "complete")));
  }
  const boost::json::array& keyspaces = list_at(documents.keyspaces.body, "keyspaces");
  for (const boost::json::value& keyspace : keyspaces) {
    if (auto finding = service_finding(keyspace, documents.status.body)) {
      result.findings.push_back(std::move(*finding));
    }
    if (auto finding = history_finding(keyspace)) result.findings.push_back(std::move(*finding));
  }
  result.summary = keyspaces.empty() ? "none" : counted(keyspaces.size(), "keyspace");
  if (!keyspaces.empty()) {
    result.summary += number_at(keyspaces.front(), "history_limit_bytes")
                          ? " below the history limit"
                          : "; history has no size limit below feature level 5";
  }
  return result;
}

}  // namespace greyctl::doctor
