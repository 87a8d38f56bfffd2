#include "encryption/rotation_verdict.h"

#include <algorithm>
#include <boost/json.hpp>

#include "doctor/phrases.h"
#include "json_view.h"

namespace greyctl::encryption {
namespace {

bool has_credentials(const boost::json::value& status, const std::string& id) {
  return std::ranges::any_of(array_field(status, "nodes"), [&](const boost::json::value& node) {
    return field(node, "id") == id && is_true(node, "systemd_credentials");
  });
}

template <typename Strings>
boost::json::array json_list(const Strings& strings) {
  return boost::json::array(strings.begin(), strings.end());
}

}  // namespace

RotationVerdict::RotationVerdict(const boost::json::value& status, const boost::json::value& result,
                                 bool is_preview) {
  std::map<std::string, std::string> successors;
  for (const boost::json::value& node : array_field(result, "nodes")) {
    const std::string id = field(node, "id");
    if (member(node, "error") != nullptr) {
      failed_nodes_.push_back(id);
      continue;
    }
    const std::string before = field(node, "previous_master_key");
    const std::string after = field(node, "master_key");
    nodes_by_needed_key_[after].push_back(id);
    if (before != after && is_preview) nodes_by_needed_key_[before].push_back(id);
    if (before != after) has_changed_key_ = true;
    if (before == after && has_credentials(status, id)) credential_nodes_.push_back(id);
    if (successors.emplace(before, after).first->second != after) diverges_ = true;
  }
  if (!failed_nodes_.empty()) return;  // they may need any key
  for (const auto& [before, after] : successors) {
    if (!nodes_by_needed_key_.contains(before)) removable_keys_.insert(before);
  }
}

std::string RotationVerdict::text() const {
  std::string text;
  for (const auto& [key, ids] : nodes_by_needed_key_) {
    text += "Keep master key " + key + ": needed by " + doctor::joined(ids) + ".\n";
  }
  if (!failed_nodes_.empty()) {
    text += "Keep both master keys, and any earlier ones, until this succeeds on " +
            doctor::joined(failed_nodes_) + ".\n";
  } else if (!has_changed_key_) {
    text +=
        "No master key changed. To change it, have the providers return the new key first\n"
        "and the current one second, then run this again.\n"
        "A restart also changes it. If greyctl encryption fingerprint shows that only your\n"
        "new key is named above, the rotation is complete.\n";
  }
  for (const std::string& key : removable_keys_) {
    text += "The old master key may now be removed from the members' providers: " + key + ".\n";
  }
  if (!removable_keys_.empty()) text += "Earlier copies of a data directory still need it.\n";
  // Nodes of release 0.4.0 do not report their credentials.
  if (!credential_nodes_.empty() || !has_changed_key_ || diverges_) {
    text += "A node sees a new key in a systemd credential only after a restart.\n";
  }
  if (!credential_nodes_.empty()) {
    text += "If yours is not in use yet, keep both keys and restart, one at a time: " +
            doctor::joined(credential_nodes_) + ".\n";
  }
  return text;
}

void RotationVerdict::add_to(boost::json::object* document) const {
  boost::json::object needed;
  for (const auto& [key, ids] : nodes_by_needed_key_) needed[key] = json_list(ids);
  (*document)["needed_master_keys"] = needed;
  (*document)["removable_master_keys"] = json_list(removable_keys_);
  (*document)["unconfirmed_nodes"] = json_list(failed_nodes_);
  (*document)["restart_for_new_key"] = json_list(credential_nodes_);
  (*document)["master_keys_diverge"] = diverges_;
}

}  // namespace greyctl::encryption
