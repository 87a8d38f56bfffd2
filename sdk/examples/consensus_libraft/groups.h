// Opens, drops and stops this node's replicas, and routes peer messages to them.
#ifndef GREY_LIBRAFT_GROUPS_H_
#define GREY_LIBRAFT_GROUPS_H_

#include <memory>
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
  struct Known {
    uint64_t replica_id = 0;
    grey::ReplicaLog left = grey::ReplicaLog::kept;
    grey::Ref<Replica> replica{};  // once opened, until it is replaced
    bool dropping = false;
  };

  void on_message(uint32_t from, uint32_t route, const grey::BufferRef* payload,
                  const grey::PeerInfo* info) noexcept override;
  StoredLog log_for(const grey::GroupOptions& options) const;
  void finish_stop();
  Status begin_drop(uint32_t group, uint64_t replica_id, grey::Completion* done);

  grey::Host* host_;
  grey::Completion* stop_done_ = nullptr;
  std::mutex mutex_;   // the groups are on different loops
  StoredLogs stored_;  // not opened yet
  std::map<uint32_t, Known> known_;
  // Everything that stop() waits for holds a copy. Null once stop() was called.
  std::shared_ptr<void> running_{this, [](Groups* groups) { groups->finish_stop(); }};
};

}  // namespace libraft

#endif  // GREY_LIBRAFT_GROUPS_H_
