#include "txn/combine/hot_keys.h"

#include <algorithm>
#include <functional>

namespace grey::kv {
namespace {

constexpr uint64_t kHotKeyNs = 1'000'000'000;

}  // namespace

const HotKeys::Entry* HotKeys::find(std::string_view key) const {
  const uint64_t hash = std::hash<std::string_view>{}(key);
  const Entry& entry = entries_.at(hash % entries_.size());
  return entry.hash == hash ? &entry : nullptr;
}

HotKeys::Entry* HotKeys::insert(std::string_view key) {
  const uint64_t hash = std::hash<std::string_view>{}(key);
  Entry& entry = entries_.at(hash % entries_.size());
  if (entry.hash != hash) entry = {hash};
  return &entry;
}

bool HotKeys::has_any(const Keys& keys, uint64_t now_ns) {
  const std::lock_guard lock(mutex_);
  return std::ranges::any_of(keys, [&](const KeyClaim& claim) {
    const Entry* entry = find(claim.key);
    return entry && now_ns < entry->hot_until_ns;
  });
}

void HotKeys::set_hot(const Keys& keys, bool hot, uint64_t now_ns) {
  const std::lock_guard lock(mutex_);
  if (hot) hot_until_ns_ = now_ns + kHotKeyNs;
  for (const KeyClaim& claim : keys) {
    if (claim.exclusive) insert(claim.key)->hot_until_ns = hot ? now_ns + kHotKeyNs : 0;
  }
}

uint32_t HotKeys::choose_group(const Keys& keys, uint32_t lowest_own, uint64_t now_ns) {
  const std::lock_guard lock(mutex_);
  uint32_t group = lowest_own;
  uint64_t until_ns = now_ns + kHotKeyNs;
  for (const KeyClaim& claim : keys) {
    const Entry* entry = find(claim.key);
    if (!entry || entry->group_until_ns <= now_ns || entry->group > group) continue;
    until_ns = std::max(entry->group == group ? until_ns : 0, entry->group_until_ns);
    group = entry->group;
  }
  for (const KeyClaim& claim : keys) {
    if (!claim.exclusive) continue;
    Entry* entry = insert(claim.key);
    entry->group = group;
    entry->group_until_ns = until_ns;
  }
  return group;
}

void HotKeys::avoid_group(uint32_t group) {
  const std::lock_guard lock(mutex_);
  for (Entry& entry : entries_) {
    if (entry.group == group) entry.group_until_ns = 0;
  }
}

}  // namespace grey::kv
