#include "access/caller_admission.h"

#include "access/bulk_delete_log.h"

namespace grey::kv {

CallerAdmission::CallerAdmission(Object* owner, ClientContext* client)
    : InterfaceOf<KvAdmission>(owner),
      InterfaceOf<KvAccounting>(owner),
      InterfaceOf<KvQuotaCode>(owner),
      InterfaceOf<KvRights>(owner),
      InterfaceOf<KvAudit>(owner),
      client_(client) {}

Object* CallerAdmission::find(std::string_view interface_id) {
  if (interface_id == KvAdmission::kInterfaceId) return static_cast<KvAdmission*>(this);
  if (interface_id == KvAccounting::kInterfaceId) return static_cast<KvAccounting*>(this);
  if (interface_id == KvQuotaCode::kInterfaceId) return static_cast<KvQuotaCode*>(this);
  if (interface_id == KvRights::kInterfaceId) return static_cast<KvRights*>(this);
  if (interface_id == KvAudit::kInterfaceId) return static_cast<KvAudit*>(this);
  return nullptr;
}

// A ConnectionMemory is not retained, because its last release ends the connection.
void CallerAdmission::charge_to(Object* account) noexcept {
  client_->account = query_interface<MemoryAccount>(account);
}

void CallerAdmission::charge_to(MemoryAccount* account) noexcept {
  client_->account = Ref<MemoryAccount>::share(account);
}

KvCode CallerAdmission::count_requests(uint64_t requests, const char** message) noexcept {
  if (client_->authorizer.within_rate(requests)) return KvCode::ok;
  *message = client_->authorizer.denial().message.c_str();
  return client_->authorizer.denial().code;
}

void CallerAdmission::refund_requests(uint64_t requests) noexcept {
  client_->authorizer.refund(requests);
}

KvCode CallerAdmission::check_rules(const char** message) noexcept {
  Authorizer& authorizer = client_->authorizer;
  authorizer.update();
  if (authorizer.mode() != KvAccessMode::enforced) return KvCode::ok;
  const KvCode refusal = client_->access->active.loaded ? KvCode::read_only : KvCode::starting;
  if (authorizer.rules_suffice(false, refusal)) return KvCode::ok;
  *message = authorizer.denial().message.c_str();
  return refusal;
}

uint64_t CallerAdmission::rules_generation() noexcept {
  client_->authorizer.update();
  return client_->authorizer.generation();
}

void CallerAdmission::record_bulk_delete(const KvBulkDelete* report) noexcept {
  client_->bulk_deletes->record(*report, client_->authorizer.presented()->address);
}

}  // namespace grey::kv
