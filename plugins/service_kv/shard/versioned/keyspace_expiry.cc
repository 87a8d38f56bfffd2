#include "shard/versioned/keyspace_expiry.h"

#include <utility>

#include "grey/glue/mark.h"
#include "shard/versioned/keyspace_command.h"
#include "shard/versioned/keyspace_keys.h"

namespace grey::kv {

Status KeyspaceExpiry::read(std::string_view key, uint64_t value_bytes) {
  const std::string_view root = keyspace_root_of(key);
  if (root.empty() || !has_mark(key, root, kKeyMark)) return ok_status();
  Reads reads;
  Lookup found;
  const auto [keyspace, is_new] = keyspaces_.try_emplace(root);
  KeyspaceState& state = keyspace->second.state;
  if (is_new && reads.add(context_.batch->lookup(data_record_key(root), kWholeValue, &found)) &&
      !decode_keyspace_state(found.value.text(), context_.txns->table(), &state)) {
    state = {};
  }
  if (bytes_ >= kMaxEntryBytes / 2) return reads.status();
  bytes_ += value_bytes;
  if (reads.add(context_.batch->lookup(data_record_key(key), kWholeValue, &found))) {
    versions_[key] = found.value.text();
  }
  return reads.status();
}

KeyspaceExpiry::Outcome KeyspaceExpiry::expire(std::string_view key) {
  const auto keyspace = keyspaces_.find(keyspace_root_of(key));
  if (keyspace == keyspaces_.end() || !has_mark(key, keyspace->first, kKeyMark))
    return Outcome::ordinary_key;
  Changed& changed = keyspace->second;
  const KeyspacePhase phase = changed.state.phase;
  if (phase == KeyspacePhase::missing || phase == KeyspacePhase::deleting)
    return Outcome::ordinary_key;
  const auto version = versions_.find(key);
  if (version == versions_.end()) return Outcome::postponed;
  if (version->second.empty()) return Outcome::deleted;
  GREY_MARK("keyspace: a key expires with its lease");
  if (!changed.writer) changed.writer.emplace(context_, keyspace->first, &changed.state);
  changed.writer->change(key, std::exchange(version->second, {}), "");
  return Outcome::deleted;
}

void KeyspaceExpiry::save() {
  for (auto& [root, changed] : keyspaces_) {
    if (changed.writer) changed.writer->save();
  }
}

}  // namespace grey::kv
