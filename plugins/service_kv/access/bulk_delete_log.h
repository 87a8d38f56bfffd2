// Writes bulk deletes to the audit log. Any client with write permission can cause them, and they
// share a file with administrative actions. So each identity has an allowance of events, and its
// small deletes beyond that are merged into a periodic summary.
#ifndef GREY_SERVICE_KV_BULK_DELETE_LOG_H_
#define GREY_SERVICE_KV_BULK_DELETE_LOG_H_

#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <string_view>

#include "access/authorizer.h"
#include "access/rate_limiter.h"
#include "grey/common/kv_audit.h"
#include "runtime/scope.h"

namespace grey::kv {

class BulkDeleteLog {
 public:
  // On loop 0. `access` outlives it, and `scope` stops before it is destroyed.
  BulkDeleteLog(Scope* scope, AccessShared* access);

  // Any loop. Without `counts_keys`, it has destroyed something else, such as history.
  void record(const KvBulkDelete& report, std::string_view address, bool counts_keys = true);
  // Writes the pending summaries; later reports are not merged. On loop 0, any number of times.
  void stop();

 private:
  struct Summary {
    uint64_t requests = 0;
    uint64_t deleted = 0;
    bool uncertain = false;
    // Of the request that deleted the most keys.
    uint64_t most_deleted = 0;
    std::string address;
    std::string operation;
    std::string object;
  };

  bool admits(const KvBulkDelete& report);
  // False after stop().
  bool merge(const KvBulkDelete& report, std::string_view address, std::string_view object);
  void write_summaries();

  AccessShared* const access_;
  RateBuckets allowances_;

  std::mutex mutex_;
  std::map<std::string, Summary> summaries_;  // by identity
  bool stopped_ = false;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_BULK_DELETE_LOG_H_
