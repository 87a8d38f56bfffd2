// Saves the keys of one replica in the quarantine directory, as an ordinary backup file in which
// all other shards are empty.
#ifndef GREY_SERVICE_KV_VIEW_EXPORT_H_
#define GREY_SERVICE_KV_VIEW_EXPORT_H_

#include <atomic>
#include <functional>
#include <string>

#include "request/router.h"
#include "shard/fence.h"

namespace grey::kv {

// Ok: the file at `path`, relative to the data directory, is complete and durable.
using ExportDone = std::function<void(Status, const std::string& path)>;

// On the loop of `router`, which owns the view. `done` is called once, soon after `stop` is set.
void export_view(Router* router, const FencedView& view, uint32_t shard,
                 const std::atomic<bool>* stop, ExportDone done);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VIEW_EXPORT_H_
