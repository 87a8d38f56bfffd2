// The result codes that only the service's parts and nodes exchange. Clients never see them, and
// the attempt has changed nothing. The numbers are part of the wire format.
#ifndef GREY_SERVICE_KV_SHARD_INTERNAL_CODES_H_
#define GREY_SERVICE_KV_SHARD_INTERNAL_CODES_H_

#include "grey/kv.h"
#include "grey/kv_admission.h"

namespace grey::kv {

// Another transaction holds a lock on one of the keys.
inline constexpr KvCode kKeyLocked{64};
// A read met a lock and could not reach its home shard, ReadProgress::undecided_group.
inline constexpr KvCode kLockUndecided{65};
// The group does not serve its slots now, because of a split.
inline constexpr KvCode kMoved{66};
// A read's result exceeds its allowance. The size is ReadProgress::withheld_bytes.
inline constexpr KvCode kResultWithheld{80};
// The same for a keyspace write. WriteProposal::wanted_allowance is worth another attempt.
inline constexpr KvCode kOverAllowance = kResultWithheld;
// The SDK declares this one, because API plugins can ask for it.
static_assert(kQuotaExceeded == KvCode{81});
// The keyspace is being imported or deleted. Clients get `starting`.
inline constexpr KvCode kKeyspaceInactive{82};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_INTERNAL_CODES_H_
