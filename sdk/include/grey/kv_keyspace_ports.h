// The ports that the cluster has assigned to versioned keyspaces, for the client API that serves
// them. Obtain the interface with query() on the KvService that the host hands out.
#ifndef GREY_KV_KEYSPACE_PORTS_H_
#define GREY_KV_KEYSPACE_PORTS_H_

#include <cstdint>

#include "grey/object.h"

namespace grey {

// Frozen.
struct KvKeyspacePort {
  const char* keyspace;
  uint32_t port;  // 1 to 65535
  uint32_t reserved;
};

// Frozen. An address on which this node serves a keyspace, or has tried to.
struct KvKeyspaceListener {
  const char* keyspace;
  const char* address;     // host:port
  const char* error;       // why the node cannot listen there; "" if it listens
  uint32_t is_configured;  // 1: the address is in the node's own configuration
  uint32_t reserved;
};

class KvKeyspacePortObserver : public Handler {
 public:
  // All ports, in order of keyspace, borrowed until it returns. It may call report().
  virtual void ports_changed(const KvKeyspacePort* ports, uint32_t count) noexcept = 0;

 protected:
  ~KvKeyspacePortObserver() = default;
};

// Loop 0. One plugin of a node uses it. There are no ports below feature level 5.
class KvKeyspacePorts : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.kv_keyspace_ports/1";

  // Calls `observer` before it returns, and then whenever this node learns of a change. The
  // observer is borrowed until it is replaced; null removes it.
  virtual void set_observer(KvKeyspacePortObserver* observer) noexcept = 0;

  // Replaces what this node reports to the cluster. The listeners are copied. One with an error is
  // a problem in the cluster's status, and no other keyspace can get a configured one's port.
  virtual void report(const KvKeyspaceListener* listeners, uint32_t count) noexcept = 0;

 protected:
  ~KvKeyspacePorts() = default;
};

}  // namespace grey

#endif  // GREY_KV_KEYSPACE_PORTS_H_
