// A file named on the command line, or standard input for "-".
#ifndef GREY_CLI_INPUT_FILE_H_
#define GREY_CLI_INPUT_FILE_H_

#include <fstream>
#include <string>

#include "context.h"

namespace greyctl {

class InputFile {
 public:
  // Throws Failure(kFailed) if the file cannot be read.
  InputFile(const Context& context, const std::string& path);

  // For messages: "standard input", or the quoted path.
  const std::string& name() const { return name_; }

  // Reads up to `size` bytes; 0 at the end. Throws Failure(kFailed) after a read error.
  size_t read(char* into, size_t size);
  // Throws Failure(kFailed) above `max_mib`, which is the highest value of the setting `limit`.
  std::string read_all(size_t max_mib, const std::string& limit);

  // The fraction that has been read; negative if the size is unknown.
  double part() const;

 private:
  [[noreturn]] void fail() const;

  std::ifstream file_;
  std::istream& in_;
  const std::string name_;
  uint64_t size_ = 0;
  uint64_t offset_ = 0;
};

// The command's only argument, or "-" if there is none and standard input is redirected. Throws
// Failure(kUsage) with `missing` instead of waiting for a terminal.
std::string input_argument(const Context& context, const std::string& missing);

}  // namespace greyctl

#endif  // GREY_CLI_INPUT_FILE_H_
