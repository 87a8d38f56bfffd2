// The ConsensusEncryption and DataKeyUser interfaces. Only the lanes store users' data: a snapshot
// that is being received goes straight to the state machine.
#ifndef GREY_CONSENSUS_RAFT_DRIVER_ENCRYPTION_FACE_H_
#define GREY_CONSENSUS_RAFT_DRIVER_ENCRYPTION_FACE_H_

#include <memory>
#include <vector>

#include "grey/encryption.h"
#include "grey/glue/plugin.h"
#include "grey/key_lifecycle.h"
#include "log/lane.h"

namespace grey::raft {

class EncryptionFace final : public InterfaceOf<ConsensusEncryption> {
 public:
  // `lanes` is borrowed, and does not change after the plugin's start.
  EncryptionFace(Object* owner, Host* host, const std::vector<std::unique_ptr<Lane>>* lanes)
      : InterfaceOf(owner), host_(host), lanes_(lanes) {}

  Status encryption_usage(EncryptionUsage* out) noexcept override;
  Status start_rewrite() noexcept override;
  DataKeyUser* key_user() { return &key_user_; }

 private:
  class KeyUser final : public InterfaceOf<DataKeyUser> {
   public:
    explicit KeyUser(EncryptionFace* face) : InterfaceOf(face), face_(face) {}
    Status visit_key_uses(DataKeyVisitor* visitor) noexcept override;

   private:
    EncryptionFace* face_;
  };

  KeyUser key_user_{this};
  Host* host_;
  const std::vector<std::unique_ptr<Lane>>* lanes_;
};

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_DRIVER_ENCRYPTION_FACE_H_
