// The actions encryption/status, encryption/rotate and encryption/rewrite. The client's node asks
// each member directly, so they need no quorum.
#ifndef GREY_SERVICE_KV_ENCRYPTION_ENCRYPTION_ADMIN_H_
#define GREY_SERVICE_KV_ENCRYPTION_ENCRYPTION_ADMIN_H_

#include "admin/cluster_arguments.h"
#include "admin/dispatcher.h"
#include "cluster/gatherer.h"
#include "encryption/encryption_documents.h"
#include "encryption/node_encryption.h"

namespace grey::kv {

// On loop 0.
class EncryptionAdmin final : public JobComponent {
 public:
  EncryptionAdmin(Loop* loop, PeerRpc* rpc, Gatherer* gatherer, NodeEncryption* own);

  void add_actions(ActionDispatcher* actions);

 private:
  // On the node that received the request.
  Async<Document> ask_members(const ActionCall& call);
  // Adds the node's entry to `out`. The arguments outlive the job.
  Async<> ask(const ClusterView& view, uint32_t node, const ActionCall& call,
              boost::json::object* out);

  // On each member. Their dry runs also respond with the member's entry.
  Async<HandlerResult> rotate(const action::RotateKeys& arguments, const ActionCall& call);
  Async<HandlerResult> rewrite(const action::RewriteFiles& arguments, const ActionCall& call);

  PeerRpc* const rpc_;
  Gatherer* const gatherer_;
  NodeEncryption* const own_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ENCRYPTION_ENCRYPTION_ADMIN_H_
