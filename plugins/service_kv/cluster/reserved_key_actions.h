// The actions about ordinary keys under the prefix of versioned keyspaces (reserved/stray_scan.h).
// All run on loop 0, with that loop's router.
#ifndef GREY_SERVICE_KV_CLUSTER_RESERVED_KEY_ACTIONS_H_
#define GREY_SERVICE_KV_CLUSTER_RESERVED_KEY_ACTIONS_H_

#include <optional>

#include "admin/data_arguments.h"
#include "admin/planned_change.h"
#include "request/router.h"

namespace grey::kv {

// Counts those that the feature level hides. It reveals no key.
Async<Document> count_hidden_keys(Router* router, uint64_t deadline_ns);

// These two need all members to run this release.
// Gives the reason why the cluster must stay below kKeyspaceLevel, if there is one.
Async<std::optional<Document>> check_reserved_prefix(Router* router, uint64_t deadline_ns);
// Renames some, or with "plan" only finds them.
Async<HandlerResult> rename_reserved_keys(Router* router,
                                          const action::RenameReservedKeys& arguments,
                                          uint64_t deadline_ns);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CLUSTER_RESERVED_KEY_ACTIONS_H_
