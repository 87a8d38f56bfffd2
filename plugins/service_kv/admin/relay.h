// Passes verbs about the cluster from the node that a client asked to the leader of the control
// group, and brings the answer back (docs/formats/service-messages.md, 36 and 37).
#ifndef GREY_SERVICE_KV_RELAY_H_
#define GREY_SERVICE_KV_RELAY_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "admin/responses.h"
#include "runtime/peer_rpc.h"

namespace grey::kv {

struct Presented;

struct VerbRequest {
  std::string name;
  std::string body;  // JSON
  uint64_t deadline_ns = 0;
  std::shared_ptr<const Presented> client = nullptr;  // its credentials; not relayed
};

// On loop 0. Returns the other node's answer, or 503 or 504 when there is none, or nothing if the
// scope stops meanwhile.
Async<std::optional<Document>> relay_verb(PeerRpc* rpc, Scope* scope, uint32_t node,
                                          const VerbRequest& request);
// The response to a relayed verb whose outcome is unknown.
Document relay_interrupted(const std::string& why);

// `handler` does what another node passed on. One hop: whoever does not lead says so.
void serve_relayed_verbs(PeerRpc* rpc, Scope* scope,
                         const std::function<Async<Document>(VerbRequest)>& handler);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RELAY_H_
