// Validates and admits a client's requests to versioned keyspaces.
#ifndef GREY_SERVICE_KV_ACCESS_KEYSPACE_REQUESTS_H_
#define GREY_SERVICE_KV_ACCESS_KEYSPACE_REQUESTS_H_

#include "access/client_context.h"
#include "grey/kv_versioned.h"

namespace grey::kv {

void submit_keyspace_request(ClientContext* client, const KvVersionedRequest& request,
                             KvVersionedDone* done);
KvVersionedWatch* open_keyspace_watch(ClientContext* client, const KvVersionedWatchRequest& request,
                                      KvVersionedWatcher* watcher);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ACCESS_KEYSPACE_REQUESTS_H_
