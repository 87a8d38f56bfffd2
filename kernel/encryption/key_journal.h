#ifndef GREY_KERNEL_ENCRYPTION_KEY_JOURNAL_H_
#define GREY_KERNEL_ENCRYPTION_KEY_JOURNAL_H_

#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "daemon/small_file.h"

namespace greyd {

inline constexpr char kKeyJournalName[] = "keyring.changes";
inline constexpr size_t kMaxJournalEntries = 1024;

struct RingChange {
  uint64_t generation = 0;  // of the ring that results
  std::string operation;    // one word
  std::string description;  // one line
};

// Keeps each change of the key ring until the service has audited it. A change is written before
// the ring, and counts once the ring has its generation, so a crash neither loses nor invents one.
// Any thread; methods block. Those that return a string return an error message, or nothing.
class KeyJournal {
 public:
  using Write = std::function<decltype(write_small_file)>;

  KeyJournal(std::string data_dir, Write write);

  // `generation` is that of the stored ring, or 0.
  std::string load(uint64_t generation);
  // Call before writing the ring. A full journal drops its oldest change.
  std::string begin(RingChange change);
  void end(bool has_taken_effect);

  std::vector<RingChange> changes();
  std::string acknowledge(uint64_t generation);

 private:
  std::string store();  // with `mutex_` held

  const std::string data_dir_;
  const Write write_;
  std::mutex mutex_;
  std::vector<RingChange> changes_;
  std::optional<RingChange> begun_;
};

}  // namespace greyd

#endif  // GREY_KERNEL_ENCRYPTION_KEY_JOURNAL_H_
