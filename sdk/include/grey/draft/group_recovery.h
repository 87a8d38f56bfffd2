// The include path before SDK 1.1, which made this header stable.
#ifndef GREY_DRAFT_GROUP_RECOVERY_H_
#define GREY_DRAFT_GROUP_RECOVERY_H_

#include "grey/group_recovery.h"

#endif  // GREY_DRAFT_GROUP_RECOVERY_H_
