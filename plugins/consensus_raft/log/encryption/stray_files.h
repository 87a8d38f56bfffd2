// Finds files in the log's directory that the log did not create, such as an operator's copies.
#ifndef GREY_CONSENSUS_RAFT_LOG_ENCRYPTION_STRAY_FILES_H_
#define GREY_CONSENSUS_RAFT_LOG_ENCRYPTION_STRAY_FILES_H_

#include <cstddef>
#include <string>

#include "grey/files.h"

namespace grey::raft {

struct StrayFiles {
  uint64_t bytes = 0;
  std::string example;  // a path; empty if there is no stray file

  std::string advice() const {
    return example +
           " is not part of the Raft log; delete it, or move it away with a copy of keyring";
  }
};

// What it cannot examine, or not within its limits, counts as a file of one byte. Blocks.
StrayFiles find_stray_files(Files* files, size_t lanes);

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_LOG_ENCRYPTION_STRAY_FILES_H_
