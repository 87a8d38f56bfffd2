// The include path before SDK 1.1, which made this header stable.
#ifndef GREY_DRAFT_SERVICE_H_
#define GREY_DRAFT_SERVICE_H_

#include "grey/service.h"

#endif  // GREY_DRAFT_SERVICE_H_
