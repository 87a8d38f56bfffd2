// The include path of SDK 0.3. This interface is a draft and is not frozen.
#ifndef GREY_STATE_MACHINE_H_
#define GREY_STATE_MACHINE_H_

#include "grey/draft/state_machine.h"

#endif  // GREY_STATE_MACHINE_H_
