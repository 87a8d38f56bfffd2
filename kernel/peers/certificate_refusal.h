// Whether the certificate at the other end of a link stands for the node that speaks there.
#ifndef GREY_KERNEL_PEERS_CERTIFICATE_REFUSAL_H_
#define GREY_KERNEL_PEERS_CERTIFICATE_REFUSAL_H_

#include <string>
#include <vector>

#include "grey/net.h"
#include "grey/peers.h"
#include "peers/frame.h"

namespace greyd {

// Nothing if it does, or if none was shown: who has to show one is the transport's business.
// `address` is where the node is known to be; `peer_names` as security.tls.peer_names.
Refusal refusal_by_names(grey::Stream* stream, const std::string& node_id,
                         const std::string& address, const std::vector<std::string>& peer_names);

}  // namespace greyd

#endif  // GREY_KERNEL_PEERS_CERTIFICATE_REFUSAL_H_
