#include "input_file.h"

#include <cerrno>
#include <cstring>
#include <filesystem>

#include "encoding.h"
#include "failure.h"

namespace greyctl {

InputFile::InputFile(const Context& context, const std::string& path)
    : in_(path == "-" ? context.in() : file_),
      name_(path == "-" ? "standard input" : "'" + escape_for_display(path) + "'") {
  if (path == "-") return;
  file_.open(path, std::ios::binary);
  // Opening a directory succeeds; reading it does not.
  if (!file_ || (file_.peek(), file_.bad())) fail();
  std::error_code error;
  const uint64_t size = std::filesystem::file_size(path, error);
  if (!error) size_ = size;
}

size_t InputFile::read(char* into, size_t size) {
  in_.read(into, static_cast<std::streamsize>(size));
  if (in_.bad()) fail();
  const auto count = static_cast<size_t>(in_.gcount());
  offset_ += count;
  return count;
}

std::string InputFile::read_all(size_t max_mib, const std::string& limit) {
  const auto check = [&](uint64_t size) {
    if (size <= max_mib << 20) return;
    throw Failure(kFailed, name_ + " is too large: " + limit + " is at most " +
                               std::to_string(max_mib) +
                               " MiB in any cluster. To load many keys, use greyctl kv import");
  };
  check(size_);
  std::string bytes;
  char piece[16 << 10];
  while (const size_t count = read(piece, sizeof piece)) {
    check(bytes.size() + count);
    bytes.append(piece, count);
  }
  return bytes;
}

double InputFile::part() const {
  return size_ == 0 ? -1 : static_cast<double>(offset_) / static_cast<double>(size_);
}

void InputFile::fail() const {
  const char* reason = std::strerror(errno);
  throw Failure(kFailed, name_ + " cannot be read: " + reason);
}

std::string input_argument(const Context& context, const std::string& missing) {
  if (!context.values().empty()) return context.values()[0];
  if (context.in_is_terminal()) throw Failure(kUsage, missing);
  return "-";
}

}  // namespace greyctl
