// The include path of SDK 0.3. This interface is a draft and is not frozen.
#ifndef GREY_CONSENSUS_H_
#define GREY_CONSENSUS_H_

#include "grey/draft/consensus.h"

#endif  // GREY_CONSENSUS_H_
