// The include path before SDK 1.1, which made this header stable.
#ifndef GREY_DRAFT_KV_WATCH_H_
#define GREY_DRAFT_KV_WATCH_H_

#include "grey/kv_watch.h"

#endif  // GREY_DRAFT_KV_WATCH_H_
