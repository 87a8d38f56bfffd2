#include "scripting/script_lru.h"

#include <utility>

namespace grey::resp {

ScriptLru::Entry ScriptLru::find(std::string_view sha1) const {
  const auto found = by_sha1_.find(sha1);
  if (found == by_sha1_.end()) return nullptr;
  const Slot& slot = *found->second;
  if (!slot.is_used) slot.is_used = true;  // a store on every hit would contend for the cache line
  return slot.script;
}

void ScriptLru::add(Entry script) {
  if (find(script->sha1)) return;
  bytes_ += script->source.size();
  while (!order_.empty() && (order_.size() == kMaxCount || bytes_ > max_bytes_)) evict_one();
  const auto slot = order_.emplace(order_.end(), std::move(script));
  by_sha1_.emplace(slot->script->sha1, slot);
}

void ScriptLru::erase(std::string_view sha1) {
  const auto found = by_sha1_.find(sha1);
  if (found == by_sha1_.end()) return;
  const auto slot = found->second;
  bytes_ -= slot->script->source.size();
  by_sha1_.erase(found);
  order_.erase(slot);
}

void ScriptLru::evict_one() {
  while (order_.front().is_used.exchange(false)) {
    order_.splice(order_.end(), order_, order_.begin());
  }
  erase(order_.front().script->sha1);
}

void ScriptLru::clear() {
  by_sha1_.clear();
  order_.clear();
  bytes_ = 0;
}

}  // namespace grey::resp
