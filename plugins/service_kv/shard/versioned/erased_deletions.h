// A bounded summary of the deletions that Grey's own compactions have erased from a keyspace's
// history (docs/formats/keyspaces.md).
//
// An erased put still shows in the revision of a stored version, but an erased deletion leaves no
// trace. With this summary, a watch from a compacted revision can prove that it has missed nothing.
#ifndef GREY_SERVICE_KV_SHARD_VERSIONED_ERASED_DELETIONS_H_
#define GREY_SERVICE_KV_SHARD_VERSIONED_ERASED_DELETIONS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace grey::kv {

struct ErasedDeletion {
  std::string key;  // a client's
  int64_t revision = 0;
};

// It can report a deletion that did not happen, but never misses one.
class ErasedDeletions {
 public:
  // Part of the log's meaning: never change them.
  static constexpr size_t kMaxIntervals = 128;
  static constexpr size_t kKeyHeadBytes = 128;

  // Above kMaxIntervals, it joins the neighbours whose keys have the longest common prefixes. A
  // busy directory therefore becomes one interval before it affects other keys.
  void add(const std::vector<ErasedDeletion>& deletions);
  // Whether a key from `start` to before `end` may have been deleted at `revision` or later. An
  // empty end is no limit.
  bool may_have(std::string_view start, std::string_view end, int64_t revision) const;

  std::string encode() const;
  [[nodiscard]] bool decode(std::string_view bytes);

  uint64_t keyspace_id = 0;
  int64_t since = 0;  // it knows nothing about earlier revisions
  // The keyspace's when this was written. A client's compaction, an import or lost history raises
  // only the keyspace's, which makes this record obsolete.
  int64_t compacted = 0;

 private:
  // It covers the keys whose heads are from `first` to `last`.
  struct Interval {
    std::string first;
    std::string last;
    int64_t revision = 0;  // the highest of its deletions
  };

  // Joins each interval with its predecessor, except where `keeps_gap(position, joined)` holds.
  template <typename KeepsGap>
  void join(KeepsGap keeps_gap);
  void reduce();

  std::vector<Interval> intervals_;  // ascending and disjoint
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_VERSIONED_ERASED_DELETIONS_H_
