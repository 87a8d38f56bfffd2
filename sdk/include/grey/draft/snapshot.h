// The include path before SDK 1.1, which made this header stable.
#ifndef GREY_DRAFT_SNAPSHOT_H_
#define GREY_DRAFT_SNAPSHOT_H_

#include "grey/snapshot.h"

#endif  // GREY_DRAFT_SNAPSHOT_H_
