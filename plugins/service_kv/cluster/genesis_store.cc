#include "cluster/genesis_store.h"

#include <string_view>
#include <utility>

#include "grey/glue/ref.h"
#include "runtime/own_identity.h"

namespace grey::kv {

Status load_genesis_record(Files* files, GenesisRecord* out, const char* path) {
  std::vector<uint8_t> bytes;
  const Status status = load_small_file(files, path, &bytes);
  return status.ok() ? decode_genesis_record({bytes.data(), bytes.size()}, out) : status;
}

Status save_genesis_record(Files* files, const GenesisRecord& record, const char* path) {
  return save_small_file(files, path, encode_genesis_record(record));
}

Status restore_genesis_record(Files* files, const Uuid& cluster_id, GenesisRecord* out) {
  Status first = ok_status();
  const char* bad = nullptr;
  for (const char* path : {kGenesisPath, kGenesisCopyPath}) {
    GenesisRecord record;
    Status status = load_genesis_record(files, &record, path);
    if (status.code == StatusCode::incompatible) return status;
    if (status.ok() && record.cluster_id != cluster_id) {
      status = make_status(StatusCode::corruption, "it belongs to another cluster");
    }
    if (path == kGenesisPath) first = status;
    if (status.ok()) {
      *out = std::move(record);
    } else {
      bad = path;
    }
  }
  if (out->cluster_id != cluster_id) return first;
  if (bad) (void)save_genesis_record(files, *out, bad);  // a full disk is no reason not to start
  return ok_status();
}

std::string how_to_get_record(Host* host) {
  const Identity identity = own_identity(host);
  const std::vector<std::string> peers = read_settings(host->config()).peers;
  if (identity.number > peers.size() && !peers.empty()) {
    return "restore a copy of the file. If other nodes have replicas of all its shards, you can "
           "instead move the data directory away; the node then rejoins as a new member";
  }
  if (peers.size() == 1)
    return "no other node has the file: restore a copy of it, or restore a backup";
  std::string text = "copy the file from another node of the cluster";
  char folder[4096];
  if (peers.empty() || !host->files()->absolute_path("", folder, sizeof(folder)).ok()) return text;
  const std::string& other = peers[identity.number == 1 ? 1 : 0];
  std::string data_dir = folder;
  while (data_dir.size() > 1 && data_dir.back() == '/') data_dir.pop_back();
  const std::string record = data_dir + "/" + kGenesisPath;
  // A shell would split or expand such a path.
  if (data_dir.find_first_of(" \t\n\"'\\$`*?[]{}()<>|&;!#~") != std::string::npos) {
    return text + " to " + record;
  }
  const std::string folder_there = data_dir + "/" + kGenesisFolder;
  return text + ": mkdir -p " + folder_there + " && scp " + other.substr(0, other.rfind(':')) +
         ":" + record + " " + record + " && chown -R --reference=" + data_dir + " " + folder_there;
}

}  // namespace grey::kv
