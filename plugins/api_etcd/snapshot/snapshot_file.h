// Turns a keyspace at one revision into the file of etcd 3.5's snapshots, in one pass over its
// keys.
//
// etcd stores each version under its revision, but keys arrive in their own order, and sorting them
// would need memory for all. etcd's clients see only the revisions inside a stored version; the one
// that it is stored under decides which old reads and watches find it. The file is therefore
// compacted at its revision, and has all older versions under the revision before, in key order.
#ifndef GREY_PLUGINS_API_ETCD_SNAPSHOT_SNAPSHOT_FILE_H_
#define GREY_PLUGINS_API_ETCD_SNAPSHOT_SNAPSHOT_FILE_H_

#include <openssl/evp.h>

#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "grey/kv_versioned.h"
#include "snapshot/bolt_writer.h"

namespace grey::etcd {

class SnapshotFile {
 public:
  // What it holds between a take() and the next call.
  static uint64_t memory_bytes(uint64_t leases);

  // `status` is that of the snapshot's revision. `leases` is the result of list_leases.
  SnapshotFile(const KvKeyspaceStatus& status, std::span<const KvVersionedItem> leases);
  SnapshotFile(const SnapshotFile&) = delete;
  SnapshotFile& operator=(const SnapshotFile&) = delete;

  enum class Added { ok, too_much_data, too_many_ended_leases };
  // Unless the result is `ok`, the file cannot be completed.
  [[nodiscard]] Added add(const KvVersionedItem& item);
  // After the last item. Each call writes a bounded part. False: the database has ended.
  bool write_rest();

  // What has been written since the last call.
  std::string take();
  // Of the database, after what has been taken.
  uint64_t remaining_bytes() const { return file_.size() - taken_bytes_; }
  // Once all has been taken: the SHA-256 that follows the database. Empty if OpenSSL has failed.
  std::string checksum();

 private:
  using Lease = std::pair<uint64_t, uint64_t>;  // the id, and the TTL in seconds

  bool note_lease(int64_t id);
  void finish_keys();
  void write_leases();
  BoltNode root() const;

  const int64_t revision_;
  uint64_t key_bytes_left_;
  const uint64_t max_ended_leases_;
  BoltFile file_;
  BoltTree keys_{&file_};
  BoltTree lease_tree_{&file_};
  BoltNode older_;
  BoltNode newest_;  // the versions of the snapshot's revision, whose leaves come last
  std::vector<BoltChild> newest_leaves_;
  uint64_t items_ = 0;
  std::vector<Lease> leases_;  // in order
  std::map<uint64_t, uint64_t> ended_leases_;
  size_t written_leases_ = 0;
  uint64_t keys_root_ = 0;
  uint64_t leases_root_ = 0;
  uint64_t taken_bytes_ = 0;
  std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> hash_{EVP_MD_CTX_new(), EVP_MD_CTX_free};
  bool is_hashing_ = false;
};

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_SNAPSHOT_SNAPSHOT_FILE_H_
