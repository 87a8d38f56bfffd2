// The include path before SDK 1.2.
#ifndef GREY_COMMON_KV_RETRIES_H_
#define GREY_COMMON_KV_RETRIES_H_

#include "grey/kv_lease_sessions.h"
#include "grey/kv_transactions.h"

#endif  // GREY_COMMON_KV_RETRIES_H_
