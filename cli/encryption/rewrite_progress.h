// Decides from successive status documents whether a rewrite can still finish.
#ifndef GREY_CLI_ENCRYPTION_REWRITE_PROGRESS_H_
#define GREY_CLI_ENCRYPTION_REWRITE_PROGRESS_H_

#include <boost/json/value.hpp>
#include <chrono>
#include <map>
#include <string>

namespace greyctl::encryption {

// How long a node may be blocked, idle or unreachable between two signs of progress.
inline constexpr std::chrono::milliseconds kLongestStall = std::chrono::minutes(2);

// Of an element of the status document's "nodes"; 0 if it is off or unknown.
uint64_t bytes_to_rewrite(const boost::json::value& node);

// A line that says how many old data keys that node has, and why; empty if it has none.
std::string old_keys_note(const boost::json::value& node);

// Whether all data is encrypted and every node has ended its rewrite, which happens slightly later.
bool is_rewrite_finished(const boost::json::value& status);

struct RewriteStep {
  uint64_t left_bytes = 0;
  bool needs_start = false;  // Some node has data left, and is not rewriting it.
  std::string waiting_for;   // One node's obstacle or error, if any.
};

class RewriteProgress {
 public:
  // `elapsed` counts from the previous call. Throws Failure if the rewrite cannot finish.
  RewriteStep update(const boost::json::value& status, std::chrono::milliseconds elapsed);

 private:
  struct NodeProgress {
    uint64_t left_bytes = 0;
    std::chrono::milliseconds stalled{0};
  };

  std::map<std::string, NodeProgress> nodes_;
};

}  // namespace greyctl::encryption

#endif  // GREY_CLI_ENCRYPTION_REWRITE_PROGRESS_H_
