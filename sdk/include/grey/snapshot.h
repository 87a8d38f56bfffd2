// The include path of SDK 0.3. This interface is a draft and is not frozen.
#ifndef GREY_SNAPSHOT_H_
#define GREY_SNAPSHOT_H_

#include "grey/draft/snapshot.h"

#endif  // GREY_SNAPSHOT_H_
