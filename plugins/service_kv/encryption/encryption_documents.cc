#include "encryption/encryption_documents.h"

#include <algorithm>
#include <cinttypes>
#include <cstdio>
#include <set>

#include "admin/json_fields.h"
#include "cluster/time_text.h"
#include "grey/common/text.h"

namespace grey::kv {
namespace {

namespace json = boost::json;

std::string data_key_text(uint64_t id) {
  char text[17];
  std::snprintf(text, sizeof(text), "%016" PRIx64, id);
  return text;
}

bool has_bytes(const json::object& node, const char* name) {
  const json::value* bytes = node.if_contains(name);
  return bytes && bytes->is_number() && *bytes != 0;
}

// Of the files that no rewrite replaces.
std::string leftover_files_text(const NodeEncryptionState& state) {
  std::string text;
  if (state.keys.quarantine_bytes != 0) {
    text =
        "the quarantine directory has files that may be plaintext or under an old key, and are "
        "never rewritten; delete them when you no longer need them";
  }
  if (state.unknown_bytes == 0) return text;
  std::string paths;
  for (const std::string& path : state.unknown_files) paths += (paths.empty() ? "" : ", ") + path;
  return text + (text.empty() ? "" : "; ") +
         "the data directory has unknown files that may be plaintext (" + paths +
         "); move them out of it, after checking that greyd and its key provider do not read them";
}

json::object encryption_status_of(const NodeEntries& nodes) {
  std::set<std::string> states;
  for (const json::object& node : nodes) states.insert(text_at(node, "state"));
  json::object out;
  out["state"] = states.size() == 1 ? *states.begin() : "partial";
  if (states.empty() || states.contains("unknown")) out["state"] = "unknown";
  out["nodes"] = json::array(nodes.begin(), nodes.end());
  return out;
}

// Succeeds only if every member has. A failure keeps the fields of `result`.
Document all_members_document(const NodeEntries& nodes, const char* action, bool is_dry_run,
                              json::object result, const char* others = "") {
  size_t failed = 0;
  std::string first;
  for (const json::object& node : nodes) {
    const std::string error =
        text_at(node, "state") == "off" ? kEncryptionIsOff : text_at(node, "error");
    if (!error.empty() && failed++ == 0) first = text_at(node, "id") + ": " + error;
  }
  if (failed == 0 && is_dry_run) return preview_document(flag_at(result, "changed"));
  if (failed == 0) return {200, json::serialize(result)};
  std::string message = std::string("cannot ") + action + " on " + std::to_string(failed) + " of " +
                        std::to_string(nodes.size()) + " members; " + first;
  if (!is_dry_run && failed < nodes.size()) message += others;
  Document failure = error_document(409, "incomplete", message, false);
  if (is_dry_run) return failure;
  result["error"] = fields_of(failure.json)["error"];
  failure.json = json::serialize(result);
  return failure;
}

}  // namespace

json::object node_entry(const NodeEncryptionState& state) {
  json::object out;
  out["state"] = state.error.empty() ? "off" : "unknown";
  if (!state.error.empty()) out["error"] = to_utf8(state.error);
  const bool is_measured = state.is_enabled && state.error.empty();
  const auto set = [&](const char* name, const auto& value) {
    out[name] = nullptr;
    if (is_measured) out[name] = value;
  };
  set("provider", to_utf8(state.keys.provider));
  set("master_key", to_utf8(state.keys.master_key));
  set("data_key", data_key_text(state.keys.active_key));
  set("rotated_at", rfc3339_text(state.keys.active_since_unix_ms));
  set("plaintext_bytes", state.plaintext_bytes);
  set("old_key_bytes", state.old_key_bytes);
  set("active_key_bytes", state.active_key_bytes);
  set("quarantine_bytes", state.keys.quarantine_bytes);
  set("unknown_bytes", state.unknown_bytes);
  json::array unknown_files;
  for (const std::string& path : state.unknown_files) unknown_files.emplace_back(to_utf8(path));
  set("unknown_files", unknown_files);
  set("data_keys", state.keys.data_keys);
  out["rewriting"] = state.rewriting;
  if (!state.key_problem.empty()) out["key_problem"] = to_utf8(state.key_problem);
  if (!state.pending_master_key.empty()) out["pending_master_key"] = state.pending_master_key;
  if (state.is_key_check_pending) out["key_check_pending"] = true;
  if (state.has_systemd_credentials) out["systemd_credentials"] = true;
  if (!is_measured) return out;
  if (state.keys.data_keys > 1 && !state.old_keys_reason.empty()) {
    out["old_keys_reason"] = to_utf8(state.old_keys_reason);
  }
  const bool is_rewritten = state.plaintext_bytes == 0 && state.old_key_bytes == 0;
  const std::string leftovers = leftover_files_text(state);
  out["state"] = is_rewritten && leftovers.empty() ? "encrypted" : "partial";
  const std::string& obstacle = is_rewritten ? leftovers : state.obstacle;
  if (!obstacle.empty()) out["obstacle"] = to_utf8(obstacle);
  return out;
}

json::object node_entry(const NodeRotation& rotation) {
  json::object out;
  if (!rotation.error.empty()) {
    out["error"] = to_utf8(rotation.error);
    return out;
  }
  const std::string before = to_utf8(rotation.before.master_key);
  const std::string after = to_utf8(rotation.after.master_key);
  out["master_key"] = after;
  out["previous_master_key"] = before;
  out["master_key_changed"] = before != after;
  out["data_key"] = data_key_text(rotation.after.active_key);
  return out;
}

Document encryption_status_document(const NodeEntries& nodes) {
  return {200, json::serialize(encryption_status_of(nodes))};
}

Document rewrite_document(const NodeEntries& nodes, bool is_dry_run) {
  json::object out = encryption_status_of(nodes);
  out["changed"] = std::ranges::any_of(nodes, [](const json::object& node) {
    return has_bytes(node, "plaintext_bytes") || has_bytes(node, "old_key_bytes");
  });
  return all_members_document(nodes, "start the rewrite", is_dry_run, std::move(out),
                              ". The other members have started it");
}

Document rotation_document(const NodeEntries& nodes, bool is_dry_run) {
  json::object out;
  out["changed"] =
      std::ranges::any_of(nodes, [](const json::object& node) { return !node.contains("error"); });
  out["nodes"] = json::array(nodes.begin(), nodes.end());
  Document document = all_members_document(nodes, "rotate the keys", is_dry_run, out);
  if (is_dry_run && document.http_status == 200) {
    json::object preview = fields_of(document.json);
    preview["nodes"] = out["nodes"];
    document.json = json::serialize(preview);
  }
  return document;
}

}  // namespace grey::kv
