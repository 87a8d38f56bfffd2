// Reads a backup file in the key order of the new cluster's shards, whatever shards the file has.
#ifndef GREY_SERVICE_KV_BACKUP_RESTORING_PART_MERGER_H_
#define GREY_SERVICE_KV_BACKUP_RESTORING_PART_MERGER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <vector>

#include "grey/backup/part.h"
#include "grey/offline_input.h"
#include "layout/slots.h"

namespace grey::kv {

class MergedItems {
 public:
  // A shard's items ascend, unless it has more than PartMerger::kMaxSources sources.
  virtual Status add(uint32_t shard, const backup::Item& item) = 0;
  // The shards that have had items so far get no more.
  virtual Status end_shards() = 0;
  // Of the shards to be filled, from 0 to 1.
  virtual void progress(double part) = 0;

 protected:
  ~MergedItems() = default;
};

// Blocking. A shard of the file is a *source*. One part of each source that is being merged is in
// memory.
class PartMerger {
 public:
  static constexpr size_t kMaxSources = 256;

  explicit PartMerger(OfflineInput* input) : input_(input) {}

  // For each part, in the order of the file.
  void note_part(uint64_t offset, ByteView packed, const backup::Part& part);
  // `wanted` has an element for each new shard. Up to `at_once` of them get items together.
  Status merge(const std::vector<bool>& wanted, uint32_t at_once, MergedItems* out);

 private:
  struct Place {
    uint64_t offset = 0;
    uint32_t size = 0;
    uint32_t checksum = 0;
  };
  struct Source {
    std::vector<Place> parts;
    uint32_t lowest_slot = kSlots;
    uint32_t highest_slot = 0;
  };
  class Cursor;
  // New shards that are filled together, because they need the same sources.
  struct Pass {
    uint32_t first_shard = 0;
    uint32_t end_shard = 0;
    std::vector<const Source*> sources;
  };

  std::vector<Pass> plan(const std::vector<bool>& wanted, uint32_t at_once) const;
  Status merge_sources(std::span<const Source* const> sources,
                       const std::function<Status(const backup::Item&)>& take,
                       const std::function<void()>& part_read);

  OfflineInput* const input_;
  std::map<uint32_t, Source> sources_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_BACKUP_RESTORING_PART_MERGER_H_
