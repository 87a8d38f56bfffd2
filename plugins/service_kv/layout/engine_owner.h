// Ties the storage engine's directory to one data directory (docs/formats/data-directory.md).
// Log positions cannot do that, because every cluster uses the same terms and indexes.
#ifndef GREY_SERVICE_KV_LAYOUT_ENGINE_OWNER_H_
#define GREY_SERVICE_KV_LAYOUT_ENGINE_OWNER_H_

#include "grey/host.h"

namespace grey::kv {

inline constexpr char kForeignEngineProblem[] =
    "the storage engine's data is from another node, another cluster, an earlier membership or an "
    "incomplete restore";
inline constexpr char kForeignEngineRemedy[] =
    "mount this node's own disk, or move the engine's directory away so that the other nodes "
    "rebuild it. If no other node has the data, restore a backup";

// Whether the engine's directory has another data directory's marker. Blocks.
bool has_foreign_engine(Host* host);

// Leaves this data directory's marker as the only one. Errors are ignored: an engine may have no
// directory, and a full disk must not prevent a start. Blocks.
void mark_engine_as_own(Host* host);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_LAYOUT_ENGINE_OWNER_H_
