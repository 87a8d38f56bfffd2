#include "check/directory_check.h"

#include <filesystem>
#include <string>

#include "daemon/data_dir.h"
#include "daemon/identity_file.h"
#include "daemon/small_file.h"

namespace greyd {
namespace {

std::string missing_file_problem(const Config& config) {
  const std::string& directory = config.node.data_dir;
  const auto has = [&](const std::string& name) {
    std::error_code unreadable;
    return std::filesystem::exists(directory + "/" + name, unreadable);
  };
  if (has(kHalfRestoredName) && !has(kFormatName)) {
    return directory + " contains an incomplete restore: run greyctl snapshot restore again";
  }
  if (!has(config.consensus.engine) && !has(config.storage.engine))
    return foreign_directory_problem(directory);
  for (const char* name : {kFormatName, kIdentityName}) {
    if (!has(name)) return directory + " has data but no file " + name + ": run greyctl repair";
  }
  return {};
}

}  // namespace

std::vector<ConfigError> directory_errors(const Config& config) {
  std::string problem = missing_file_problem(config);
  if (!problem.empty()) return {config.source.error_at("node.data_dir", problem)};
  const std::string path = config.node.data_dir + "/" + kIdentityName;
  const SmallFile file = read_small_file(path, kMaxIdentityBytes);
  if (!file.exists || !file.error.empty()) return {};
  const std::optional<StoredIdentity> identity = decode_identity(file.content, &problem);
  if (!identity) return {config.source.error_at("node.data_dir", path + " " + problem)};
  if (identity->node_id == config.node.id) return {};
  return {config.source.error_at(
      "node.id", config.node.data_dir + " belongs to the node " + in_quotes(identity->node_id) +
                     ": correct node.id, or use a different data directory")};
}

}  // namespace greyd
