// The actions encryption/status, encryption/rotate and encryption/rewrite. The client's node asks
// each member directly, so they need no quorum.
#ifndef GREY_SERVICE_KV_ENCRYPTION_ENCRYPTION_ADMIN_H_
#define GREY_SERVICE_KV_ENCRYPTION_ENCRYPTION_ADMIN_H_

#include "cluster/admin_operations.h"
#include "cluster/cluster_verbs.h"
#include "cluster/gatherer.h"
#include "encryption/encryption_documents.h"
#include "encryption/node_encryption.h"

namespace grey::kv {

// On loop 0.
class EncryptionAdmin final : public JobComponent {
 public:
  EncryptionAdmin(Loop* loop, PeerRpc* rpc, Gatherer* gatherer, NodeEncryption* own);

  // `verbs` receives the other members' requests.
  void add_actions(AdminTable* actions, ClusterVerbs* verbs);

 private:
  Async<Document> serve_client(VerbRequest request);
  // Adds the node's entry to `out`. The arguments outlive the job.
  Async<> ask(const ClusterView& view, uint32_t node, const VerbRequest& request,
              boost::json::object* out);
  Async<Document> serve_peer(VerbRequest request);

  PeerRpc* const rpc_;
  Gatherer* const gatherer_;
  NodeEncryption* const own_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ENCRYPTION_ENCRYPTION_ADMIN_H_
