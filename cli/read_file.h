// Whole small files, with a reason when they cannot be had.
#ifndef GREY_CLI_READ_FILE_H_
#define GREY_CLI_READ_FILE_H_

#include <string>

namespace greyctl {

struct FileText {
  std::string text;
  std::string error;  // Empty, or why there is no text: "Permission denied".
  bool is_missing = false;
  bool is_forbidden = false;
};

// A file with more than `max_bytes` is an error.
FileText read_file(const std::string& path, size_t max_bytes = 1 << 20);

}  // namespace greyctl

#endif  // GREY_CLI_READ_FILE_H_
