// The include path before SDK 1.1, which made this header stable.
#ifndef GREY_DRAFT_MEMBERSHIP_H_
#define GREY_DRAFT_MEMBERSHIP_H_

#include "grey/membership.h"

#endif  // GREY_DRAFT_MEMBERSHIP_H_
