#include "exposure.h"

#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <set>
#include <string_view>

namespace grey::key_command {
namespace {

// VAULT_TOKEN does, and AWS_WEB_IDENTITY_TOKEN_FILE does not.
bool holds_secret(const Variables::value_type& variable) {
  constexpr std::string_view kSuffixes[] = {"TOKEN", "SECRET", "SECRET_ID", "PASSWORD", "KEY"};
  const std::string& value = variable.second;
  return !value.empty() && !value.starts_with('/') &&
         std::ranges::any_of(kSuffixes, [&](auto end) { return variable.first.ends_with(end); });
}

std::set<std::string> secret_files(const std::vector<std::string>& command,
                                   const Variables& variables, const std::string& environment_file,
                                   const EnvironmentSources& sources) {
  std::set<std::string> files;
  if (std::ranges::any_of(variables, holds_secret)) files.insert(environment_file);
  if (std::filesystem::path(command.front()).filename() == "cat") {
    files.insert(command.begin() + 1, command.end());
  }
  // A token that the command no longer uses may still be valid.
  for (const std::string& home : {variables.at("HOME"), sources.data_dir}) {
    if (!home.empty()) files.insert(std::filesystem::path(home) / ".vault-token");
  }
  return files;
}

}  // namespace

std::string find_exposure(const std::vector<std::string>& command, const Variables& variables,
                          const std::string& environment_file, const EnvironmentSources& sources) {
  std::string problems;
  for (const std::string& file : secret_files(command, variables, environment_file, sources)) {
    struct stat info = {};
    if (::stat(file.c_str(), &info) != 0 || !S_ISREG(info.st_mode)) continue;
    const bool is_with_data = is_within(file, sources.data_dir);
    if (!is_with_data && (info.st_mode & S_IROTH) == 0) continue;
    if (!problems.empty()) problems += "; ";
    problems += file + " can give access to the master key, and is ";
    problems += is_with_data ? "inside the data directory; move it to another disk"
                             : "world-readable; restrict it with chmod o-rwx";
  }
  return problems;
}

}  // namespace grey::key_command
