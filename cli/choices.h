// What shell completion offers for an argument or for the value of a flag.
#ifndef GREY_CLI_CHOICES_H_
#define GREY_CLI_CHOICES_H_

#include <string>
#include <vector>

namespace greyctl {

// Names that the cluster lists: `field` of each element of `list` in the document at `path`.
struct ListedNames {
  const char* path;
  const char* list;
  const char* field;
};

inline constexpr ListedNames kMemberIds{"/v1/cluster/members", "members", "id"};
inline constexpr ListedNames kShardNumbers{"/v1/cluster/replication", "shards", "shard"};
inline constexpr ListedNames kJobNumbers{"/v1/cluster/jobs", "jobs", "job"};
inline constexpr ListedNames kQuotaPrefixes{"/v1/cluster/quotas", "quotas", "prefix"};
inline constexpr ListedNames kKeyspaceNames{"/v1/cluster/keyspaces", "keyspaces", "name"};
inline constexpr ListedNames kRepositoryNames{"/v1/cluster/status", "backups", "name"};
inline constexpr ListedNames kRoleNames{"/v1/access/roles", "roles", "name"};
inline constexpr ListedNames kTokenNames{"/v1/access/tokens", "tokens", "name"};
inline constexpr ListedNames kGrantees{"/v1/access/grants", "grants", "identity"};
inline constexpr ListedNames kLeaseIds{"/v1/leases", "leases", "lease"};
inline constexpr ListedNames kPluginNames{"/v1/plugins", "plugins", "name"};

struct Choices {
  std::vector<std::string> words = {};
  const ListedNames* listed = nullptr;
  bool is_repeated = false;  // They apply to every argument, and not only to the first.
};

}  // namespace greyctl

#endif  // GREY_CLI_CHOICES_H_
