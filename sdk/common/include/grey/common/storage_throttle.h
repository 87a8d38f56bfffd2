// The include path before SDK 1.2.
#ifndef GREY_COMMON_STORAGE_THROTTLE_H_
#define GREY_COMMON_STORAGE_THROTTLE_H_

#include "grey/storage_throttle.h"

#endif  // GREY_COMMON_STORAGE_THROTTLE_H_
