// The include path before SDK 1.1, which made this header stable.
#ifndef GREY_DRAFT_STATE_MACHINE_H_
#define GREY_DRAFT_STATE_MACHINE_H_

#include "grey/state_machine.h"

#endif  // GREY_DRAFT_STATE_MACHINE_H_
