// `greyctl repair --accept-loss`: a cluster of one node goes on with what is left of its data.
#ifndef GREY_SERVICE_KV_ACCEPTED_LOSS_H_
#define GREY_SERVICE_KV_ACCEPTED_LOSS_H_

#include "grey/accepted_loss.h"
#include "grey/glue/plugin.h"

namespace grey::kv {

class AcceptedLoss final : public InterfaceOf<LossAcceptance> {
 public:
  AcceptedLoss(Object* owner, Host* host) : InterfaceOf<LossAcceptance>(owner), host_(host) {}

  // --- grey::LossAcceptance. Where the engine has not been started, only the log's losses are
  // told.
  Status accept(bool only_tell, Examiner* examiner, ErrorText* error) noexcept override;

 private:
  Host* host_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ACCEPTED_LOSS_H_
