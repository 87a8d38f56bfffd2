// Which tables the latest verification runs have checked; see StorageVerifyRuns.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_VERIFY_RUNS_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_VERIFY_RUNS_H_

#include <rocksdb/metadata.h>

#include <cstdint>
#include <list>
#include <map>
#include <mutex>
#include <set>
#include <vector>

namespace grey::rocks {

// Any thread.
class VerifyRuns {
 public:
  // One of the partition's `tables` that the run has yet to check, or null. Tables that are newer
  // than the partition's first step are left out, because writes could add them without end.
  const rocksdb::LiveFileMetaData* next_table(uint64_t run, uint32_t partition,
                                              const std::vector<rocksdb::LiveFileMetaData>& tables);
  void checked(uint64_t run, const rocksdb::LiveFileMetaData& table);

 private:
  struct Run {
    uint64_t id = 0;
    std::set<uint64_t> checked;                // file numbers
    std::map<uint32_t, uint64_t> newest_file;  // by partition, while it is being checked
  };

  Run& use(uint64_t id);

  std::mutex mutex_;
  std::list<Run> runs_;  // the most recently used first
};

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_VERIFY_RUNS_H_
