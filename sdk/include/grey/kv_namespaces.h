// The feature level, the write quorum and reserved key prefixes, for client APIs. Obtain the
// interface with query() on the KvService that the host hands out.
#ifndef GREY_KV_NAMESPACES_H_
#define GREY_KV_NAMESPACES_H_

#include <cstdint>

#include "grey/kv.h"

namespace grey {

// A namespace is a key prefix of the form `__NAME__/`. It is reserved while the key that equals the
// prefix has this value, so backups and exports preserve the reservation.
inline constexpr char kKvNamespaceMarker[] = "reserved";

enum class KvNamespaceState : uint32_t {
  unreserved = 0,
  reserved = 1,
  occupied = 2,  // only from reserve(): other keys have the prefix, so it stays unreserved
};

class KvNamespaceDone : public Handler {
 public:
  // Once, on the caller's loop, never inside the call. `state` is set only with `ok`. The message
  // is borrowed until it returns.
  virtual void done(KvCode code, const char* message, KvNamespaceState state) noexcept = 0;

 protected:
  ~KvNamespaceDone() = default;
};

// Not subject to access control: it reads and writes nothing but markers. `loop` is the current
// one. `name` is copied; unless it has 1 to 32 lower-case letters and digits, the code is
// bad_request. A call waits at most 5 seconds for a quorum.
class KvNamespaces : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.kv_namespaces/1";

  // The cluster's feature level, or the one that a new cluster is about to reach; requests wait
  // for that. 0: not known yet.
  virtual uint32_t feature_level(Loop* loop) noexcept = 0;

  // With `stale`, it needs no quorum and may miss a recent reservation.
  virtual void inspect(Loop* loop, const char* name, KvConsistency consistency,
                       KvNamespaceDone* done) noexcept = 0;
  // Writes the marker unless keys with the prefix exist. Finding an existing marker needs no
  // quorum. Below feature level 3 the code is not_implemented. It is safe to repeat after any code.
  virtual void reserve(Loop* loop, const char* name, KvNamespaceDone* done) noexcept = 0;
  // Writes the marker again if it has been deleted. Only for a namespace that the caller has found
  // reserved and is still using.
  virtual void renew(Loop* loop, const char* name, KvNamespaceDone* done) noexcept = 0;

  // How many replicas sync a write before it is acknowledged: the lowest number over all shards, by
  // the settings and placement that this node knows. 0: not known yet.
  virtual uint32_t write_quorum(Loop* loop) noexcept = 0;

 protected:
  ~KvNamespaces() = default;
};

}  // namespace grey

#endif  // GREY_KV_NAMESPACES_H_
