// Fakes of a caller's KvAdmission, of the interfaces that it supersedes, and of KvBatching.
#ifndef GREY_TESTKIT_FAKE_KV_ADMISSION_H_
#define GREY_TESTKIT_FAKE_KV_ADMISSION_H_

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "grey/glue/plugin.h"
#include "grey/kv_batching.h"
#include "grey/kv_superseded.h"

namespace grey::testkit {

// It shares the reference count of `owner`.
class FakeKvAdmission final : public InterfaceOf<KvAdmission> {
 public:
  struct BulkDelete {
    KvBulkOutcome outcome;
    std::string identity, operation, object;
    uint64_t deleted;
  };

  using InterfaceOf::InterfaceOf;

  void charge_to(Object* charged) noexcept override { account = charged; }
  void enable_quota_code() noexcept override { has_quota_code = true; }
  KvCode count_requests(uint64_t requests, const char** message) noexcept override {
    if (counted_requests + requests > allowed_requests) {
      *message = "rate limit exceeded";
      return KvCode::busy;
    }
    counted_requests += requests;
    return KvCode::ok;
  }
  void refund_requests(uint64_t requests) noexcept override {
    counted_requests -= std::min(counted_requests, requests);
  }
  KvCode check_rules(const char** message) noexcept override {
    if (rules_code != KvCode::ok) *message = "access rules not confirmed";
    return rules_code;
  }
  uint64_t rules_generation() noexcept override { return generation; }
  void record_bulk_delete(const KvBulkDelete* report) noexcept override {
    bulk_deletes.push_back({report->outcome, report->identity, report->operation,
                            string_of(report->object), report->deleted});
  }

  uint64_t allowed_requests = UINT64_MAX;  // in total, not per second
  KvCode rules_code = KvCode::ok;
  uint64_t generation = 1;

  Object* account = nullptr;  // not retained
  bool has_quota_code = false;
  uint64_t counted_requests = 0;
  std::vector<BulkDelete> bulk_deletes;
};

// Forwards the four interfaces of grey/kv_superseded.h.
class FakeKvSuperseded final : public InterfaceOf<KvAccounting>,
                               public InterfaceOf<KvQuotaCode>,
                               public InterfaceOf<KvRights>,
                               public InterfaceOf<KvAudit> {
 public:
  explicit FakeKvSuperseded(KvAdmission* admission)
      : InterfaceOf<KvAccounting>(admission),
        InterfaceOf<KvQuotaCode>(admission),
        InterfaceOf<KvRights>(admission),
        InterfaceOf<KvAudit>(admission),
        admission_(admission) {}

  void charge_to(MemoryAccount* account) noexcept override { admission_->charge_to(account); }
  void enable() noexcept override { admission_->enable_quota_code(); }
  KvCode check_rules(const char** message) noexcept override {
    return admission_->check_rules(message);
  }
  uint64_t generation() noexcept override { return admission_->rules_generation(); }
  void record(const KvBulkDelete* report) noexcept override {
    admission_->record_bulk_delete(report);
  }

 private:
  KvAdmission* const admission_;
};

class FakeKvBatching final : public InterfaceOf<KvBatching> {
 public:
  explicit FakeKvBatching(KvAdmission* admission) : InterfaceOf(admission), admission_(admission) {}

  uint32_t shard_of(ByteView key) noexcept override {
    const auto found = shards.find(string_of(key));
    return found == shards.end() ? 0 : found->second;
  }
  uint32_t has_watch_flags() noexcept override { return accepts_watch_flags; }
  void refund(uint64_t requests) noexcept override { admission_->refund_requests(requests); }
  KvCode charge(uint64_t requests, const char** message) noexcept override {
    return admission_->count_requests(requests, message);
  }

  std::map<std::string, uint32_t> shards;  // by key; other keys are in shard 0
  bool accepts_watch_flags = true;

 private:
  KvAdmission* const admission_;
};

}  // namespace grey::testkit

#endif  // GREY_TESTKIT_FAKE_KV_ADMISSION_H_
