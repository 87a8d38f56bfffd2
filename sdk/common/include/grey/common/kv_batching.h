// The include path before SDK 1.2.
#ifndef GREY_COMMON_KV_BATCHING_H_
#define GREY_COMMON_KV_BATCHING_H_

#include "grey/kv_batching.h"

#endif  // GREY_COMMON_KV_BATCHING_H_
