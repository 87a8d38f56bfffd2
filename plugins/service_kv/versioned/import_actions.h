// The actions that check, begin, fill and end the import of a versioned keyspace.
#ifndef GREY_SERVICE_KV_VERSIONED_IMPORT_ACTIONS_H_
#define GREY_SERVICE_KV_VERSIONED_IMPORT_ACTIONS_H_

#include "admin/dispatcher.h"
#include "versioned/history_limit.h"

namespace grey::kv {

void add_import_actions(RouterShared* shared, const HistoryLimit* history,
                        ActionDispatcher* actions);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VERSIONED_IMPORT_ACTIONS_H_
