// The include path before SDK 1.1, which made this header stable.
#ifndef GREY_DRAFT_KV_LEASES_H_
#define GREY_DRAFT_KV_LEASES_H_

#include "grey/kv_leases.h"

#endif  // GREY_DRAFT_KV_LEASES_H_
