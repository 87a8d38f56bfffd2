#include "backup/restoring/restored_keyspaces.h"

#include "grey/common/reserved_keys.h"
#include "shard/versioned/keyspace_records.h"

namespace grey::kv {
namespace {

std::optional<KeyspaceState> keyspace_state_in(const backup::Item& item) {
  const std::string_view key = text_of(item.key);
  if (!is_keyspace_key(key) || keyspace_root_of(key) != key) return std::nullopt;
  WireReader reader(item.value);
  const KeyspaceState state = read_keyspace_state(&reader);
  return reader.done() ? std::optional(state) : std::nullopt;
}

}  // namespace

RestoredKeyspaces::RestoredKeyspaces(const backup::Heading& heading,
                                     const RestoredRevisions& revisions, bool is_forced)
    : taken_ms_(heading.taken_ms),
      is_marked_(heading.has_short_revisions),
      is_forced_(is_forced),
      has_lead_(lead_after_restore(revisions) != 0) {}

std::string RestoredKeyspaces::problem() const {
  if (!is_forced_ || !has_lead_) return "";
  return "--short-keyspace-revisions would put revisions below --min-revision, or below a minimum "
         "that the snapshot remembers; omit one of the flags";
}

void RestoredKeyspaces::note(const backup::Item& item) {
  constexpr int64_t kLowestLongRevision = 100'000'000'000'000;
  const std::optional<KeyspaceState> state = keyspace_state_in(item);
  if (!state || state->phase != KeyspacePhase::active) return;
  const bool is_long_already = state->status.revision >= kLowestLongRevision;
  if (!has_lead_ && !is_long_already && (state->has_short_floor || changed_value(item))) return;
  if (long_keyspaces_++ == 0) first_long_name_ = keyspace_name(text_of(item.key));
  can_be_shortened_ = can_be_shortened_ || (!has_lead_ && !is_long_already && !is_forced_);
}

std::optional<std::string> RestoredKeyspaces::changed_value(const backup::Item& item) const {
  // A backup can be marked a moment before its keyspaces are.
  std::optional<KeyspaceState> state =
      has_short_revisions() ? keyspace_state_in(item) : std::nullopt;
  if (!state || state->has_short_floor || !state->is_below_short_floor(taken_ms_))
    return std::nullopt;
  state->has_short_floor = true;
  std::string value;
  WireWriter writer(&value);
  write_keyspace_state(*state, &writer);
  return value;
}

std::string RestoredKeyspaces::warning() const {
  if (long_keyspaces_ == 0) return "";
  const std::string others =
      long_keyspaces_ == 1 ? "" : " and " + std::to_string(long_keyspaces_ - 1) + " more";
  return ". Revisions will have 15 digits in the keyspace " + first_long_name_ + others +
         ", which Lua clients such as APISIX round" +
         (can_be_shortened_ ? "; see --short-keyspace-revisions" : "");
}

}  // namespace grey::kv
