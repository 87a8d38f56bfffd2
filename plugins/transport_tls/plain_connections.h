// Counts who speaks without TLS while that is allowed, so that an operator sees when it no longer
// needs to be.
#ifndef GREY_PLUGINS_TRANSPORT_TLS_PLAIN_CONNECTIONS_H_
#define GREY_PLUGINS_TRANSPORT_TLS_PLAIN_CONNECTIONS_H_

#include <cstdint>
#include <memory>
#include <mutex>

#include "grey/glue/ref.h"
#include "grey/host.h"
#include "grey/notices.h"

namespace grey::tls {

// Any thread.
class PlainConnections {
 public:
  explicit PlainConnections(Host* host);

  // One connection, for as long as the result lives.
  std::shared_ptr<void> enter(bool is_peer);

  // Says in the node's notices how many there are, from now on.
  void show();

 private:
  void add(bool is_peer, int64_t count);

  const Ref<Notices> notices_;  // null: the host has none
  std::mutex mutex_;
  bool shown_ = false;
  int64_t peers_ = 0;
  int64_t clients_ = 0;
};

}  // namespace grey::tls

#endif  // GREY_PLUGINS_TRANSPORT_TLS_PLAIN_CONNECTIONS_H_
