#include "bearer_token.h"

#include <sys/stat.h>

#include <algorithm>

#include "failure.h"
#include "read_file.h"

namespace greyctl {
namespace {

bool can_be_reread(const std::string& path) {
  struct stat status {};
  return ::stat(path.c_str(), &status) == 0 && S_ISREG(status.st_mode);
}

}  // namespace

BearerToken BearerToken::parse(std::string_view text, const std::string& source,
                               const std::string& path) {
  constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";
  constexpr std::string_view kWhitespace = " \t\r\n\v\f";
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  const size_t first = text.find_first_not_of(kWhitespace);
  if (first == std::string_view::npos) throw Failure(kUsage, source + " is empty");
  text = text.substr(first, text.find_last_not_of(kWhitespace) - first + 1);
  if (!std::all_of(text.begin(), text.end(), [](char c) { return c > ' ' && c <= '~'; })) {
    throw Failure(kUsage, source +
                              " must contain only the token's secret, but has whitespace, control "
                              "or non-ASCII characters inside");
  }
  BearerToken token{std::string(text)};
  if (can_be_reread(path)) token.path_ = path;
  return token;
}

bool BearerToken::reread() {
  if (!can_be_reread(path_)) return false;
  try {
    const std::string latest = parse(read_file(path_, kMaxFileBytes).text, path_).secret_;
    return std::exchange(secret_, latest) != latest;
  } catch (const Failure&) {
    return false;
  }
}

}  // namespace greyctl
