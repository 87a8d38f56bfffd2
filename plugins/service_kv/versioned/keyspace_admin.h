// The actions that list, create, delete and import versioned keyspaces.
#ifndef GREY_SERVICE_KV_VERSIONED_KEYSPACE_ADMIN_H_
#define GREY_SERVICE_KV_VERSIONED_KEYSPACE_ADMIN_H_

#include "cluster/admin_operations.h"
#include "request/router.h"
#include "versioned/history_limit.h"

namespace grey::kv {

void add_keyspace_actions(RouterShared* shared, const HistoryLimit* history, AdminTable* actions);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VERSIONED_KEYSPACE_ADMIN_H_
