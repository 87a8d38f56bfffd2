// The last change of each key in a series of increments, in the order of a backup.
#ifndef GREY_CLI_CHAIN_LATEST_CHANGES_H_
#define GREY_CLI_CHAIN_LATEST_CHANGES_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "chain/external_sort.h"
#include "grey/backup/format.h"

namespace greyctl {

// Methods throw what the scratch does.
class LatestChanges {
 public:
  // The changes of one shard, by key.
  class Cursor {
   public:
    Cursor(RecordSource records, std::shared_ptr<Scratch> large_values);

    // Nothing after the last change.
    std::optional<std::string_view> key() const;
    // There must be a key. The item is valid until pop(); `buffer` may receive its value.
    grey::backup::Item item(std::string* buffer) const;
    void pop();

   private:
    RecordSource records_;  // null: the shard has no changes
    std::shared_ptr<Scratch> large_values_;
    std::optional<SortRecord> current_;
  };

  LatestChanges(const ScratchFactory& make_scratch, size_t memory_bytes);

  // In the order in which the changes were made.
  void add(uint32_t shard, const grey::backup::Item& item);
  // Moves the changes so far to other shards. Each key must have been added with only one shard.
  void regroup(const std::function<uint32_t(std::string_view key)>& shard_of);
  // Comes once, between add() and read().
  void finish();
  Cursor read(uint32_t shard) const;

 private:
  const ScratchFactory make_scratch_;
  const size_t memory_bytes_;
  std::unique_ptr<ExternalSort> sort_;
  std::shared_ptr<Scratch> large_values_;  // are not sorted, so that merging needs little memory
  std::shared_ptr<Scratch> sorted_;
  std::map<uint32_t, ScratchRange> shards_;
};

}  // namespace greyctl

#endif  // GREY_CLI_CHAIN_LATEST_CHANGES_H_
