#include "daemon/data_engines.h"

#include <filesystem>

#include "daemon/checksum_line.h"
#include "daemon/data_dir.h"
#include "daemon/small_file.h"

namespace greyd {
namespace {

constexpr std::string_view kConsensus = "\nconsensus ";
constexpr std::string_view kStorage = "\nstorage ";
constexpr std::string_view kChecksum = "\ncrc32c ";

std::string line_behind(std::string_view text, std::string_view word) {
  const size_t at = text.find(word);
  if (at == std::string_view::npos) return {};
  const std::string_view rest = text.substr(at + word.size());
  return std::string(rest.substr(0, rest.find('\n')));
}

std::string without_line(std::string text, std::string_view word) {
  const size_t at = text.find(word);
  return at == std::string::npos ? text : text.erase(at, text.find('\n', at + 1) - at);
}

// Those whose data is there.
DataEngines engines_in(const std::string& data_dir, std::string_view format) {
  DataEngines engines = decode_engines(format);
  std::error_code unknown;
  const bool left = !std::filesystem::exists(data_dir + "/" + engines.storage, unknown) && !unknown;
  if (left) engines.storage.clear();
  return engines;
}

}  // namespace

DataEngines engines_of(const Config& config) {
  return {config.consensus.engine, config.storage.engine};
}

std::string encode_engines(const DataEngines& engines) {
  return "consensus " + engines.consensus + "\nstorage " + engines.storage + "\n";
}

DataEngines decode_engines(std::string_view format) {
  return {line_behind(format, kConsensus), line_behind(format, kStorage)};
}

std::string take_over(const std::string& data_dir, const std::string& format,
                      const DataEngines& engines) {
  DataEngines now = engines_in(data_dir, format);
  if (now.consensus.empty()) now.consensus = engines.consensus;
  if (now.storage.empty()) now.storage = engines.storage;
  if (now == decode_engines(format)) return format;
  std::string lines = format;
  for (const std::string_view old : {kChecksum, kConsensus, kStorage}) {
    lines = without_line(std::move(lines), old);
  }
  lines += encode_engines(now);
  return lines + checksum_line(lines);
}

std::vector<ConfigError> data_conflicts(const Config& config) {
  const std::string path = config.node.data_dir + "/" + kFormatName;
  const SmallFile format = read_small_file(path, kMaxFormatBytes);
  if (!format.exists || !format.error.empty()) return {};
  std::vector<ConfigError> errors;
  uint32_t level = 0;
  if (std::string problem; !read_level(format.content, &level, &problem)) {
    errors.push_back(config.source.error_at("node.data_dir", path + " " + problem));
  }
  const DataEngines wrote = engines_in(config.node.data_dir, format.content);
  const DataEngines wanted = engines_of(config);
  const auto compare = [&](const char* key, const std::string& before, const std::string& now,
                           const std::string& otherwise) {
    if (before.empty() || before == now) return;
    errors.push_back(config.source.error_at(
        key,
        "the data in " + config.node.data_dir + " was written with the engine \"" + before +
            "\", and other engines cannot read it: revert this setting, or " + otherwise,
        in_quotes(now)));
  };
  compare("consensus.engine", wrote.consensus, wanted.consensus,
          "back up the cluster with the old engine and restore it into new data directories");
  compare("storage.engine", wrote.storage, wanted.storage,
          "move the directory " + config.node.data_dir + "/" + wrote.storage +
              " away if other nodes have replicas of all its shards, and keep it until they have "
              "rebuilt this node. Without replicas, back up with the old engine and restore");
  return errors;
}

}  // namespace greyd
