// The problems of the storage quotas in the cluster's status.
#ifndef GREY_SERVICE_KV_QUOTA_PROBLEMS_H_
#define GREY_SERVICE_KV_QUOTA_PROBLEMS_H_

#include <vector>

#include "cluster/problem.h"
#include "quota/quota_gate.h"

namespace grey::kv {

// The prefix is quoted and comes last, so that a support bundle can redact it.
inline void add_quota_problems(const std::vector<QuotaStatus>& quotas, std::vector<Problem>* out) {
  for (const QuotaStatus& quota : quotas) {
    if (!quota.exceeded()) continue;
    const std::string keys = quota.prefix.empty()
                                 ? "to any key"
                                 : "under the prefix \"" + printable_prefix(quota.prefix) + '"';
    out->push_back({ProblemCode::quota_exceeded,
                    "a storage quota of " + std::to_string(quota.limit_bytes) +
                        " bytes is exceeded, and refuses writes that add data " + keys});
  }
}

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_QUOTA_PROBLEMS_H_
