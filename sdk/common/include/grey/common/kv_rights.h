// The include path before SDK 1.2.
#ifndef GREY_COMMON_KV_RIGHTS_H_
#define GREY_COMMON_KV_RIGHTS_H_

#include "grey/kv_superseded.h"

#endif  // GREY_COMMON_KV_RIGHTS_H_
