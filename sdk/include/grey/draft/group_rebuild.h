// The include path before SDK 1.1, which made this header stable.
#ifndef GREY_DRAFT_GROUP_REBUILD_H_
#define GREY_DRAFT_GROUP_REBUILD_H_

#include "grey/group_rebuild.h"

#endif  // GREY_DRAFT_GROUP_REBUILD_H_
