#include "rocks_verify_runs.h"

#include <algorithm>

namespace grey::rocks {

const rocksdb::LiveFileMetaData* VerifyRuns::next_table(
    uint64_t run, uint32_t partition, const std::vector<rocksdb::LiveFileMetaData>& tables) {
  const std::lock_guard lock(mutex_);
  Run& state = use(run);
  uint64_t newest = 0;
  for (const auto& table : tables) newest = std::max(newest, table.file_number);
  newest = state.newest_file.try_emplace(partition, newest).first->second;
  for (const auto& table : tables) {
    if (table.file_number <= newest && !state.checked.contains(table.file_number)) return &table;
  }
  state.newest_file.erase(partition);
  return nullptr;
}

void VerifyRuns::checked(uint64_t run, const rocksdb::LiveFileMetaData& table) {
  const std::lock_guard lock(mutex_);
  use(run).checked.insert(table.file_number);
}

// Each node of a cluster coordinates one run at most.
VerifyRuns::Run& VerifyRuns::use(uint64_t id) {
  constexpr size_t kMostRuns = 16;
  const auto found = std::ranges::find(runs_, id, &Run::id);
  if (found != runs_.end()) {
    runs_.splice(runs_.begin(), runs_, found);
  } else {
    runs_.emplace_front().id = id;
    if (runs_.size() > kMostRuns) runs_.pop_back();
  }
  return runs_.front();
}

}  // namespace grey::rocks
