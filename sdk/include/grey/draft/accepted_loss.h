// The include path before SDK 1.1, which made this header stable.
#ifndef GREY_DRAFT_ACCEPTED_LOSS_H_
#define GREY_DRAFT_ACCEPTED_LOSS_H_

#include "grey/accepted_loss.h"

#endif  // GREY_DRAFT_ACCEPTED_LOSS_H_
