// The include path before SDK 1.1, which made this header stable.
#ifndef GREY_DRAFT_MAINTENANCE_H_
#define GREY_DRAFT_MAINTENANCE_H_

#include "grey/maintenance.h"

#endif  // GREY_DRAFT_MAINTENANCE_H_
