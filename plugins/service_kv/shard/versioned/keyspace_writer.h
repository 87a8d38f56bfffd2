// The one path that changes a keyspace's records. It adds one log entry's writes to the batch.
#ifndef GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_WRITER_H_
#define GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_WRITER_H_

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "shard/command_handlers.h"
#include "shard/versioned/erased_deletions.h"
#include "shard/versioned/keyspace_command.h"
#include "shard/versioned/keyspace_records.h"

namespace grey::kv {

// Versions are as in keyspace_records.h, and empty for a missing key. The arguments outlive it.
class KeyspaceWriter {
 public:
  // Without the `limits` of a command, a new key makes the key index incomplete.
  KeyspaceWriter(const ApplyContext& context, std::string_view root, KeyspaceState* state,
                 const std::optional<KeyspaceLimits>& limits = std::nullopt)
      : context_(context),
        root_(root),
        state_(state),
        indexes_(limits.has_value()),
        tracks_deletions_(limits && limits->tracks_deletions) {}

  const ApplyContext& context() const { return context_; }

  // Replaces a key's version, and records that in the history. All changes of one writer have the
  // keyspace's next revision, and `previous` is always the version before that revision. A change
  // that `is_superseded` by a later one of the writer is only an event.
  void change(std::string_view key, std::string_view previous, std::string_view next,
              bool is_superseded = false);
  // The same without a revision or history.
  void store(std::string_view key, std::string_view previous, std::string_view next);
  // Erases a record of the change log, of which kChangeHeadBytes suffice, and the version that it
  // replaced.
  void forget(const EngineRecord& change);
  const std::vector<ErasedDeletion>& erased_deletions() const { return erased_deletions_; }
  void index(std::string_view key, int64_t create_revision);
  void put(std::string_view engine_key, std::string_view value);
  void erase(std::string_view engine_key);

  // Makes save() write the state although no key has changed.
  void touch() { is_touched_ = true; }
  // Writes the state, or erases that of a missing keyspace.
  void save();

 private:
  const ApplyContext& context_;
  const std::string_view root_;
  KeyspaceState* const state_;
  const bool indexes_;
  const bool tracks_deletions_;
  std::vector<ErasedDeletion> erased_deletions_;  // of forget()
  uint32_t changes_ = 0;
  bool is_touched_ = false;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_WRITER_H_
