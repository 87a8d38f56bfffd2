// Sorts more records than fit in memory.
#ifndef GREY_CLI_CHAIN_EXTERNAL_SORT_H_
#define GREY_CLI_CHAIN_EXTERNAL_SORT_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "chain/scratch.h"

namespace greyctl {

struct SortRecord {
  std::string_view key;
  std::string_view value;
};

class RecordReader {
 public:
  virtual ~RecordReader() = default;
  // The record is valid until the next call.
  virtual std::optional<SortRecord> next() = 0;
};

using RecordSource = std::unique_ptr<RecordReader>;

// A range of a scratch that holds whole records.
struct ScratchRange {
  uint64_t begin = 0;
  uint64_t end = 0;
};

void append_record(const SortRecord& record, Scratch* out);
RecordSource read_records(std::shared_ptr<Scratch> scratch, ScratchRange range);

// Merging holds one record of up to 256 sorted runs, so records should be at most about 64 KiB.
// Small inputs need no scratch. Methods throw what the scratch does.
class ExternalSort {
 public:
  ExternalSort(ScratchFactory make_scratch, size_t memory_bytes);

  void add(std::string_view key, std::string_view value);
  // The records by their keys' bytes, and equal keys in the order of add(). Call it once. The
  // result does not depend on this object.
  RecordSource finish();
  // Like finish(), but keeps the records, so it can be repeated.
  RecordSource read();

 private:
  RecordSource sorted_buffer();
  void spill();

  const ScratchFactory make_scratch_;
  const size_t memory_bytes_;
  std::string buffer_;
  std::vector<size_t> offsets_;  // of the records in the buffer
  std::shared_ptr<Scratch> scratch_;
  std::vector<ScratchRange> runs_;
};

}  // namespace greyctl

#endif  // GREY_CLI_CHAIN_EXTERNAL_SORT_H_
