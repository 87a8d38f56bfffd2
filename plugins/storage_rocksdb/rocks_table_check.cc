#include "rocks_table_check.h"

#include <rocksdb/cache.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/sst_file_reader.h>
#include <rocksdb/table.h>

#include <memory>

#include "rocks_page_cache.h"

namespace grey::rocks {
namespace {

constexpr size_t kCheckReadAheadBytes = 256 << 10;

// VerifyChecksum skips filter partitions, but opening a table with a cache reads all of them.
rocksdb::Status check_filter_partitions(rocksdb::Env* env, const std::string& path) {
  rocksdb::BlockBasedTableOptions format;
  format.block_cache = rocksdb::NewLRUCache(1, 0);
  format.filter_policy.reset(rocksdb::NewBloomFilterPolicy(10));  // any number of bits reads all
  rocksdb::Options options;
  options.env = env;
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(format));
  return rocksdb::SstFileReader(options).Open(path);
}

// Masks each block that fails and resumes at the last key before it. The keys on both sides of a
// bad block count as lost too, because other versions of them may be inside.
void locate_bad_blocks(rocksdb::SstFileReader& reader, BlockMask& mask,
                       const rocksdb::SstFileMetaData& table, TableCheck* check) {
  // Each retry passes the preceding bad blocks again, so a longer run would take quadratic time.
  constexpr size_t kLongestRun = 1024;
  const KeyRange whole = key_range_of(table);
  std::string last = whole.from;
  size_t run = 0;
  while (true) {
    const std::unique_ptr<rocksdb::Iterator> entry(reader.NewIterator({}));
    for (entry->Seek(last); entry->Valid(); entry->Next()) {
      if (entry->key() == last) continue;
      last = entry->key().ToString();
      if (run != 0) check->lost.back().to = last + '\0';
      run = 0;
    }
    if (entry->status().ok()) return;
    if (run++ == 0) check->lost.push_back({last, whole.to});
    // A bad index partition hides its data blocks from this check, but not from a cached copy.
    const bool in_index = BlockMask::last_read().first >= reader.GetTableProperties()->data_size;
    if (run > kLongestRun || in_index ||
        !check->bad_blocks.size_by_offset.insert(BlockMask::last_read()).second) {
      check->bad_blocks.all = true;
      check->lost = {whole};
      return;
    }
    mask.set(table.relative_filename, check->bad_blocks);
  }
}

}  // namespace

rocksdb::Options options_for_check(rocksdb::Env* env) {
  rocksdb::BlockBasedTableOptions format;
  format.no_block_cache = true;
  format.max_auto_readahead_size = 0;
  rocksdb::Options options;
  options.env = env;
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(format));
  return options;
}

bool is_read_fault(const rocksdb::Status& status) {
  return status.IsCorruption() || (status.IsIOError() && !status.IsNoSpace());
}

TableCheck check_table(rocksdb::Env* env, const rocksdb::SstFileMetaData& table) {
  const UncachedReads uncached;
  const auto mask = std::make_shared<BlockMask>(env->GetFileSystem());
  const std::unique_ptr<rocksdb::Env> masked_env = rocksdb::NewCompositeEnv(mask);
  rocksdb::SstFileReader reader(options_for_check(masked_env.get()));
  TableCheck check;
  check.status = reader.Open(table.db_path + table.name);
  check.located = check.status.ok();
  if (!check.located) return check;
  rocksdb::ReadOptions sequential;
  sequential.readahead_size = kCheckReadAheadBytes;
  check.status = reader.VerifyChecksum(sequential);
  if (is_read_fault(check.status)) locate_bad_blocks(reader, *mask, table, &check);
  if (check.status.ok()) check.status = check_filter_partitions(env, table.db_path + table.name);
  return check;
}

bool may_hold_keys(rocksdb::Env* env, const rocksdb::SstFileMetaData& table, const KeyRange& keys) {
  if (!key_range_of(table).overlaps(keys)) return false;
  if (table.smallestkey >= keys.from) return true;
  rocksdb::SstFileReader reader(options_for_check(env));
  if (!reader.Open(table.db_path + table.name).ok()) return true;
  const std::unique_ptr<rocksdb::Iterator> entry(reader.NewIterator({}));
  entry->Seek(keys.from);
  return entry->Valid() ? entry->key().compare(keys.to) < 0 : !entry->status().ok();
}

}  // namespace grey::rocks
