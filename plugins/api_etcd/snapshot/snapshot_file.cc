#include "snapshot/snapshot_file.h"

#include <algorithm>

#include "calls/rpc_call.h"
#include "grey/glue/wire.h"

namespace grey::etcd {

namespace {

// Upper bounds for an entry: its element, its key and its protobuf, without the client's bytes.
constexpr uint64_t kKeyEntryBytes = kBoltElementBytes + 18 + 54;
constexpr uint64_t kLeaseEntryBytes = kBoltElementBytes + 8 + 22;

uint64_t max_ended_leases(uint64_t leases) {
  return 1024 + leases / 8;
}

std::string big_endian(uint64_t number) {
  std::string bytes;
  WireWriter(&bytes).number(__builtin_bswap64(number));
  return bytes;
}

std::string revision_key(int64_t revision, uint64_t number) {
  return big_endian(static_cast<uint64_t>(revision)) + '_' + big_endian(number);
}

}  // namespace

uint64_t SnapshotFile::memory_bytes(uint64_t leases) {
  constexpr uint64_t kMapNodeBytes = 64;
  // Two leaves, whose buffers grow by doubling, and the branches.
  return 5 * kBoltLeafBytes + 2 * leases * sizeof(Lease) + max_ended_leases(leases) * kMapNodeBytes;
}

SnapshotFile::SnapshotFile(const KvKeyspaceStatus& status, std::span<const KvVersionedItem> leases)
    : revision_(status.revision),
      key_bytes_left_(status.bytes + status.keys * kKeyEntryBytes),
      max_ended_leases_(max_ended_leases(leases.size())),
      file_(BoltTree::max_pages(key_bytes_left_ + kKeyEntryBytes) +
            BoltTree::max_pages((leases.size() + max_ended_leases_) * kLeaseEntryBytes)),
      is_hashing_(hash_ && EVP_DigestInit_ex(hash_.get(), EVP_sha256(), nullptr) == 1) {
  constexpr uint64_t kLeaseMsPerSecond = 1000;
  leases_.reserve(leases.size() + max_ended_leases_);
  for (const KvVersionedItem& each : leases) {
    const auto ttl_ms = static_cast<uint64_t>(each.version);
    leases_.emplace_back(each.lease, (ttl_ms + kLeaseMsPerSecond - 1) / kLeaseMsPerSecond);
  }
  if (!std::ranges::is_sorted(leases_)) std::ranges::sort(leases_);
}

// A lease that is not listed has ended, and its keys were about to be deleted. Without a lease,
// etcd would keep them permanently.
bool SnapshotFile::note_lease(int64_t id) {
  constexpr uint64_t kEndedLeaseTtlS = 1;
  const auto number = static_cast<uint64_t>(id);
  if (id == 0 || std::ranges::binary_search(leases_, number, {}, &Lease::first)) return true;
  ended_leases_.emplace(number, kEndedLeaseTtlS);
  return ended_leases_.size() <= max_ended_leases_;
}

SnapshotFile::Added SnapshotFile::add(const KvVersionedItem& item) {
  std::string version;
  {
    MessageWriter<Message::key_value> writer(&version);
    write_item(item, &writer);
  }
  const bool is_newest = item.mod_revision == revision_;
  const std::string key = revision_key(is_newest ? revision_ : revision_ - 1, items_++);
  const uint64_t bytes = kBoltElementBytes + key.size() + version.size();
  if (bytes > key_bytes_left_) return Added::too_much_data;
  key_bytes_left_ -= bytes;
  if (!note_lease(item.lease)) return Added::too_many_ended_leases;
  (is_newest ? newest_ : older_).add_value(key, version);
  if (older_.is_full()) keys_.add_leaf(file_.write(&older_));
  if (newest_.is_full()) newest_leaves_.push_back(file_.write(&newest_));
  return Added::ok;
}

// etcd's tools take the revision from the last entry. If that revision has only deleted keys, the
// entry is a deletion of the empty key, which no client can have.
void SnapshotFile::finish_keys() {
  if (newest_.is_empty() && newest_leaves_.empty()) {
    std::string deletion;
    {
      MessageWriter<Message::key_value> writer(&deletion);
      writer.integer("mod_revision", revision_);
    }
    newest_.add_value(revision_key(revision_, items_) + 't', deletion);
  }
  if (!older_.is_empty()) keys_.add_leaf(file_.write(&older_));
  if (!newest_.is_empty()) newest_leaves_.push_back(file_.write(&newest_));
  for (BoltChild& leaf : newest_leaves_) keys_.add_leaf(std::move(leaf));
  keys_root_ = keys_.finish();
  const auto ended = leases_.insert(leases_.end(), ended_leases_.begin(), ended_leases_.end());
  std::inplace_merge(leases_.begin(), ended, leases_.end());
}

void SnapshotFile::write_leases() {
  BoltNode leaf;
  for (; written_leases_ < leases_.size() && !leaf.is_full(); ++written_leases_) {
    const auto [id, ttl_s] = leases_[written_leases_];
    std::string lease;
    protozero::pbf_writer writer(lease);
    writer.add_uint64(1, id);
    writer.add_uint64(2, ttl_s);
    leaf.add_value(big_endian(id), lease);
  }
  if (!leaf.is_empty()) lease_tree_.add_leaf(file_.write(&leaf));
  if (written_leases_ == leases_.size()) leases_root_ = lease_tree_.finish();
}

// A restore fills in the members and the Raft index.
BoltNode SnapshotFile::root() const {
  BoltNode meta;
  meta.add_value("consistent_index", big_endian(0));
  meta.add_value("finishedCompactRev", revision_key(revision_, 0));
  meta.add_value("scheduledCompactRev", revision_key(revision_, 0));
  BoltNode buckets;
  for (const char* name : {"alarm", "auth", "authRoles", "authUsers", "cluster"}) {
    buckets.add_bucket(name, BoltNode());
  }
  buckets.add_bucket("key", keys_root_);
  buckets.add_bucket("lease", leases_root_);
  for (const char* name : {"members", "members_removed"}) buckets.add_bucket(name, BoltNode());
  buckets.add_bucket("meta", meta);
  return buckets;
}

bool SnapshotFile::write_rest() {
  if (leases_root_ != 0) return file_.write_end(root());
  keys_root_ == 0 ? finish_keys() : write_leases();
  return true;
}

std::string SnapshotFile::take() {
  std::string bytes = file_.take();
  taken_bytes_ += bytes.size();
  is_hashing_ = is_hashing_ && EVP_DigestUpdate(hash_.get(), bytes.data(), bytes.size()) == 1;
  return bytes;
}

std::string SnapshotFile::checksum() {
  std::string digest(EVP_MAX_MD_SIZE, '\0');
  auto* out = reinterpret_cast<unsigned char*>(digest.data());
  unsigned size = 0;
  if (!is_hashing_ || EVP_DigestFinal_ex(hash_.get(), out, &size) != 1) size = 0;
  digest.resize(size);
  return digest;
}

}  // namespace grey::etcd
