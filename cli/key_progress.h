// Progress of a command that works through many keys, on standard error.
#ifndef GREY_CLI_KEY_PROGRESS_H_
#define GREY_CLI_KEY_PROGRESS_H_

#include <chrono>
#include <cstdint>
#include <string>

#include "context.h"
#include "progress_line.h"

namespace greyctl {

// "1 key", "2 keys".
std::string keys_text(uint64_t count);

// A terminal gets one line that is updated and finally erased; a log gets a line every ten seconds.
// Short runs print nothing.
class KeyProgress {
 public:
  // `verb` precedes the number: "Imported".
  KeyProgress(const Context& context, std::string verb);

  // `part` is the completed fraction, or negative if unknown.
  void show(uint64_t keys, double part = -1);
  // Before other output.
  void clear() { line_.clear(); }

 private:
  std::ostream& err_;
  const std::string verb_;
  ProgressLine line_;
  std::chrono::steady_clock::time_point due_;
};

}  // namespace greyctl

#endif  // GREY_CLI_KEY_PROGRESS_H_
