// Estimates how much of each table is deleted data. It looks up a table's samples once, and then
// only those whose keys a flush has changed. Nothing is stored, so a restart looks them up again.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_GARBAGE_SURVEY_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_GARBAGE_SURVEY_H_

#include <cstdint>
#include <map>
#include <vector>

#include "rocks_engine.h"
#include "rocks_table_samples.h"

namespace grey::rocks {

// One thread at a time.
class GarbageSurvey {
 public:
  explicit GarbageSurvey(RocksEngine* engine) : engine_(engine) {}

  // Continues the survey, and reads `bytes` per call on average, at most. Blocking.
  void advance(uint64_t bytes);
  // The tables that were worth a rewrite at the last advance().
  std::vector<rocksdb::LiveFileMetaData> wasteful_tables() const;

 private:
  struct Probe {
    TableSample sample;
    bool is_due = true;
    uint64_t garbage_bytes = 0;
  };
  struct Table {
    rocksdb::LiveFileMetaData file;
    bool is_sampled = false;
    bool is_due = true;
    std::vector<Probe> probes;
    uint64_t garbage_bytes = 0;
  };

  void list_tables();
  void mark_changed(const ChangedKeys& keys);
  void survey(Table* table);

  RocksEngine* engine_;
  uint64_t listed_version_ = 0;
  std::map<uint64_t, Table> tables_;  // by file number, so the oldest comes first
  uint64_t bytes_read_ = 0;           // beyond the allowance of earlier calls
};

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_GARBAGE_SURVEY_H_
