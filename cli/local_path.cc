#include "local_path.h"

#include <algorithm>
#include <cctype>

#include "encoding.h"

namespace greyctl {
namespace {

// As in grey-2026-03-01T14:05:00.snap, but not in 10.0.0.14:22/grey or nas1:2026.snap.
bool is_in_time_of_day(std::string_view name, size_t colon) {
  const auto is_digit_at = [name](size_t at) {
    return at < name.size() && name[at] >= '0' && name[at] <= '9';
  };
  const bool is_address = name.find_first_not_of("0123456789.", name.find('@') + 1) == colon &&
                          std::ranges::count(name.substr(0, colon), '.') == 3;
  return !is_address && is_digit_at(colon - 1) && is_digit_at(colon + 1) &&
         is_digit_at(colon + 2) && !is_digit_at(colon + 3);
}

}  // namespace

bool looks_remote(std::string_view path) {
  if (path.starts_with("s3//")) return true;  // The colon was forgotten.
  const std::string_view first = path.substr(0, path.find('/'));
  const size_t colon = first.find(':');
  if (colon == std::string_view::npos || colon == 0) return false;
  if (first.ends_with(':') || first.find("]:") != std::string_view::npos) return true;
  const auto is_of_host = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '.' || c == '-' || c == '_' || c == '@';
  };
  return std::ranges::all_of(first.substr(0, colon), is_of_host) &&
         !is_in_time_of_day(first, colon);
}

std::string remote_path_text(const std::string& path) {
  // A URL may have a password before its host, or a signature in its query.
  std::string shown = path;
  const size_t colon = shown.find(':');
  const size_t at = shown.rfind('@');
  if (at != std::string::npos && colon < at) {
    // After a question mark, the @ may end a password or be part of a query.
    shown.replace(colon + 1, shown.find('?') < at ? std::string::npos : at - colon - 1, "...");
  }
  return "'" + escape_for_display(shown.substr(0, shown.find('?'))) +
         "' looks like a URL or HOST:PATH; if it is a local path, put ./ before it";
}

void refuse_remote_paths(const Arguments& arguments) {
  const Command& command = *arguments.command;
  const auto check = [&command](const std::string& subject, const std::string& path) {
    if (!looks_remote(path)) return;
    std::string message = subject + " takes a local path, but " + remote_path_text(path);
    if (path.starts_with("s3:")) {
      message +=
          ". For backups on S3, use 'greyctl backup run --to' and 'greyctl backup fetch --from'";
    }
    throw Failure(command.usage_exit_code, message);
  };
  for (const std::vector<Flag>* flags : {&common_flags(), &command.flags}) {
    for (const Flag& flag : *flags) {
      const auto given = arguments.flags.find(flag.name);
      if (given == arguments.flags.end() || (flag.value != "FILE" && flag.value != "DIR")) continue;
      for (const std::string& path : given->second) check("--" + flag.name, path);
    }
  }
  const std::string& synopsis = command.arguments;
  if (!synopsis.starts_with("FILE") && !synopsis.starts_with("[FILE")) return;
  const bool takes_url = synopsis.find("URL") != std::string::npos;
  for (const std::string& value : arguments.values) {
    if (!takes_url || value.find("://") == std::string::npos) check(name_of(command), value);
    if (synopsis.find("FILE...") == std::string::npos) break;
  }
}

}  // namespace greyctl
