#include "daemon/node_identity.h"

#include <algorithm>
#include <cstring>

#include "daemon/small_file.h"
#include "grey/glue/sized.h"
#include "levels.h"

namespace greyd {
namespace {

template <size_t N>
void copy_text(const std::string& text, char (&out)[N]) {
  const size_t size = std::min(text.size(), N - 1);
  std::memcpy(out, text.data(), size);
  out[size] = '\0';
}

uint64_t make_boot_nonce() {
  const Uuid random = make_uuid();
  uint64_t nonce = 0;
  std::memcpy(&nonce, random.data() + 8, sizeof(nonce));
  return nonce;  // never 0: the UUID's variant bits are among these
}

}  // namespace

NodeIdentity::NodeIdentity(const DataDir& data_dir, StoredIdentity stored, const Config& config,
                           const std::string& version)
    : data_dir_(data_dir), network_(config.network), stored_(std::move(stored)) {
  known_.struct_size = sizeof(known_);
  known_.boot_nonce = make_boot_nonce();
  correct(stored_);
  copy_text(version, known_.version);
  copy_text(config.node.zone, known_.zone);
  known_.level = data_dir.level();
  known_.highest_level = kLevels.highest;
  advertise(network_.advertise_host);
}

void NodeIdentity::correct(const StoredIdentity& stored) {
  const std::lock_guard lock(mutex_);
  stored_ = stored;
  std::copy(stored_.instance_uuid.begin(), stored_.instance_uuid.end(), known_.instance_uuid);
  copy_text(stored_.node_id, known_.node_id);
}

void NodeIdentity::advertise(const std::string& host) {
  const std::lock_guard lock(mutex_);
  copy_text(Endpoint{host, network_.raft_addr.port}.to_string(), known_.raft_address);
  copy_text(Endpoint{host, network_.api_addr.port}.to_string(), known_.api_address);
  copy_text(Endpoint{host, network_.gossip_addr.port}.to_string(), known_.gossip_address);
}

std::unique_ptr<NodeIdentity> NodeIdentity::load(const DataDir& data_dir, const Config& config,
                                                 const std::string& version, std::string* error) {
  const std::string path = data_dir.path() + "/" + kIdentityName;
  const SmallFile file = read_small_file(path, kMaxIdentityBytes);
  StoredIdentity stored;
  if (!file.error.empty()) {
    *error = file.error;
  } else if (file.exists) {
    std::string problem;
    const std::optional<StoredIdentity> found = decode_identity(file.content, &problem);
    if (!found) {
      *error = path + " " + problem;
    } else if (found->node_id != config.node.id) {
      *error = "node.data_dir " + data_dir.path() + " belongs to the node \"" + found->node_id +
               "\", but node.id is \"" + config.node.id +
               "\": correct node.id, or use a different data directory";
      if (found->number == 0) *error += ". This one never belonged to a cluster; move it away";
    } else {
      stored = *found;
    }
  } else if (data_dir.has_data()) {
    *error = "node.data_dir " + data_dir.path() + " has data but no file " + kIdentityName +
             ": run greyctl repair";
  } else {
    stored.node_id = config.node.id;
    stored.instance_uuid = make_uuid();
    *error = write_small_file(data_dir.path(), kIdentityName, encode_identity(stored));
  }
  if (!error->empty()) return nullptr;
  return std::unique_ptr<NodeIdentity>(
      new NodeIdentity(data_dir, std::move(stored), config, version));
}

std::unique_ptr<NodeIdentity> NodeIdentity::known(const DataDir& data_dir, StoredIdentity stored,
                                                  const Config& config,
                                                  const std::string& version) {
  return std::unique_ptr<NodeIdentity>(
      new NodeIdentity(data_dir, std::move(stored), config, version));
}

void NodeIdentity::get(grey::Identity* out) const {
  grey::Identity all;
  {
    const std::lock_guard lock(mutex_);
    all = known_;
    all.number = stored_.number;
    std::copy(stored_.cluster_id.begin(), stored_.cluster_id.end(), all.cluster_id);
  }
  grey::fill_struct(out, all);
}

uint32_t NodeIdentity::number() const {
  const std::lock_guard lock(mutex_);
  return stored_.number;
}

grey::Status NodeIdentity::join(const Uuid& cluster_id, uint32_t number) {
  if (cluster_id == Uuid{} || number == 0) {
    return grey::make_status(grey::StatusCode::invalid_argument,
                             "cluster id and member number must not be zero");
  }
  StoredIdentity joined;
  {
    const std::lock_guard lock(mutex_);
    if (stored_.cluster_id == cluster_id && stored_.number == number) return grey::ok_status();
    if (stored_.cluster_id != Uuid{} || stored_.number != 0) {
      return grey::make_status(grey::StatusCode::failed_precondition,
                               "this node already belongs to a cluster");
    }
    joined = stored_;
  }
  joined.cluster_id = cluster_id;
  joined.number = number;
  const std::string error =
      write_small_file(data_dir_.path(), kIdentityName, encode_identity(joined));
  if (!error.empty()) {
    return grey::make_status(grey::StatusCode::io_error, "the identity file cannot be written");
  }
  const std::lock_guard lock(mutex_);
  stored_ = std::move(joined);
  return grey::ok_status();
}

grey::Status NodeIdentity::raise_level(uint32_t level) {
  {
    const std::lock_guard lock(mutex_);
    if (level <= known_.level) return grey::ok_status();
  }
  if (level > kLevels.highest) {
    return grey::make_status(grey::StatusCode::incompatible,
                             "this greyd cannot write that feature level: upgrade it");
  }
  if (!data_dir_.raise_level(level).empty()) {
    return grey::make_status(grey::StatusCode::io_error, "the file FORMAT cannot be written");
  }
  const std::lock_guard lock(mutex_);
  known_.level = level;
  return grey::ok_status();
}

}  // namespace greyd
