// The include path before SDK 1.1, which made this header stable.
#ifndef GREY_DRAFT_KV_NAMESPACES_H_
#define GREY_DRAFT_KV_NAMESPACES_H_

#include "grey/kv_namespaces.h"

#endif  // GREY_DRAFT_KV_NAMESPACES_H_
