// The actions about ordinary keys under the prefix of versioned keyspaces (reserved/stray_scan.h).
// All run on loop 0, with that loop's router.
#ifndef GREY_SERVICE_KV_CLUSTER_RESERVED_KEY_ACTIONS_H_
#define GREY_SERVICE_KV_CLUSTER_RESERVED_KEY_ACTIONS_H_

#include <optional>

#include "cluster/admin_operations.h"
#include "request/router.h"

namespace grey::kv {

// Counts those that the feature level hides. It reveals no key.
void count_hidden_keys(Router* router, const VerbRequest& request,
                       const AdminOperation::Respond& done);

// These two need all members to run this release.
// Gives the reason why the cluster must stay below kKeyspaceLevel, if there is one.
Async<std::optional<Document>> check_reserved_prefix(Router* router, uint64_t deadline_ns);
// Renames some, or with "plan" only finds them.
Async<Document> rename_reserved_keys(Router* router, const VerbRequest& request);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CLUSTER_RESERVED_KEY_ACTIONS_H_
