// Measures and rewrites this node's files, and rotates its keys. It is idle without encryption.
#ifndef GREY_SERVICE_KV_ENCRYPTION_NODE_ENCRYPTION_H_
#define GREY_SERVICE_KV_ENCRYPTION_NODE_ENCRYPTION_H_

#include <functional>
#include <vector>

#include "encryption/node_state.h"
#include "grey/glue/plugin.h"
#include "runtime/component.h"
#include "runtime/shared_rounds.h"

namespace grey::kv {

// On loop 0. The calls to the engine and the log run on a worker, one at a time.
class NodeEncryption final : public JobComponent {
 public:
  // Saves the access rules again. False: that has failed.
  using RewriteRules = std::function<Async<bool>()>;

  NodeEncryption(Host* host, RewriteRules rewrite_rules);

  void set_topology(const std::shared_ptr<const Topology>& topology) override;

  // The sizes are measured after this call, and before the rewrite that it starts.
  Async<NodeEncryptionState> state(bool starts_rewrite);
  // Takes as long as the key provider, without delaying state().
  Async<NodeRotation> rotate(bool is_dry_run);

 private:
  struct Store {
    const char* name;
    EncryptedFiles* files;
  };

  Async<> refresh_metrics();
  Async<NodeEncryptionState> run_round();
  // Blocks. `rules` gets the part of the result that is the copy of the access rules.
  NodeEncryptionState measure(bool starts_rewrite, EncryptionUsage* rules) const;

  Host* const host_;
  const Ref<DataKeys> keys_;         // null: encryption is off
  const Ref<KeyRotation> rotation_;  // a simulated host may have only `keys_`
  const RewriteRules rewrite_rules_;
  std::vector<Store> stores_;
  SharedRounds<NodeEncryptionState> rounds_{&scope_, [this] { return run_round(); }};
  uint32_t callers_ = 0;
  uint64_t rewrites_requested_ = 0;
  uint64_t rewrites_started_ = 0;
  bool is_member_ = false;
  bool is_rotating_ = false;
  bool are_rules_saved_ = true;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ENCRYPTION_NODE_ENCRYPTION_H_
