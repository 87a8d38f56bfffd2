// The include path of SDK 0.3. This interface is a draft and is not frozen.
#ifndef GREY_PEERS_H_
#define GREY_PEERS_H_

#include "grey/draft/peers.h"

#endif  // GREY_PEERS_H_
