// The include path before SDK 1.1, which made this header stable.
#ifndef GREY_DRAFT_GROUP_LOG_H_
#define GREY_DRAFT_GROUP_LOG_H_

#include "grey/group_log.h"

#endif  // GREY_DRAFT_GROUP_LOG_H_
