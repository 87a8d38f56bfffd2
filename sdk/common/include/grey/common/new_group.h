// The include path before SDK 1.2.
#ifndef GREY_COMMON_NEW_GROUP_H_
#define GREY_COMMON_NEW_GROUP_H_

#include "grey/consensus.h"

#endif  // GREY_COMMON_NEW_GROUP_H_
