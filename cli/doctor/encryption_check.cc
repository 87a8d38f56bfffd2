// Finds what still exposes the data of a cluster that uses encryption at rest.
#include <algorithm>
#include <map>

#include "doctor/checks.h"
#include "doctor/node_reports.h"
#include "doctor/phrases.h"
#include "encryption/key_checks.h"
#include "json_view.h"

namespace greyctl::doctor {
namespace {

constexpr char kEncryptionStatusCommand[] = "greyctl encryption status";
constexpr char kEncryptionRewriteCommand[] = "greyctl encryption rewrite";
// For an agent to store and report what it has downloaded.
constexpr double kUploadGraceMs = 600'000;

bool uses_encryption(const Documents& documents) {
  const auto reports_it = [](const boost::json::value& node) {
    return field(node, "state") == "encrypted" || field(node, "state") == "partial";
  };
  const auto configures_it = [](const boost::json::value& node) {
    return std::ranges::any_of(list_at(node, "plugins"), [](const boost::json::value& plugin) {
      return field(plugin, "kind") == "key_provider";
    });
  };
  return std::ranges::any_of(list_at(documents.encryption.body, "nodes"), reports_it) ||
         std::ranges::any_of(list_at(documents.diagnostics.body, "nodes"), configures_it);
}

// The cause is completed with the nodes.
void add_if_on_any_node(Finding finding, CheckResult* result) {
  if (finding.nodes.empty()) return;
  finding.cause += " on " + joined(finding.nodes) + ".";
  result->findings.push_back(std::move(finding));
}

void add_unencrypted_files(const boost::json::array& nodes, CheckResult* result) {
  Finding off{.id = "encryption.node_off",
              .cause = "Other members encrypt their data, but encryption at rest is off",
              .remedy = "Set security.encryption.key_provider, and restart one node at a time.",
              .command = kEncryptionStatusCommand,
              .stops = Stops::named_nodes};
  Finding plaintext{.id = "encryption.plaintext",
                    .cause = "Plaintext from before encryption was enabled remains",
                    .remedy = "Rewrite the files.",
                    .command = kEncryptionRewriteCommand};
  Finding quarantine{
      .id = "encryption.quarantine",
      .cause = "Quarantined files may be plaintext or under an old key",
      .remedy = "Empty quarantine/ in the data directory when you no longer need it.",
      .command = kEncryptionStatusCommand};
  Finding unknown_files{.id = "encryption.unknown_files",
                        .cause = "The data directory has unknown files that may be plaintext",
                        .remedy =
                            "Move them out of it, after checking that greyd and its key provider "
                            "do not read them. They also keep old data keys.",
                        .command = kEncryptionStatusCommand};
  Finding old_keys{.id = "encryption.old_keys",
                   .severity = Severity::advice,
                   .cause = "Some data is still under an old data key",
                   .remedy = "Rewrite the files if an earlier key may have been exposed.",
                   .command = kEncryptionRewriteCommand};
  for (const boost::json::value& node : nodes) {
    const std::string id = field(node, "id");
    if (field(node, "state") == "unknown")
      result->unknown.push_back(id + ": " + field(node, "error"));
    if (field(node, "state") == "off") off.nodes.push_back(id);
    if (number_at(node, "plaintext_bytes") > 0) plaintext.nodes.push_back(id);
    if (number_at(node, "quarantine_bytes") > 0) quarantine.nodes.push_back(id);
    if (number_at(node, "unknown_bytes") > 0) unknown_files.nodes.push_back(id);
    if (number_at(node, "old_key_bytes") > 0) old_keys.nodes.push_back(id);
  }
  for (const Finding& each : {off, plaintext, quarantine, unknown_files, old_keys})
    add_if_on_any_node(each, result);
}

void add_key_problems(const boost::json::array& nodes, CheckResult* result) {
  std::map<std::string, std::vector<std::string>> nodes_by_problem;
  for (const boost::json::value& node : nodes)
    nodes_by_problem[field(node, "key_problem")].push_back(field(node, "id"));
  nodes_by_problem.erase("");
  for (const auto& [problem, ids] : nodes_by_problem) {
    result->findings.push_back(
        {.id = "encryption.keys_unavailable",
         .severity = Severity::critical,
         .cause = joined(ids) + ": " + problem + ".",
         .remedy = "Keep the nodes running. A rotation saves the data keys from their memory.",
         .command = "greyctl encryption rotate"});
    result->findings.back().nodes = ids;
  }
}

void add_unverified_keys(const boost::json::array& nodes, CheckResult* result) {
  Finding credentials{
      .id = "encryption.credential",
      .severity = Severity::advice,
      .cause = "The key check cannot see the source files of the systemd credentials",
      .remedy = "If the master key is a credential, verify its source file before a restart.",
      .command = "env CREDENTIALS_DIRECTORY=/etc/grey greyctl config check"};
  for (const boost::json::value& node : nodes) {
    if (is_true(node, "key_check_pending")) {
      result->unknown.push_back(field(node, "id") + ": " + encryption::kKeyCheckPending);
    }
    if (is_true(node, "systemd_credentials")) credentials.nodes.push_back(field(node, "id"));
  }
  if (!credentials.nodes.empty()) credentials.run_on = credentials.nodes.front();
  add_if_on_any_node(std::move(credentials), result);
}

// Only advice, because every machine with one disk has it. Worse exposures are status problems.
void add_keys_beside_data(const Documents& documents, CheckResult* result) {
  Finding finding{.id = "encryption.key_beside_data",
                  .severity = Severity::advice,
                  .cause =
                      "A lost disk would include the master key, because its file is on the "
                      "same file system as the data",
                  .remedy =
                      "Move the key file or the data to another disk, or fetch the key from "
                      "a key service (docs/vault.md).",
                  .command = "greyctl cluster status"};
  const auto says_so = [](const boost::json::value& notice) {
    const std::string text = display(notice);
    return text.starts_with("the master key file ") &&
           text.ends_with(" is on the same file system as the data");
  };
  for (const boost::json::value& node : list_at(documents.diagnostics.body, "nodes")) {
    if (std::ranges::any_of(list_at(node, "notices"), says_so))
      finding.nodes.push_back(field(node, "id"));
  }
  add_if_on_any_node(std::move(finding), result);
}

void add_unfinished_rotation(const boost::json::array& nodes, CheckResult* result) {
  Finding pending{.id = "encryption.rotation_pending",
                  .severity = Severity::advice,
                  .cause = "The provider's first key is not yet the master key",
                  .remedy = "Rotate, and keep both keys until that succeeds.",
                  .command = "greyctl encryption rotate"};
  std::map<std::string, std::vector<std::string>> nodes_by_key;
  for (const boost::json::value& node : nodes) {
    if (!field(node, "pending_master_key").empty()) pending.nodes.push_back(field(node, "id"));
    nodes_by_key[field(node, "master_key")].push_back(field(node, "id"));
  }
  add_if_on_any_node(std::move(pending), result);
  nodes_by_key.erase("");
  if (nodes_by_key.size() < 2) return;
  std::string keys;
  for (const auto& [key, ids] : nodes_by_key)
    keys += (keys.empty() ? "" : "; ") + key + " on " + joined(ids);
  result->findings.push_back(
      {.id = "encryption.master_keys_differ",
       .severity = Severity::advice,
       .cause = "The members use different master keys: " + keys + ".",
       .remedy = "Unless this is intended, give all providers the same first key and rotate. Keep "
                 "all keys until that succeeds.",
       .command = "greyctl encryption rotate --dry-run"});
}

void add_plaintext_links(const Documents& documents, CheckResult* result) {
  Finding finding{.id = "encryption.peer_links",
                  .cause = "Peer links carry keys and values in plaintext, because TLS is off",
                  .remedy = "Create certificates, and set security.tls.enabled on all nodes.",
                  .command = "greyctl certs create --help",
                  .stops = Stops::any_node};
  for (const NodeReport& node : nodes_reporting(documents, "config", result)) {
    if (config_value(node, "security.tls.enabled", "false") != "true")
      finding.nodes.push_back(node.id);
  }
  add_if_on_any_node(std::move(finding), result);
}

void add_plaintext_backups(const Documents& documents, CheckResult* result) {
  if (!documents.status.error.empty()) return result->unknown.push_back(documents.status.error);
  double reported_ms = 0;
  bool has_agent = false;
  for (const boost::json::value& report : list_at(documents.status.body, "backups")) {
    // An agent that cannot open its repository does not know whether that is encrypted.
    if (field(report, "name").starts_with("agent-fault-")) continue;
    reported_ms = std::max(reported_ms, number_at(report, "updated_ms").value_or(0));
    has_agent = has_agent || number_at(report, "max_age_ms") > 0;
    if (is_true(report, "encrypted")) continue;
    const bool is_known = value_at(report, "encrypted").is_bool();
    result->findings.push_back(
        {.id = "encryption.backups",
         .cause = "The backup repository " + field(report, "repository") +
                  (is_known ? " is not encrypted." : " is not known to be encrypted."),
         .remedy = is_known ? "Back up to a new repository with --encryption-key-file. Then delete "
                              "this one, and run greyctl cluster set --forget-repository " +
                                  shell_word(field(report, "name")) + "."
                            : "Upgrade greyctl where backups run, and run greyctl cluster "
                              "finalize. The next backup then reports whether it is encrypted.",
         .command = "greyctl backup run --help"});
  }
  // Nodes record only the latest download, and cannot tell an agent's from any other.
  const double served_ms = number_at(documents.diagnostics.body, "last_backup_ms").value_or(0);
  const double age_ms = number_at(documents.diagnostics.body, "as_of_ms").value_or(0) - served_ms;
  if (served_ms <= reported_ms || (has_agent && age_ms < kUploadGraceMs)) return;
  result->findings.push_back(
      {.id = "encryption.snapshot",
       .cause = "The last backup was downloaded in plaintext, as by greyctl snapshot create, and "
                "no repository has reported storing it.",
       .remedy = "Encrypt or delete the file, and take backups with --encryption-key-file.",
       .command = "greyctl backup run --help"});
}

}  // namespace

std::optional<CheckResult> check_encryption(const Documents& documents) {
  CheckResult result{.id = "encryption", .summary = "all members' data is encrypted at rest"};
  if (!documents.encryption.error.empty()) {
    result.unknown = {documents.encryption.error};
    return result;
  }
  if (!uses_encryption(documents)) return std::nullopt;
  const boost::json::array& nodes = list_at(documents.encryption.body, "nodes");
  if (nodes.empty()) result.unknown = {"the endpoint's release cannot report on encryption"};
  add_key_problems(nodes, &result);
  add_unverified_keys(nodes, &result);
  add_unencrypted_files(nodes, &result);
  add_unfinished_rotation(nodes, &result);
  add_keys_beside_data(documents, &result);
  add_plaintext_links(documents, &result);
  add_plaintext_backups(documents, &result);
  return result;
}

}  // namespace greyctl::doctor
