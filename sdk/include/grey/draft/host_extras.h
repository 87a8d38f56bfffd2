// The include path before SDK 1.1, which made this header stable.
#ifndef GREY_DRAFT_HOST_EXTRAS_H_
#define GREY_DRAFT_HOST_EXTRAS_H_

#include "grey/host_extras.h"

#endif  // GREY_DRAFT_HOST_EXTRAS_H_
