#include "encryption/stored_ring.h"

#include <filesystem>
#include <utility>

#include "daemon/data_dir.h"
#include "daemon/small_file.h"

namespace greyd {
namespace {

// Without its keys, the node cannot tell whether the directory has the only copy.
constexpr char kRebuildRemedy[] =
    "restore a backup into a new data directory, or let the node rejoin with a new one if other "
    "nodes have replicas of all its shards. Keep this directory, which may have the only copy";

RingCopy read_ring_copy(const std::string& data_dir, const char* name,
                        std::span<const SecretKey> masters) {
  const std::string path = data_dir + "/" + name;
  SmallFile file = read_small_file(path, kMaxKeyRingBytes);
  RingCopy copy;
  copy.name = name;
  std::error_code ignored;
  const std::filesystem::file_status status = std::filesystem::symlink_status(path, ignored);
  // A directory of that name belongs to a plugin.
  copy.exists = std::filesystem::exists(status) && !std::filesystem::is_directory(status);
  if (!file.error.empty()) {
    copy.problem = "is unreadable (" + file.error + ")";
  } else if (!file.exists) {
    copy.problem = "is missing";
  } else {
    copy.bytes = std::move(file.content);
    copy.state = decode_key_ring(copy.bytes, masters, &copy.ring);
    if (copy.state == RingState::corrupt) copy.problem = "is corrupt";
  }
  return copy;
}

std::string locked_message(const std::string& data_dir, const KeyRing& ring,
                           std::span<const SecretKey> masters) {
  const std::string needed = data_dir + " is encrypted under the master key with fingerprint " +
                             fingerprint_text(ring.master_fingerprint);
  if (masters.empty()) {
    return needed +
           ", but security.encryption.key_provider is not set: set it again. To turn encryption "
           "off, first start with the key and take a backup; then " +
           kRebuildRemedy;
  }
  std::string supplied;
  for (const SecretKey& master : masters) {
    if (!supplied.empty()) supplied += ", ";
    supplied += fingerprint_text(master.fingerprint());
  }
  return "wrong master key: " + needed + ", but the key provider returned " + supplied +
         ". Supply that key, either alone or after the current one. Nothing was changed";
}

KeyError ring_error(const std::string& data_dir, const RingCopy& newest, const RingCopy& other,
                    std::span<const SecretKey> masters) {
  if (newest.state == RingState::newer || other.state == RingState::newer) {
    return {KeyError::Cause::data,
            "the key ring in " + data_dir +
                " has a newer format: install the version of greyd that wrote it"};
  }
  if (!newest.intact()) {
    return {KeyError::Cause::data,
            data_dir + " is encrypted, but has no usable key ring: " + newest.name + " " +
                newest.problem + " and " + other.name + " " + other.problem +
                ". Restore one of them; the master key alone cannot decrypt the data. Otherwise " +
                kRebuildRemedy};
  }
  if (!newest.ring.extends(other.ring)) {
    return {
        KeyError::Cause::data,
        newest.name + " and " + other.name + " in " + data_dir +
            " are different key rings: move away the one that came from another data directory"};
  }
  // An older copy is no substitute even if it opens, because data may use the newest key.
  if (newest.state == RingState::locked) {
    return {KeyError::Cause::configuration, locked_message(data_dir, newest.ring, masters)};
  }
  return {};
}

}  // namespace

StoredRing read_stored_ring(const std::string& data_dir, std::span<const SecretKey> masters) {
  const SmallFile format = read_small_file(data_dir + "/" + kFormatName, kMaxFormatBytes);
  StoredRing stored;
  RingCopy& newest = stored.newest;
  RingCopy& other = stored.other;
  newest = read_ring_copy(data_dir, kKeyRingName, masters);
  other = read_ring_copy(data_dir, kKeyRingCopyName, masters);
  stored.encrypted = is_encrypted_format(format.content) || newest.exists || other.exists;
  if (other.ring.generation > newest.ring.generation) std::swap(newest, other);
  if (other.intact() && other.bytes != newest.bytes) other.problem = "is out of date";
  if (stored.encrypted) stored.error = ring_error(data_dir, newest, other, masters);
  return stored;
}

}  // namespace greyd
