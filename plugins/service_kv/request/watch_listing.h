// Serves a page of a watch's initial listing, together with the exact position of what it read.
#ifndef GREY_SERVICE_KV_WATCH_LISTING_H_
#define GREY_SERVICE_KV_WATCH_LISTING_H_

#include "request/history_read.h"
#include "request/scan_page.h"

namespace grey::kv {

// For an operation of kind watch_list, after its read index. `done` is called once, possibly inside
// the call. `left` is called only while the replica still has its data.
void serve_watch_list(RouteHost* host, ShardReplica* replica, Operation* operation, TimeLeft left,
                      WatchReadDone done);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_WATCH_LISTING_H_
