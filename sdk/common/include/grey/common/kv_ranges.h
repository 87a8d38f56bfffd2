// The include path before SDK 1.2.
#ifndef GREY_COMMON_KV_RANGES_H_
#define GREY_COMMON_KV_RANGES_H_

#include "grey/kv_ranges.h"

#endif  // GREY_COMMON_KV_RANGES_H_
