// What a client has asked a backup job for.
#ifndef GREY_SERVICE_KV_BACKUP_REQUEST_H_
#define GREY_SERVICE_KV_BACKUP_REQUEST_H_

#include <optional>

#include "grey/kv_backup_chains.h"

namespace grey::kv {

struct BackupRequest {
  bool is(KvChainVerb verb) const { return chain && chain->verb == verb; }
  // Whether it copies all keys. The other requests are frequent and small.
  bool is_full() const { return !chain || is(KvChainVerb::base); }

  KvConsistency consistency = KvConsistency::linearizable;
  std::optional<KvChainRequest> chain = std::nullopt;  // none: an ordinary backup
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_BACKUP_REQUEST_H_
