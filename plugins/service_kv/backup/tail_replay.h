// Builds the view that a replica would have if its whole log were committed.
//
// A follower learns of a commit after the client does, so the end of its log can hold acknowledged
// writes. They are applied in memory; the replica itself does not change.
#ifndef GREY_SERVICE_KV_TAIL_REPLAY_H_
#define GREY_SERVICE_KV_TAIL_REPLAY_H_

#include "backup/stale_message.h"
#include "request/router.h"

namespace grey::kv {

// On the router's loop, which is the group's. Completes `copy`, which has the group's number.
// `busy` and `not_found` are transient: the engine is overloaded, or the log has changed.
// The copy of a child that is still loading is unreadable, although the status is ok.
Async<Status> replay_tail(Router* router, Storage* engine, Group* group, StaleCopy* copy,
                          FencedView* result);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_TAIL_REPLAY_H_
