// Writes a backup with the keys of `grey_bench --ascending` and random 64-byte values to standard
// output. Restoring it fills a large store much faster than puts do.
#include <charconv>
#include <iostream>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "bench/workload.h"
#include "grey/backup/part.h"
#include "grey/backup/slots.h"
#include "grey/backup/writer.h"
#include "grey/glue/bytes.h"

namespace grey::backup {
namespace {

constexpr uint32_t kShards = 32;
constexpr uint64_t kPartBytes = uint64_t{1} << 20;
constexpr uint64_t kRevision = 1;

class BackupOutput {
 public:
  BackupOutput() {
    Heading heading;
    heading.id.fill(1);
    heading.cluster_id.fill(2);
    heading.shards = kShards;
    heading.replication_factor = 3;
    heading.write_quorum = heading.read_quorum = 2;
    heading.highest_index = kRevision;
    std::cout << writer_.begin(heading);
  }

  void add(ByteView key, ByteView value) {
    const uint32_t shard = key_slot(key) * kShards / kSlotCount;
    parts_[shard].add({.key = key, .value = value, .revision = kRevision});
    if (parts_[shard].bytes() >= kPartBytes) write_part(shard);
  }

  void finish() {
    Totals all;
    for (uint32_t shard = 0; shard < kShards; ++shard) {
      if (parts_[shard].items() > 0) write_part(shard);
      std::cout << writer_.end_of_shard(shard, totals_[shard]);
      all.items += totals_[shard].items;
      all.bytes += totals_[shard].bytes;
    }
    std::cout << writer_.end(all) << std::flush;
  }

 private:
  void write_part(uint32_t shard) {
    const std::optional<std::string> packed = parts_[shard].pack(shard);
    if (!packed) return std::cout.setstate(std::ios::badbit);
    std::cout << writer_.part(view_of(*packed)) << *packed;
    totals_[shard].items += parts_[shard].items();
    totals_[shard].bytes += parts_[shard].bytes();
    parts_[shard] = {};
  }

  Writer writer_;
  std::vector<PartBuilder> parts_{kShards};
  std::vector<Totals> totals_{kShards};
};

}  // namespace
}  // namespace grey::backup

int main(int argc, char** argv) {
  grey::bench::Options options;
  options.ascending_keys = true;
  options.value_size = 64;
  const std::string_view count = argc == 2 ? argv[1] : "";
  const auto [end, error] = std::from_chars(count.begin(), count.end(), options.keys);
  if (error != std::errc() || end != count.end()) {
    std::cerr << "usage: bench_backup KEYS > FILE\n";
    return 2;
  }
  grey::bench::Workload values(options, 1, nullptr);
  grey::backup::BackupOutput output;
  for (uint64_t index = 0; index < options.keys && std::cout; ++index) {
    output.add(grey::view_of(key_at(index, options)), grey::view_of(values.random_value()));
  }
  output.finish();
  if (std::cout) return 0;
  std::cerr << "bench_backup: cannot write the backup\n";
  return 1;
}
