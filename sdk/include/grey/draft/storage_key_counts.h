// The include path before SDK 1.1, which made this header stable.
#ifndef GREY_DRAFT_STORAGE_KEY_COUNTS_H_
#define GREY_DRAFT_STORAGE_KEY_COUNTS_H_

#include "grey/storage_key_counts.h"

#endif  // GREY_DRAFT_STORAGE_KEY_COUNTS_H_
