// Authorizes watches, when they open and for as long as they last.
#ifndef GREY_SERVICE_KV_WATCH_REQUESTS_H_
#define GREY_SERVICE_KV_WATCH_REQUESTS_H_

#include "access/client_context.h"
#include "grey/kv_watch.h"

namespace grey::kv {

// As KvWatches::open().
KvWatch* open_watch(ClientContext* client, const KvWatchRequest& request, KvWatcher* watcher);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_WATCH_REQUESTS_H_
