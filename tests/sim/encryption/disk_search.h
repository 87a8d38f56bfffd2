// Searches the raw bytes of the Raft log's files, without relying on the log's own bookkeeping.
#ifndef GREY_TESTS_SIM_ENCRYPTION_DISK_SEARCH_H_
#define GREY_TESTS_SIM_ENCRYPTION_DISK_SEARCH_H_

#include <cstdint>
#include <string_view>

namespace grey::sim {

// Whether an entry record starts at any offset; see docs/formats/raft-log.md.
bool holds_plaintext_entry(std::string_view file);

// Whether the file has the id of a key of FakeDataKeys that precedes `active_key`.
bool holds_old_key_id(std::string_view file, uint64_t active_key);

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_ENCRYPTION_DISK_SEARCH_H_
