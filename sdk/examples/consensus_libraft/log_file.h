// One file per group: a header, the members, and then entries, each with a checksum. An entry
// replaces all earlier ones from its index on, so the file only grows until it is rewritten.
//
// A write syncs the entries and then the header, which has the file's valid size and fits in one
// sector. Bytes beyond that size were never acknowledged; a bad checksum within it is corruption.
//
// A replica that lost its log must not vote as a new one, so the file `groups` lists the logs.
// Everything here blocks.
#ifndef GREY_LIBRAFT_LOG_FILE_H_
#define GREY_LIBRAFT_LOG_FILE_H_

#include <deque>
#include <map>
#include <string>
#include <vector>

#include "entry.h"
#include "grey/files.h"

namespace libraft {

struct LogState {
  uint64_t replica_id = 0;
  uint64_t term = 0;
  uint32_t vote = 0;
  Position base{};    // the last entry that was compacted
  Members members{};  // none: an empty replica
  bool dropped = false;
};

// A write that fails with `no_space` may be repeated. Any other failure is final.
class LogFile {
 public:
  LogFile(grey::Files* files, uint32_t group) : files_(files), group_(group) {}

  std::string path() const;
  Status load(LogState* state, std::deque<Entry>* entries);
  // Creates the file if it is new.
  Status append(const LogState& state, const std::vector<Entry>& entries);
  Status rewrite(const LogState& state, const std::vector<Entry>& entries);

 private:
  std::string header(const LogState& state, uint64_t size) const;
  Status add_to_list();

  grey::Files* files_;
  uint32_t group_;
  grey::Ref<grey::File> file_;
  uint64_t size_ = 0;
  bool listed_ = false;
};

struct StoredLog {
  LogFile file;
  LogState state{};
  std::deque<Entry> entries{};
  Status status = grey::ok_status();  // of loading it
};

struct StoredLogs {
  std::map<uint32_t, StoredLog> groups;
  bool complete = false;  // false: the list is lost, so any other group may have had a log
};

// `new_node`: the node has not joined a cluster yet, so the list may be created.
Status load_logs(grey::Files* files, bool new_node, StoredLogs* logs);

}  // namespace libraft

#endif  // GREY_LIBRAFT_LOG_FILE_H_
