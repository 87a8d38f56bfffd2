// Measures and rewrites this node's files, rotates its keys, and has the unused ones destroyed. It
// is idle without encryption.
#ifndef GREY_SERVICE_KV_ENCRYPTION_NODE_ENCRYPTION_H_
#define GREY_SERVICE_KV_ENCRYPTION_NODE_ENCRYPTION_H_

#include <functional>
#include <vector>

#include "encryption/node_key_uses.h"
#include "encryption/node_state.h"
#include "grey/glue/plugin.h"
#include "runtime/component.h"
#include "runtime/shared_rounds.h"

namespace grey::kv {

// On loop 0. The calls to the engine and the log run on a worker, one at a time.
class NodeEncryption final : public JobComponent {
 public:
  // Each returns false after a failure. Only the first is used if the host lacks KeyLifecycle.
  struct Hooks {
    std::function<Async<bool>()> rewrite_rules = {};   // saves the access rules again
    std::function<Async<bool>()> await_rules = {};     // waits for a save in progress
    std::function<Async<bool>()> audit_keys = {};      // records the key changes so far
    std::function<Async<bool>()> check_replicas = {};  // whether all on this node are complete
  };

  NodeEncryption(Host* host, Hooks hooks);

  void set_topology(const std::shared_ptr<const Topology>& topology) override;

  // The sizes are measured after this call, and before the rewrite that it starts.
  Async<NodeEncryptionState> state(bool starts_rewrite);
  // Takes as long as the key provider, without delaying state().
  Async<NodeRotation> rotate(bool is_dry_run);

 private:
  Async<> refresh_metrics();
  Async<NodeEncryptionState> run_round();
  // Blocks. `rules` gets the part of the result that is the copy of the access rules.
  NodeEncryptionState measure(bool starts_rewrite, EncryptionUsage* rules) const;
  // Blocks. No save of the access rules in progress uses a key before `oldest_pending_key`.
  void destroy_unused_keys(uint64_t oldest_pending_key, NodeEncryptionState* state) const;

  Host* const host_;
  const Ref<DataKeys> keys_;           // null: encryption is off
  const Ref<KeyRotation> rotation_;    // a simulated host may have only `keys_`
  const Ref<KeyLifecycle> lifecycle_;  // likewise
  const Hooks hooks_;
  std::vector<EncryptedStore> stores_;
  LoadedPlugins plugins_;
  SharedRounds<NodeEncryptionState> rounds_{&scope_, [this] { return run_round(); }};
  uint32_t callers_ = 0;
  uint64_t rewrites_requested_ = 0;
  uint64_t rewrites_started_ = 0;
  bool is_member_ = false;
  bool destroys_keys_ = false;  // the cluster's feature level allows it
  bool is_rotating_ = false;
  bool are_rules_saved_ = true;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ENCRYPTION_NODE_ENCRYPTION_H_
