// The include path before SDK 1.1, which made this header stable.
#ifndef GREY_DRAFT_RESTORER_H_
#define GREY_DRAFT_RESTORER_H_

#include "grey/restorer.h"

#endif  // GREY_DRAFT_RESTORER_H_
