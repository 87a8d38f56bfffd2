// The include path before SDK 1.1, which made this header stable.
#ifndef GREY_DRAFT_INSPECTION_H_
#define GREY_DRAFT_INSPECTION_H_

#include "grey/inspection.h"

#endif  // GREY_DRAFT_INSPECTION_H_
