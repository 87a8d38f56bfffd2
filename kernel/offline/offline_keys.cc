#include "offline/offline_keys.h"

#include "daemon/small_file.h"

namespace greyd {
namespace {

bool has_lost_format(const DataDir& data_dir) {
  const SmallFile format = read_small_file(data_dir.path() + "/" + kFormatName, kMaxFormatBytes);
  uint32_t level = 0;
  std::string problem;
  return format.error.empty() && !read_level(format.content, &level, &problem) && level == 0;
}

}  // namespace

std::string load_keys(const OfflineJob& job, const DataDir& data_dir) {
  const StoredRing stored = read_stored_ring(data_dir.path(), {});
  const bool has_provider = !job.config.security.encryption.key_provider.empty();
  if (!stored.encrypted) {
    if (!has_provider || !data_dir.has_data() || !has_lost_format(data_dir)) return "";
    // With a new FORMAT, the next start would create a ring over data that may be encrypted.
    return data_dir.path() +
           " has neither a valid FORMAT nor a key ring: restore keyring or keyring.copy. If the "
           "directory was never encrypted, repair it without security.encryption.key_provider";
  }
  if (job.request.config_file.empty()) {
    return data_dir.path() +
           " is encrypted: use --config FILE instead of --data-dir, so that "
           "security.encryption.key_provider can supply the master key";
  }
  if (!has_provider) return stored.error.message;
  if (const KeyError error = job.encryption.fetch()) return error.message;
  return job.encryption.keys()->load().message;
}

void examine_key_ring(const OfflineJob& job, Examination* examination) {
  if (!job.encryption.keys()) return;
  const RingCopy& copy = job.encryption.keys()->other_copy();
  if (copy.problem.empty()) return;
  // An interrupted rotation leaves an intact, older copy. Interrupted enabling leaves no copy, and
  // no mark in FORMAT.
  const SmallFile format =
      read_small_file(job.config.node.data_dir + "/" + kFormatName, kMaxFormatBytes);
  const bool interrupted = copy.intact() || (!copy.exists && !is_encrypted_format(format.content));
  examination->found(
      interrupted ? grey::Damage::none : grey::Damage::mendable, copy.name,
      "this copy of the key ring " + copy.problem,
      std::string(interrupted ? "the next start" : "repair") + " restores it from the other copy");
}

}  // namespace greyd
