#include "offline/own_files.h"

#include <algorithm>
#include <optional>

#include "daemon/small_file.h"
#include "levels.h"
#include "offline/offline_setup.h"

namespace greyd {
namespace {

// The node's name in an identity file that is damaged elsewhere, or "".
std::string name_in(const std::string& damaged) {
  constexpr std::string_view kWord = "\nnode_id ";
  const size_t at = damaged.find(kWord);
  if (at == std::string::npos) return "";
  const size_t begin = at + kWord.size();
  return damaged.substr(begin, damaged.find('\n', begin) - begin);
}

// As the cluster's record has it.
std::optional<StoredIdentity> recorded(grey::ClusterRecord* record, uint32_t number,
                                       const std::string& name) {
  if (!record || (number == 0 && name.empty())) return std::nullopt;
  grey::MemberRecord member{};
  member.struct_size = sizeof(member);
  if (!record->member(number, name.c_str(), &member).ok()) return std::nullopt;
  StoredIdentity identity;
  identity.node_id = member.node_id;
  identity.number = member.number;
  std::copy_n(member.instance_uuid, identity.instance_uuid.size(), identity.instance_uuid.begin());
  std::copy_n(member.cluster_id, identity.cluster_id.size(), identity.cluster_id.begin());
  return identity;
}

}  // namespace

StoredIdentity read_owner(const DataDir& data_dir) {
  const SmallFile file = read_small_file(data_dir.path() + "/" + kIdentityName, kMaxIdentityBytes);
  std::string problem;
  return decode_identity(file.content, &problem).value_or(StoredIdentity{});
}

std::string foreign_directory(const OfflineJob& job) {
  const std::string& path = job.config.node.data_dir;
  for (const char* name : {kFormatName, kIdentityName, kHalfRestoredName}) {
    if (read_small_file(path + "/" + name, kMaxFormatBytes).exists) return "";
  }
  if (has_engine_folder(path, engines_of(job.config))) return "";
  return path +
         " is not a greyd data directory: it has no FORMAT file, identity file or engine directory";
}

std::string new_format(const OfflineJob& job) {
  const std::string text = format_text(kLevels.highest, job.version, engines_of(job.config));
  return job.encryption.keys() ? encrypted_format(text) : text;
}

std::string examine_format(const OfflineJob& job, const DataDir& data_dir, Examination* examination,
                           OwnFiles* files) {
  const std::string path = data_dir.path() + "/" + kFormatName;
  const SmallFile file = read_small_file(path, kMaxFormatBytes);
  const DataEngines engines = engines_of(job.config);
  if (!file.error.empty()) return file.error;
  uint32_t level = 0;
  std::string problem = "is missing";
  if (file.exists && read_level(file.content, &level, &problem)) {
    const DataEngines written = decode_engines(file.content);
    if (written == engines || written == DataEngines{}) return "";
    problem = "names engines that did not write this data";
  }
  if (level != 0 && !kLevels.has(level)) return path + " " + problem;
  files->format = new_format(job);
  examination->found(
      grey::Damage::mendable, kFormatName, "the FORMAT file " + problem,
      "repair recreates it: consensus " + engines.consensus + ", storage " + engines.storage);
  return "";
}

void examine_identity(const OfflineJob& job, const DataDir& data_dir, grey::ClusterRecord* record,
                      grey::LogRecord* log, Examination* examination, OwnFiles* files) {
  const SmallFile file = read_small_file(data_dir.path() + "/" + kIdentityName, kMaxIdentityBytes);
  std::string problem = file.exists ? file.error : "is missing";
  const std::optional<StoredIdentity> stored =
      file.exists && problem.empty() ? decode_identity(file.content, &problem) : std::nullopt;
  if (stored) files->owner = *stored;
  if (!stored && !file.exists && !data_dir.has_data()) return;  // new: a start makes it
  const uint32_t number = log ? log->node_number() : 0;
  if (stored && stored->number == 0 && number == 0) return;  // it has not joined so far
  std::string name = stored ? stored->node_id : name_in(file.content);
  const bool configured = !job.request.config_file.empty();
  if (configured) name = job.config.node.id;
  std::optional<StoredIdentity> right = recorded(record,
                                                 number != 0 ? number
                                                 : stored    ? stored->number
                                                             : 0,
                                                 name);
  if (stored && (!right || *right == *stored)) return;
  if (stored) problem = "belongs to a different node than the consensus log";
  if (!right && number == 0 && !name.empty()) {
    // It has neither a log nor a record: nobody counts on it.
    right = StoredIdentity{name, make_uuid(), {}, 0};
  }
  if (!right) {
    examination->found(grey::Damage::beyond_repair, kIdentityName, "the identity file " + problem,
                       configured
                           ? "it cannot be reconstructed: restore a copy of the file"
                           : "use --config FILE instead of --data-dir to supply the node id");
    return;
  }
  files->owner = *right;
  files->identity = encode_identity(*right);
  examination->found(
      grey::Damage::mendable, kIdentityName, "the identity file " + problem,
      "repair recreates it: node " + right->node_id + ", member #" + std::to_string(right->number));
}

std::string mend_own_files(const DataDir& data_dir, const OwnFiles& files,
                           Examination* examination) {
  struct {
    const char* name;
    const std::string& content;
  } const both[] = {{kFormatName, files.format}, {kIdentityName, files.identity}};
  for (const auto& [name, content] : both) {
    if (content.empty()) continue;
    if (!examination->keep_copy(name).ok()) return examination->problem();
    const std::string error = write_small_file(data_dir.path(), name, content);
    if (!error.empty()) return error;
  }
  return "";
}

}  // namespace greyd
