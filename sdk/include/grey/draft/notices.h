// The include path before SDK 1.1, which made this header stable.
#ifndef GREY_DRAFT_NOTICES_H_
#define GREY_DRAFT_NOTICES_H_

#include "grey/notices.h"

#endif  // GREY_DRAFT_NOTICES_H_
