// What the sources of a keyspace produce: a Grey backup, an etcd snapshot or a running etcd.
#ifndef GREY_CLI_ETCD_KEYSPACE_SOURCE_H_
#define GREY_CLI_ETCD_KEYSPACE_SOURCE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace greyctl {

struct KeyspaceItem {
  std::string_view key;
  std::string_view value;
  int64_t create_revision = 0;
  int64_t mod_revision = 0;
  int64_t version = 0;
  int64_t lease = 0;
};

// Gets each current key once. The file is verified only when its reader returns.
using KeyspaceItemSink = std::function<void(const KeyspaceItem&)>;

struct KeyspaceSummary {
  int64_t revision = 0;
  std::map<int64_t, int64_t> leases;  // their TTLs in seconds, by id; each item's is among them
  uint64_t expired_keys = 0;          // that were left out
  uint64_t taken_ms = 0;              // Unix time; 0 if it is unknown
  std::string cluster;                // of a Grey backup, as 32 hexadecimal digits
  bool has_access_control = false;    // of an etcd: it has users, or was read with credentials
  std::vector<std::string> warnings;
};

}  // namespace greyctl

#endif  // GREY_CLI_ETCD_KEYSPACE_SOURCE_H_
