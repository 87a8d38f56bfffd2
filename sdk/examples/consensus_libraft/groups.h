// Opens and stops this node's replicas, and routes peer messages to them.
#ifndef CONSENSUS_LIBRAFT_GROUPS_H_
#define CONSENSUS_LIBRAFT_GROUPS_H_

#include <mutex>

#include "replica.h"

namespace libraft {

class Groups final : public grey::InterfaceOf<grey::Consensus>, private grey::PeerHandler {
 public:
  Groups(grey::Object* plugin, grey::Host* host) : InterfaceOf(plugin), host_(host) {}

  // Both on loop 0. A corrupt log fails only its own group, when that is opened.
  Status start(grey::ErrorText* error);
  void stop(grey::Completion* done);

  // Implements both interfaces, because a message's route is its group.
  uint32_t loop_of(uint32_t group) noexcept override { return group % host_->loop_count(); }
  uint64_t replica_of(uint32_t group, grey::ReplicaLog* left) noexcept override;
  Status open_group(const grey::GroupOptions* options, grey::StateMachine* machine,
                    grey::Group** out, grey::ErrorText* error) noexcept override;
  void drop_group(uint32_t group, uint64_t replica_id, grey::Completion* done) noexcept override;

 private:
  void on_message(uint32_t from, uint32_t route, const grey::BufferRef* payload,
                  const grey::PeerInfo* info) noexcept override;
  StoredLog log_for(const grey::GroupOptions& options) const;

  grey::Host* host_;
  std::mutex mutex_;   // the groups are on different loops
  StoredLogs stored_;  // not opened yet
  std::map<uint32_t, uint64_t> replica_ids_;
  std::map<uint32_t, grey::Ref<Replica>> open_;  // kept until the plugin is destroyed
  bool stopping_ = false;
};

}  // namespace libraft

#endif  // CONSENSUS_LIBRAFT_GROUPS_H_
