// The include path before SDK 1.1, which made this header stable.
#ifndef GREY_DRAFT_FOREIGN_PEERS_H_
#define GREY_DRAFT_FOREIGN_PEERS_H_

#include "grey/foreign_peers.h"

#endif  // GREY_DRAFT_FOREIGN_PEERS_H_
