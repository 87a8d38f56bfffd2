// The include path before SDK 1.2.
#ifndef GREY_COMMON_CLIENT_MEMORY_H_
#define GREY_COMMON_CLIENT_MEMORY_H_

#include "grey/kv_superseded.h"
#include "grey/memory_account.h"

#endif  // GREY_COMMON_CLIENT_MEMORY_H_
