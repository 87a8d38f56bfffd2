// The include path before SDK 1.1, which made this header stable.
#ifndef GREY_DRAFT_PEER_DIRECTORY_H_
#define GREY_DRAFT_PEER_DIRECTORY_H_

#include "grey/peer_directory.h"

#endif  // GREY_DRAFT_PEER_DIRECTORY_H_
