#include "encryption/rewrite_progress.h"

#include <algorithm>
#include <boost/json.hpp>

#include "failure.h"
#include "json_view.h"

namespace greyctl::encryption {
namespace {

std::string old_keys_text(const boost::json::value& node) {
  if (field(node, "data_keys").empty()) return "";  // also from a release before 0.5.0
  const uint64_t keys = count_field(node, "data_keys");
  if (keys < 2) return "";
  return std::to_string(keys - 1) + (keys == 2 ? " old data key remains" : " old data keys remain");
}

}  // namespace

uint64_t bytes_to_rewrite(const boost::json::value& node) {
  if (field(node, "state") != "partial") return 0;
  return count_field(node, "plaintext_bytes") + count_field(node, "old_key_bytes");
}

std::string old_keys_note(const boost::json::value& node) {
  const std::string keys = old_keys_text(node);
  if (keys.empty()) return "";
  const std::string reason = field(node, "old_keys_reason");
  return field(node, "id") + ": " + keys + (reason.empty() ? "" : ": " + reason) + "\n";
}

bool is_rewrite_finished(const boost::json::value& status) {
  const auto rewrites = [](const boost::json::value& node) { return is_true(node, "rewriting"); };
  return field(status, "state") == "encrypted" &&
         std::ranges::none_of(array_field(status, "nodes"), rewrites);
}

RewriteStep RewriteProgress::update(const boost::json::value& status,
                                    std::chrono::milliseconds elapsed) {
  RewriteStep step;
  std::string leftovers;
  for (const boost::json::value& node : array_field(status, "nodes")) {
    const std::string id = field(node, "id");
    const std::string state = field(node, "state");
    if (state == "encrypted" && !is_true(node, "rewriting")) continue;
    if (state == "off") {
      throw Failure(kFailed, "encryption is off on " + id +
                                 "; set security.encryption.key_provider and restart the node");
    }
    std::string reason = field(node, "error") + field(node, "obstacle");
    NodeProgress& progress = nodes_[id];
    if (state == "encrypted" && progress.left_bytes != 0) progress = {};
    if (state == "partial") {
      const uint64_t left = bytes_to_rewrite(node);
      if (left == 0) {
        leftovers = field(node, "id") + ": " + reason;
        if (const std::string keys = old_keys_text(node); !keys.empty()) leftovers += ". " + keys;
        continue;
      }
      if (left < progress.left_bytes) progress.stalled = {};
      progress.left_bytes = left;
      step.needs_start = step.needs_start || !is_true(node, "rewriting");
    }
    step.left_bytes += progress.left_bytes;
    if (!reason.empty()) step.waiting_for = field(node, "id") + ": " + reason;
    if (reason.empty() && !is_true(node, "rewriting")) reason = "the rewrite has stopped";
    if (state == "encrypted") reason = "all its data is encrypted, but the rewrite has not ended";
    if (!reason.empty()) progress.stalled += elapsed;
    if (progress.stalled >= kLongestStall) {
      throw Failure(kFailed,
                    "the rewrite makes no progress on " + field(node, "id") + ": " + reason);
    }
  }
  if (step.left_bytes == 0 && step.waiting_for.empty() && !leftovers.empty()) {
    throw Failure(kFailed, "all live data is rewritten, but on " + leftovers);
  }
  return step;
}

}  // namespace greyctl::encryption
