// Saves the keys of one replica in the quarantine directory, as an ordinary backup file in which
// all other shards are empty.
#ifndef GREY_SERVICE_KV_VIEW_EXPORT_H_
#define GREY_SERVICE_KV_VIEW_EXPORT_H_

#include <string>

#include "request/router.h"
#include "shard/fence.h"

namespace grey::kv {

// A failing disk corrupts a replica again and again, so only a shard's first and latest `corrupt`
// copies are kept. The first matters most: the later ones descend from another replica's data.
enum class ExportKind { differing, corrupt };

// Ok: the file at `path`, relative to the data directory, is complete and durable.
// On the loop of `router`, which owns the view. It is cancelled when the router stops.
Async<Status> export_view(Router* router, FencedView view, uint32_t shard, ExportKind kind,
                          std::string* path);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VIEW_EXPORT_H_
