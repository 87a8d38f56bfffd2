// The include path before SDK 1.1, which made this header stable.
#ifndef GREY_DRAFT_STORAGE_SIZES_H_
#define GREY_DRAFT_STORAGE_SIZES_H_

#include "grey/storage_sizes.h"

#endif  // GREY_DRAFT_STORAGE_SIZES_H_
