// The include path of SDK 0.3. This interface is a draft and is not frozen.
#ifndef GREY_MEMBERSHIP_H_
#define GREY_MEMBERSHIP_H_

#include "grey/draft/membership.h"

#endif  // GREY_MEMBERSHIP_H_
