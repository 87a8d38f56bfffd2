// Four interfaces of KvCaller that KvAdmission combines. They keep working, but new code should use
// KvAdmission, unless it must run with the service of release 0.3.0. Each is obtained with query(),
// and shares the caller's reference count and loop.
#ifndef GREY_KV_SUPERSEDED_H_
#define GREY_KV_SUPERSEDED_H_

#include <cstdint>

#include "grey/kv_admission.h"
#include "grey/memory_account.h"

namespace grey {

class KvAccounting : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.kv_accounting/1";

  // As KvAdmission::charge_to().
  virtual void charge_to(MemoryAccount* account) noexcept = 0;

 protected:
  ~KvAccounting() = default;
};

class KvQuotaCode : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.kv_quota_code/1";

  // As KvAdmission::enable_quota_code().
  virtual void enable() noexcept = 0;

 protected:
  ~KvQuotaCode() = default;
};

class KvRights : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.kv_rights/1";

  // As KvAdmission::check_rules().
  virtual KvCode check_rules(const char** message) noexcept = 0;
  // As KvAdmission::rules_generation().
  virtual uint64_t generation() noexcept = 0;

 protected:
  ~KvRights() = default;
};

class KvAudit : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.kv_audit/1";

  // As KvAdmission::record_bulk_delete().
  virtual void record(const KvBulkDelete* report) noexcept = 0;

 protected:
  ~KvAudit() = default;
};

}  // namespace grey

#endif  // GREY_KV_SUPERSEDED_H_
