// The include path before SDK 1.1, which made this header stable.
#ifndef GREY_DRAFT_CONSENSUS_H_
#define GREY_DRAFT_CONSENSUS_H_

#include "grey/consensus.h"

#endif  // GREY_DRAFT_CONSENSUS_H_
