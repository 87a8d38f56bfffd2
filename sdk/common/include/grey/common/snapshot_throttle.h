// The include path before SDK 1.2.
#ifndef GREY_COMMON_SNAPSHOT_THROTTLE_H_
#define GREY_COMMON_SNAPSHOT_THROTTLE_H_

#include "grey/snapshot_throttle.h"

#endif  // GREY_COMMON_SNAPSHOT_THROTTLE_H_
