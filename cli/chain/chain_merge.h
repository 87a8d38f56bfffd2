// Combines a base and the increments after it into an ordinary backup of the last restore point
// (docs/formats/backup.md, "Chains").
#ifndef GREY_CLI_CHAIN_CHAIN_MERGE_H_
#define GREY_CLI_CHAIN_CHAIN_MERGE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "chain/latest_changes.h"
#include "grey/backup/part.h"
#include "grey/backup/reader.h"
#include "grey/backup/writer.h"

namespace greyctl {

// Feed it the increments, oldest first, and then the base. The first increment may begin before the
// base, and there may be none. Output is written while the base is read, and is complete only if
// end_file() of the base returns. Methods throw Failure if a file is corrupt or does not fit.
//
// Shards may split between any two files, so they are matched by slot. The output has the base's.
class ChainMerge final : private grey::backup::ReaderHandler {
 public:
  using Output = std::function<void(std::string_view)>;
  static constexpr size_t kDefaultMemoryBytes = 32 << 20;

  ChainMerge(const ScratchFactory& make_scratch, Output output,
             size_t memory_bytes = kDefaultMemoryBytes);
  ChainMerge(const ChainMerge&) = delete;
  ChainMerge& operator=(const ChainMerge&) = delete;
  virtual ~ChainMerge() = default;

  void feed(std::string_view bytes);
  void end_file();

  // Of the output.
  const grey::backup::Totals& totals() const { return totals_; }

 private:
  struct Shard {
    LatestChanges::Cursor changes;
    grey::backup::Totals totals = {};
  };

  bool heading(const grey::backup::Heading& heading) override;
  bool part(grey::ByteView packed) override;
  bool end_of_shard(uint32_t shard, const grey::backup::Totals& totals) override;
  bool end(const grey::backup::Totals& totals) override;

  void begin_increment(const grey::backup::Heading& heading, const grey::backup::Link& link);
  void begin_base(const grey::backup::Heading& heading, const grey::backup::Link& link);
  Shard& open_shard(uint32_t shard);
  // Writes the changes below `key`, or all. Returns whether the next one replaces `key`.
  bool write_changes_below(uint32_t shard, std::optional<std::string_view> key);
  void write(uint32_t shard, grey::backup::Item item);
  void flush(uint32_t shard);

  const Output output_;
  LatestChanges changes_;
  grey::backup::Reader reader_{this, grey::backup::Accept::links};
  grey::backup::Part part_;

  // Of the last increment, or of the base if there is none. It has no link.
  std::optional<grey::backup::Heading> point_;
  std::vector<grey::backup::LinkShard> covered_;   // by all increments; the last one's shards
  std::vector<grey::backup::LinkShard> grouping_;  // the shards by which changes_ is sorted
  bool is_grouped_ = true;                         // the current increment has those shards
  bool has_base_ = false;

  grey::backup::Writer writer_;
  grey::backup::PartBuilder builder_;
  std::map<uint32_t, Shard> open_shards_;
  grey::backup::Totals totals_;
  std::string value_;
};

}  // namespace greyctl

#endif  // GREY_CLI_CHAIN_CHAIN_MERGE_H_
