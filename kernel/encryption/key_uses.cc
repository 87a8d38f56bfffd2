#include "encryption/key_uses.h"

#include <algorithm>
#include <set>

namespace greyd {

void KeyUses::uses_key(const char* path, uint64_t key_id) noexcept {
  exact_.try_emplace(key_id, path);
}

void KeyUses::uses_keys_since(const char* path, uint64_t key_id) noexcept {
  since_.try_emplace(key_id, path);
}

void KeyUses::keep_all_keys(const char* reason) noexcept {
  if (keeps_all_.empty()) keeps_all_ = *reason != '\0' ? reason : "a plugin needs all keys";
}

std::string KeyUses::reason_to_keep_all(const std::vector<uint64_t>& ids,
                                        const std::vector<std::string>& purposes) const {
  if (!keeps_all_.empty()) return keeps_all_;
  const std::set<uint64_t> known(ids.begin(), ids.end());
  for (const auto* uses : {&exact_, &since_}) {
    for (const auto& [id, path] : *uses) {
      if (!known.contains(id)) return path + " may use any key";
    }
  }
  for (const std::string& purpose : purposes) {
    const auto includes = [&purpose](const std::string& prefix) {
      return !prefix.empty() && purpose.starts_with(prefix);
    };
    if (std::ranges::none_of(prefixes_, includes)) {
      return "a plugin encrypts data for the purpose \"" + purpose +
             "\", and does not report which keys that needs";
    }
  }
  return {};
}

UnusedKeys KeyUses::unused(const std::vector<uint64_t>& ids, uint64_t active_key,
                           const std::vector<std::string>& purposes) const {
  UnusedKeys result{.reason = reason_to_keep_all(ids, purposes)};
  const auto active = std::ranges::find(ids, active_key);
  if (!result.reason.empty() || active == ids.end()) return result;
  for (auto id = ids.begin(); id != active; ++id) {
    const bool keeps_later_keys = since_.contains(*id);
    if (!keeps_later_keys && !exact_.contains(*id)) {
      result.ids.push_back(*id);
    } else if (result.reason.empty()) {
      result.reason = (keeps_later_keys ? since_ : exact_).at(*id) + " uses an old key";
    }
    if (keeps_later_keys) break;
  }
  return result;
}

}  // namespace greyd
