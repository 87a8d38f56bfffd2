// Implements KvAdmission for one caller, and the interfaces that it supersedes.
#ifndef GREY_SERVICE_KV_CALLER_ADMISSION_H_
#define GREY_SERVICE_KV_CALLER_ADMISSION_H_

#include <cstdint>
#include <string_view>

#include "access/client_context.h"
#include "grey/glue/plugin.h"
#include "grey/kv_superseded.h"

namespace grey::kv {

// Its references are those of `owner`, which also owns `client`.
class CallerAdmission final : public InterfaceOf<KvAdmission>,
                              InterfaceOf<KvAccounting>,
                              InterfaceOf<KvQuotaCode>,
                              InterfaceOf<KvRights>,
                              InterfaceOf<KvAudit> {
 public:
  CallerAdmission(Object* owner, ClientContext* client);

  // Not retained; null for other ids.
  Object* find(std::string_view interface_id);

  void charge_to(Object* account) noexcept override;
  void enable_quota_code() noexcept override { client_->quota_code = kQuotaExceeded; }
  KvCode count_requests(uint64_t requests, const char** message) noexcept override;
  void refund_requests(uint64_t requests) noexcept override;
  KvCode check_rules(const char** message) noexcept override;
  uint64_t rules_generation() noexcept override;
  void record_bulk_delete(const KvBulkDelete* report) noexcept override;

 private:
  void charge_to(MemoryAccount* account) noexcept override;
  void enable() noexcept override { enable_quota_code(); }
  uint64_t generation() noexcept override { return rules_generation(); }
  void record(const KvBulkDelete* report) noexcept override { record_bulk_delete(report); }

  ClientContext* const client_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CALLER_ADMISSION_H_
