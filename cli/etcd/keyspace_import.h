// The steps that fill a keyspace, for a migration or a restore.
#ifndef GREY_CLI_ETCD_KEYSPACE_IMPORT_H_
#define GREY_CLI_ETCD_KEYSPACE_IMPORT_H_

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "context.h"
#include "etcd/staged_keyspace.h"

namespace greyctl {

// The keyspace's entry in the list, or null if it is missing.
boost::json::value find_keyspace(Context& context, const std::string& name);

// An upper bound for a request that has only one item with so many bytes of key and value.
uint64_t import_batch_bytes(uint64_t item_bytes);

// From begin() or replace() until end(), the keyspace serves no clients. The cluster refuses the
// later steps if another import has taken over, or if it has lost data meanwhile. Methods throw
// Failure.
class KeyspaceImport {
 public:
  KeyspaceImport(Context& context, std::string name, std::optional<uint64_t> max_batch_bytes);

  // The keyspace must be missing or empty.
  void begin();
  // Erases what the keyspace has, also from an interrupted import.
  void replace();

  // The leases do not expire until end(). `verb` labels the progress.
  void send(const StagedKeyspace& staged, const char* verb);
  // Starts the leases. Returns the keyspace's revision, which is above `source_revision`, and with
  // `headroom` also above any that the source has reached since.
  uint64_t end(int64_t source_revision, bool headroom = true);

 private:
  // Sends the pending entries. Returns how many entries so far have lacked their lease.
  uint64_t flush();
  void add(boost::json::array* list, boost::json::object entry, uint64_t bytes);
  boost::json::value step(const char* name, boost::json::object fields);

  Context& context_;
  const std::string name_;
  uint64_t compacted_ = 0;  // identifies this import
  const uint64_t max_batch_bytes_;
  const bool has_checked_limits_;  // otherwise each batch is subject to max_leases
  boost::json::array leases_;
  boost::json::array items_;
  std::vector<std::pair<int64_t, int64_t>> granted_;  // ids and TTLs
  uint64_t bytes_ = 0;
  uint64_t skipped_ = 0;
};

}  // namespace greyctl

#endif  // GREY_CLI_ETCD_KEYSPACE_IMPORT_H_
