// The include path before SDK 1.2.
#ifndef GREY_COMMON_KV_VERSIONED_H_
#define GREY_COMMON_KV_VERSIONED_H_

#include "grey/kv_versioned.h"

#endif  // GREY_COMMON_KV_VERSIONED_H_
