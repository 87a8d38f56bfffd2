// Finds out who besides greyd could get the master key file.
#ifndef GREY_KEY_FILE_EXPOSURE_H_
#define GREY_KEY_FILE_EXPOSURE_H_

#include <string>

namespace grey::key_file {

// Each text is empty if it does not apply.
struct Exposure {
  std::string problem;  // with its remedy
  std::string notice;   // true of any machine with one disk; greyctl doctor recognizes its text
};

// `data_dir` may be empty, and need not exist. A missing file has no exposure. Blocking.
Exposure find_exposure(const std::string& path, const std::string& data_dir);

}  // namespace grey::key_file

#endif  // GREY_KEY_FILE_EXPOSURE_H_
