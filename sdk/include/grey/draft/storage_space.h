// The include path before SDK 1.1, which made this header stable.
#ifndef GREY_DRAFT_STORAGE_SPACE_H_
#define GREY_DRAFT_STORAGE_SPACE_H_

#include "grey/storage_space.h"

#endif  // GREY_DRAFT_STORAGE_SPACE_H_
