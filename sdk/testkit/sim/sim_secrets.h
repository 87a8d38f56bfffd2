// grey.host.secrets/1 of a simulated process: files of its machine that are no disk's business.
#ifndef GREY_TESTKIT_SIM_SIM_SECRETS_H_
#define GREY_TESTKIT_SIM_SIM_SECRETS_H_

#include <cstring>

#include "grey/secrets.h"
#include "grey/testkit/sim_node.h"

namespace grey::testkit {

class SimSecrets final : public Service<Secrets> {
 public:
  explicit SimSecrets(SimNode* node) : node_(node) {}

  Object* query(const char* interface_id) noexcept override {
    return std::strcmp(interface_id, kInterfaceId) == 0 ? this : nullptr;
  }
  Status read(const char* key, SecretReader* reader, ErrorText*) noexcept override {
    const auto found = node_->secrets().find(key);
    if (found == node_->secrets().end()) return make_status(StatusCode::not_found, "no such file");
    reader->content({reinterpret_cast<const uint8_t*>(found->second.data()), found->second.size()});
    return ok_status();
  }
  void set_observer(SecretsObserver* observer) noexcept override { observer_ = observer; }
  void changed() {
    if (observer_) observer_->on_secrets_changed();
  }

 private:
  SimNode* const node_;
  SecretsObserver* observer_ = nullptr;
};

}  // namespace grey::testkit

#endif  // GREY_TESTKIT_SIM_SIM_SECRETS_H_
