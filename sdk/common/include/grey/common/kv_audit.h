// Lets a client API report the bulk deletes that it runs as many requests, for the audit log.
#ifndef GREY_COMMON_KV_AUDIT_H_
#define GREY_COMMON_KV_AUDIT_H_

#include <cstdint>
#include <string>
#include <utility>

#include "grey/glue/bytes.h"
#include "grey/glue/ref.h"
#include "grey/kv_access.h"
#include "grey/kv_superseded.h"

namespace grey {

// Follows one bulk delete. It reports nothing if the caller is null or lacks KvAdmission.
class BulkDeleteAudit {
 public:
  // `caller` and `operation` are borrowed.
  BulkDeleteAudit(KvCaller* caller, const char* operation, std::string object)
      : caller_(caller), operation_(operation), object_(std::move(object)) {}

  // Call it before each step's deletes. `more`: further steps may follow.
  void begin_step(bool more) {
    if (!caller_ || audit_) return;
    audit_ = query_interface<KvAdmission>(caller_);
    identity_ = caller_->identity();
    if (more) report(KvBulkOutcome::started);
    reported_start_ = more;
  }

  // Call it with the result of each delete.
  void count(KvCode code) {
    if (code == KvCode::ok) ++deleted_;
    if (code == KvCode::unknown_outcome) uncertain_ = true;
  }

  // Call it once, when no delete is in flight. A bulk delete without any effect is not reported,
  // unless its start was.
  void end(bool complete) {
    if (uncertain_) {
      report(KvBulkOutcome::unknown);
    } else if (deleted_ != 0 || reported_start_) {
      report(complete ? KvBulkOutcome::complete : KvBulkOutcome::incomplete);
    }
  }

  // Acknowledged deletes only.
  uint64_t deleted() const { return deleted_; }

 private:
  void report(KvBulkOutcome outcome) {
    const KvBulkDelete event{sizeof(event), outcome,          identity_.c_str(),
                             operation_,    view_of(object_), deleted_};
    if (audit_) audit_->record_bulk_delete(&event);
  }

  KvCaller* const caller_;
  const char* const operation_;
  const std::string object_;
  Ref<KvAdmission> audit_;  // from the first step
  std::string identity_;
  uint64_t deleted_ = 0;
  bool uncertain_ = false;
  bool reported_start_ = false;
};

}  // namespace grey

#endif  // GREY_COMMON_KV_AUDIT_H_
