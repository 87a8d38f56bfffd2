// The include path before SDK 1.2.
#ifndef GREY_COMMON_HOST_LOAD_H_
#define GREY_COMMON_HOST_LOAD_H_

#include "grey/host_load.h"

#endif  // GREY_COMMON_HOST_LOAD_H_
