// The log of one group: a file with a header, followed by checksummed entries.
//
// An append syncs its entries, and then a header that has the new size. The header fits in one
// sector, so it is written atomically. Bytes beyond its size were never acknowledged and are
// ignored, and a bad checksum within its size is corruption. The price of that certainty is a
// second sync.
//
// A missing log must not pass for a new group, so the file `groups` lists the groups that have one.
// It is created before the node joins a cluster, and a group is listed before it commits anything.
#ifndef MY_PLUGIN_LOG_FILE_H_
#define MY_PLUGIN_LOG_FILE_H_

#include <map>
#include <string>
#include <vector>

#include "grey/consensus.h"
#include "grey/files.h"
#include "grey/glue/bytes.h"

namespace mine {

inline constexpr char kDirectory[] = "my_plugin";

struct Entry {
  uint64_t index = 0;
  uint64_t term = 0;
  uint64_t timestamp_ms = 0;
  grey::Buffer payload;
  grey::Proposal* proposal = nullptr;  // not stored
};

struct LogHeader {
  uint32_t group = 0;
  uint32_t node_number = 0;
  uint64_t replica_id = 0;
  uint64_t term = 0;
  uint64_t first_index = 0;
  uint64_t last_index = 0;    // first_index - 1 if there are no entries
  uint64_t timestamp_ms = 0;  // of the last entry, even if that was truncated
  uint64_t entry_bytes = 0;
};

// The methods that return a Status block. After `no_space` the log is unchanged. After any other
// failure its content is unknown until it is loaded again.
class LogFile {
 public:
  // Does not create the file; begin_term() does.
  LogFile(grey::Files* files, const LogHeader& header) : files_(files), header_(header) {}

  const LogHeader& header() const { return header_; }
  std::string path() const;

  grey::Status load(std::vector<Entry>* entries);
  // Stores the next term and lists the group. This also makes durable whatever a killed process
  // had not yet synced.
  grey::Status begin_term();
  grey::Status append(const std::vector<Entry>& entries);
  // Drops the entries up to and including `index`, by rewriting the file.
  grey::Status truncate_through(uint64_t index);

 private:
  grey::Status add_to_list();
  grey::Status write_header(const LogHeader& header);
  grey::Status replace(const LogHeader& header, const std::string& entry_bytes);

  grey::Files* files_;
  LogHeader header_;
  grey::Ref<grey::File> file_;
};

struct StoredLog {
  LogFile file;
  std::vector<Entry> entries;
  grey::Status status = grey::ok_status();  // of loading it
};

// Loads every log, by group; one that is listed but missing has the status `corruption`. Without
// the list (`has_list`), any other group may have lost its log. Blocks, and writes nothing.
grey::Status load_logs(grey::Files* files, std::map<uint32_t, StoredLog>* logs, bool* has_list);

// Creates the list of groups, unless it exists. The caller syncs the directory. Blocks.
grey::Status create_list(grey::Files* files);

}  // namespace mine

#endif  // MY_PLUGIN_LOG_FILE_H_
