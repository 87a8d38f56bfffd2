#include "rocks_options.h"

#include <rocksdb/cache.h>
#include <rocksdb/convenience.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/slice_transform.h>
#include <rocksdb/sst_file_manager.h>
#include <rocksdb/table.h>
#include <rocksdb/version.h>

#include <algorithm>
#include <bit>
#include <memory>
#include <string_view>

#include "encryption/encrypted_file_system.h"
#include "grey/glue/memory_share.h"
#include "rocks_descriptors.h"
#include "rocks_footer.h"
#include "rocks_keys.h"
#include "rocks_pace.h"
#include "rocks_page_cache.h"
#include "rocks_partitioner.h"
#include "rocks_table_rewriter.h"
#include "rocks_table_samples.h"

namespace grey::rocks {
namespace {

constexpr size_t kPieceBytes = 256 << 10;  // of a table, in one request to the disk

rocksdb::CompressionType compression_of(const char* text) {
  const std::string_view name = text ? text : "lz4";
  if (name == "none") return rocksdb::kNoCompression;
  return name == "zstd" ? rocksdb::kZSTD : rocksdb::kLZ4Compression;
}

// Tells the memtable where the last position record of a partition stands. The next one belongs
// just before it, so that its place is found without a search from the top of the skip list. Not
// for data: RocksDB would take a hint from its range deletions for one of its keys.
class PositionHint final : public rocksdb::SliceTransform {
 public:
  const char* Name() const override { return "grey.position"; }
  rocksdb::Slice Transform(const rocksdb::Slice& key) const override { return key; }
  bool InDomain(const rocksdb::Slice& key) const override {
    return !key.empty() && key[0] == kPositionTag;
  }
};

// A table that is deleted whole stops the disk while its blocks are discarded (15 ms for 64 MiB,
// and a compaction deletes a dozen), so it shrinks a little at a time. It counts as used until
// then.
std::shared_ptr<rocksdb::SstFileManager> make_file_manager(rocksdb::Env* env) {
  constexpr int64_t kBytesPerSecond = 128 << 20;
  constexpr uint64_t kBytesAtOnce = 4 << 20;
  // Of the database's size, without the tables taken in since the open; what is more goes at once.
  constexpr double kMostTrash = 0.25;
  return std::shared_ptr<rocksdb::SstFileManager>(rocksdb::NewSstFileManager(
      env, nullptr, "", kBytesPerSecond, true, nullptr, kMostTrash, kBytesAtOnce));
}

// A block that is larger than its cache shard is never kept, and a whole filter has some MiB.
int cache_shard_bits(uint64_t cache_bytes) {
  constexpr uint64_t kSmallestShardBytes = 16 << 20;
  constexpr int kMostBits = 6;
  return std::min(kMostBits,
                  static_cast<int>(std::bit_width(cache_bytes / 2 / kSmallestShardBytes)));
}

// Indexes and filters are split into 4 KiB blocks, so a cache miss costs one small read however
// large the table is. They count against the cache, where they take priority over data.
rocksdb::BlockBasedTableOptions table_options(ConfigView* config) {
  constexpr uint64_t kMemoryToPinBytes = uint64_t{2} << 30;
  const uint64_t cache_bytes = block_cache_bytes(config);
  rocksdb::BlockBasedTableOptions table;
  table.block_cache = rocksdb::NewLRUCache(cache_bytes, cache_shard_bits(cache_bytes), false,
                                           kMetadataShareOfCache);
  table.cache_index_and_filter_blocks = true;
  table.pin_l0_filter_and_index_blocks_in_cache = true;
  table.pin_top_level_index_and_filter = false;  // with long keys it would outgrow the cache
  // Every get probes every table of level 0, and that level's size is limited.
  if (config->size_bytes("runtime.memory", 0) >= kMemoryToPinBytes) {
    table.metadata_cache_options.top_level_index_pinning = rocksdb::PinningTier::kFlushedAndSimilar;
  }
  table.index_type = rocksdb::BlockBasedTableOptions::kTwoLevelIndexSearch;
  table.partition_filters = true;
  table.index_block_restart_interval = 8;  // all keys of a shard share a prefix
  table.block_size = 4 << 10;
  table.format_version = kTableFormatVersion;
  table.checksum = rocksdb::kXXH3;  // BlockMask computes it
  const int64_t bits = config->integer("bloom_bits", 10);
  if (bits > 0) table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(static_cast<double>(bits)));
  return table;
}

// The write rate grows with the event loops, and the amount of data with the memory.
void size_for_machine(ConfigView* config, rocksdb::Options* options) {
  const int64_t loops = config->integer("runtime.loops", 1);
  const auto max_buffer_bytes =
      static_cast<uint64_t>(std::clamp<int64_t>(loops, 4, 16)) * (16 << 20);
  const uint64_t buffer_bytes =
      size_or_share(config, "write_buffer", {16, 4 << 20, max_buffer_bytes});
  options->write_buffer_size = buffer_bytes;
  options->max_write_buffer_number = static_cast<int>(config->integer("write_buffers", 4));
  // A small node merges level 0 sooner, because each table of large values costs it memory.
  options->max_bytes_for_level_base =
      memory_share(config, {4, 4 * std::min(buffer_bytes, max_buffer_bytes), 4 * max_buffer_bytes});
  options->max_background_jobs =
      static_cast<int>(config->integer("background_jobs", std::min<int64_t>(2 + loops / 4, 16)));
  // Each open table has a mapping, and Linux allows a process 65,530 by default.
  const auto tables = static_cast<int64_t>(memory_share(config, {1 << 20, 4096, 32'768}));
  options->max_open_files = most_open_tables(config->integer("max_open_files", tables));
  // Each flush appends to the MANIFEST. A new one lists every table, and must be far below the
  // limit.
  options->max_manifest_file_size = static_cast<uint64_t>(tables) * (2 << 10);
}

// A compaction over masked blocks reads fewer records than its tables declare, which RocksDB 8.6
// and later reject by default. A template, so that the option is set wherever it exists.
template <typename Options>
void allow_masked_records(Options* options) {
  if constexpr (requires { options->compaction_verify_record_count; }) {
    options->compaction_verify_record_count = false;
  }
}

}  // namespace

uint64_t block_cache_bytes(ConfigView* config) {
  return size_or_share(config, "block_cache", {3, 8 << 20, uint64_t{1} << 40});
}

rocksdb::Options make_options(ConfigView* config) {
  rocksdb::Options options;
  options.env = page_cache_env();
  options.create_if_missing = true;
  size_for_machine(config, &options);
  options.memtable_insert_with_hint_prefix_extractor = std::make_shared<PositionHint>();
  // Most gets of a large database miss the memtables, whose search takes dozens of comparisons.
  options.memtable_whole_key_filtering = true;
  options.memtable_prefix_bloom_size_ratio = 0.02;
  options.sst_partitioner_factory =
      make_partitioner_factory(memory_share(config, {64, 4 << 20, 64 << 20}));
  // Tables go to the disk in small pieces: a sync of the consensus log waits for the piece it meets
  // (p99 beside a writer of 65 MiB/s: 0.6 ms, with pieces of 1 MiB 1.2 to 2.8 ms).
  // Each waits for the one before, or many would stand in the disk's queue.
  options.writable_file_max_buffer_size = options.bytes_per_sync = kPieceBytes;
  options.strict_bytes_per_sync = true;
  const auto merge_memory =
      std::make_shared<MergeMemory>(memory_share(config, {4, 64 << 20, UINT64_MAX}));
  options.table_properties_collector_factories.push_back(merge_memory);
  const auto pace = std::make_shared<CompactionPace>(
      config->size_bytes("compaction_rate", 32ull << 20), merge_memory);
  options.rate_limiter = pace;
  options.delayed_write_rate = 16ull << 20;  // otherwise the limiter's
  options.listeners.push_back(pace);
  // Reads too. The kernel's own read-ahead may be 8 MiB at once, which stops a slow disk for 20 ms,
  // so a compaction reads ahead itself and leaves its files as they were opened, for random reads.
  options.compaction_readahead_size = kPieceBytes;
#if ROCKSDB_MAJOR < 9  // later versions give no hint
  options.access_hint_on_compaction_start = rocksdb::Options::NONE;
#endif
  allow_masked_records(&options);
  // Otherwise a compaction's table reserves more than it may become and gives the rest back when it
  // is done, which for a small table is 130 MiB; a disk that is told of freed blocks (mount option
  // discard) hears of all of them.
  options.allow_fallocate = false;
  options.sst_file_manager = make_file_manager(options.env);
  TableRewriter::configure(&options);
  options.table_properties_collector_factories.push_back(make_table_sampler());
  // With a compaction filter, the default rewrites even unchanged tables every 30 days.
  options.periodic_compaction_seconds = 0;
  options.level_compaction_dynamic_level_bytes = true;
  options.target_file_size_base = 64ull << 20;
  // Each partition that is taken in or dropped ends with a flush, so while replicas move there are
  // many small tables in the first level; four of them would have all of the next one written anew.
  // Large ones go down by their size.
  options.level0_file_num_compaction_trigger = kTablesToMerge;
  options.level0_slowdown_writes_trigger = kTablesToSlow;
  options.level0_stop_writes_trigger = 2 * kTablesToSlow;
  // Without a log of its own there is nothing to recover from: what stands in the tables counts.
  options.avoid_flush_during_recovery = true;
  options.avoid_flush_during_shutdown = true;  // stop() flushes, and a kill must be as good
  options.stats_dump_period_sec = 0;
  options.stats_persist_period_sec = 0;

  // A table moves down without a rewrite only between levels of equal compression.
  options.compression_per_level.assign(7, compression_of(config->text("compression")));
  options.compression_per_level[0] = rocksdb::kNoCompression;
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table_options(config)));
  return options;
}

Status to_status(const rocksdb::Status& status) {
  if (status.ok()) return ok_status();
  if (status.IsNotFound()) return make_status(StatusCode::not_found);
  if (status.IsIncomplete() || status.IsBusy() || status.IsTryAgain()) {
    return make_status(StatusCode::busy, "writes are stalled by a compaction backlog");
  }
  if (lacks_key(status)) return make_status(StatusCode::permission_denied, "unknown data key");
  if (lacks_descriptor(status)) return make_status(StatusCode::busy, "too many open files");
  if (status.IsNoSpace()) return make_status(StatusCode::no_space, "the data disk is full");
  if (status.IsCorruption()) return make_status(StatusCode::corruption, "corrupt table file");
  if (status.IsIOError())
    return make_status(StatusCode::io_error, "cannot access the RocksDB files");
  if (status.IsShutdownInProgress() || status.IsAborted())
    return make_status(StatusCode::cancelled);
  return make_status(StatusCode::failed, "RocksDB operation failed");
}

}  // namespace grey::rocks
