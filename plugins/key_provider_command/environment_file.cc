#include "environment_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

namespace grey::key_command {
namespace {

constexpr size_t kMaxEnvironmentBytes = size_t{64} << 10;

std::string_view without_padding(std::string_view text) {
  constexpr std::string_view kPadding = " \t\r";
  text.remove_prefix(std::min(text.find_first_not_of(kPadding), text.size()));
  return text.substr(0, text.find_last_not_of(kPadding) + 1);
}

bool is_variable_name(std::string_view name) {
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  return !name.empty() && !is_digit(name.front()) && std::ranges::all_of(name, [&](char c) {
    return c == '_' || is_digit(c) || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z');
  });
}

// The functions that return a string return the reason for a failure, or "".

std::string parse_assignment(std::string_view line, Variables* variables) {
  constexpr std::string_view kExport = "export ";
  if (line.starts_with(kExport)) line.remove_prefix(kExport.size());
  const size_t equals = line.find('=');
  const std::string_view name = without_padding(line.substr(0, equals));
  if (equals == std::string_view::npos || !is_variable_name(name)) return "is not NAME=VALUE";
  std::string_view value = without_padding(line.substr(equals + 1));
  if (value.find('\0') != std::string_view::npos) return "contains a zero byte";
  if (value.starts_with('"') || value.starts_with('\'')) {
    if (value.size() < 2 || value.back() != value.front()) return "does not end with its quote";
    value = value.substr(1, value.size() - 2);
  }
  (*variables)[std::string(name)] = value;
  return {};
}

std::string read_regular_file(int fd, SecretBuffer& text) {
  struct stat info = {};
  if (::fstat(fd, &info) != 0) return std::strerror(errno);
  if (!S_ISREG(info.st_mode)) return "it is not a regular file";
  while (text.available() != 0) {
    const ssize_t got = ::read(fd, text.tail(), text.available());
    if (got == 0) break;
    if (got < 0 && errno != EINTR) return std::strerror(errno);
    if (got > 0) text.commit(static_cast<size_t>(got));
  }
  return {};
}

}  // namespace

std::string parse_variables(std::string_view text, Variables* variables) {
  constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";
  if (text.size() > kMaxEnvironmentBytes) return "it is larger than 64 KiB";
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  for (size_t number = 1; !text.empty(); ++number) {
    const size_t end = std::min(text.find('\n'), text.size() - 1) + 1;
    const std::string_view line = without_padding(text.substr(0, text.find('\n')));
    text.remove_prefix(end);
    if (line.empty() || line.starts_with('#')) continue;
    const std::string problem = parse_assignment(line, variables);
    if (!problem.empty()) return "line " + std::to_string(number) + " " + problem;
  }
  return {};
}

Outcome read_environment_file(const std::string& path, Variables* variables) {
  SecretBuffer text(kMaxEnvironmentBytes + 1);  // the extra byte reveals a file that is too large
  // Without O_NONBLOCK, opening a FIFO waits for a writer.
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
  std::string problem = fd < 0 ? std::strerror(errno) : read_regular_file(fd, text);
  if (fd >= 0) ::close(fd);
  if (!problem.empty()) {
    return {StatusCode::io_error, "cannot read the environment file " + path + ": " + problem};
  }
  problem = parse_variables(text.text(), variables);
  if (problem.empty()) return {};
  return {StatusCode::invalid_argument, "the environment file " + path + " is invalid: " + problem};
}

}  // namespace grey::key_command
