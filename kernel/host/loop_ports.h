// Pairs the event loops of two nodes through the TCP source port. A message from loop i is handled
// by the receiver's loop i, so a link that is accepted there saves a thread switch per message.
// With NAT or unequal loop counts the pairing fails, which costs only that switch.
#ifndef GREY_KERNEL_HOST_LOOP_PORTS_H_
#define GREY_KERNEL_HOST_LOOP_PORTS_H_

#include <cstdint>

#include "host/socket_address.h"

namespace greyd {

// The loop that should own a connection from `source_port`.
uint32_t loop_of_port(uint16_t source_port, uint32_t loop_count);

// A non-blocking TCP socket for dialling `target`, whose source port names `loop` if such a port is
// free. Returns -1 and sets errno if no socket can be created.
int socket_for_loop(const SocketAddress& target, uint32_t loop, uint32_t loop_count);

}  // namespace greyd

#endif  // GREY_KERNEL_HOST_LOOP_PORTS_H_
