// Kind "service": what a cluster does with its consensus groups and its storage. The key-value
// store is one (it provides grey/kv.h besides); the kernel knows no more of a service than this.
// greyd loads one service, the one named "kv". It starts after the transport, consensus, storage
// and membership plugins, and tells Peers which nodes belong to the cluster.
#ifndef GREY_SERVICE_H_
#define GREY_SERVICE_H_

#include "grey/object.h"

namespace grey {

// Listed in the descriptor's `provides`; other plugins get it from Host::interface_of().
class Service : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.service/1";

  // Whether the service serves now (the state behind /readyz). Any thread.
  virtual bool ready() noexcept = 0;

 protected:
  ~Service() = default;
};

}  // namespace grey

#endif  // GREY_SERVICE_H_
