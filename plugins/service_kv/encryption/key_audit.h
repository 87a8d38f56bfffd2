// Copies the host's record of key changes to the audit log. The host keeps a change until the audit
// file has it, so a crash delays the event and does not lose it.
#ifndef GREY_SERVICE_KV_ENCRYPTION_KEY_AUDIT_H_
#define GREY_SERVICE_KV_ENCRYPTION_KEY_AUDIT_H_

#include <optional>
#include <string>

#include "access/audit_log.h"
#include "grey/key_lifecycle.h"
#include "runtime/shared_rounds.h"

namespace grey::kv {

// On loop 0.
class KeyAudit final : public JobComponent {
 public:
  KeyAudit(Host* host, AuditLog* audit);

  void set_topology(const std::shared_ptr<const Topology>& topology) override;
  // False if some change is not in the audit file yet. The next call tries again.
  Async<bool> catch_up();

 private:
  Async<bool> record_changes();
  // Whether a recent event has this text. Nothing if the file cannot be read.
  Async<std::optional<bool>> is_recorded(std::string description);

  Host* const host_;
  AuditLog* const audit_;
  const Ref<KeyLifecycle> lifecycle_;  // null without encryption at rest
  SharedRounds<bool> rounds_{&scope_, [this] { return record_changes(); }};
  bool has_audit_files_ = false;  // the cluster's feature level allows them
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ENCRYPTION_KEY_AUDIT_H_
