// A file that records that a node which bootstrapped alone has shared data or votes with another
// node. Offline repair needs that fact even if the log and the storage engine are lost.
#ifndef GREY_SERVICE_KV_GROWTH_MARKER_H_
#define GREY_SERVICE_KV_GROWTH_MARKER_H_

#include "grey/files.h"

namespace grey::kv {

// Both block.
void note_growth(Files* files);
bool has_grown(Files* files);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_GROWTH_MARKER_H_
