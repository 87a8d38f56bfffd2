// The state of one client connection, as its commands see it.
#ifndef GREY_PLUGINS_API_RESP_CONNECTION_H_
#define GREY_PLUGINS_API_RESP_CONNECTION_H_

#include <cstdint>
#include <functional>
#include <string_view>

#include "authentication.h"
#include "context.h"
#include "introspection/client_registry.h"
#include "plan.h"
#include "pubsub/subscriber.h"
#include "work.h"

namespace grey::resp {

// On its loop. It lives until the last of its calls has ended. Commands are parsed ahead of their
// execution, so a call must copy the fields that it needs when it is made.
struct Connection {
  using Push = std::function<void(const Buffer& bytes)>;
  using Disconnect = std::function<void(std::string_view reason)>;

  Connection(Context* shared, Stream* stream, MemoryAccount* account, Push send_push,
             Disconnect end_session);

  // Runs the plan, or just sends its reply. `before` may change it when its turn has come.
  Call call(Plan plan, std::function<void(Plan*)> before = {}) const;
  Call say(std::string_view simple) const;
  Call refuse(std::string_view error) const { return call(refusal(error)); }
  // Runs `action` after all earlier commands of the connection; later ones wait until it has
  // written its reply and called `done`, possibly before it returns.
  using Action = std::function<void(Reply* reply, std::function<void()> done)>;
  Call in_turn(Action action) const;
  // The same for an expensive reply, which also waits for the loop's pacer.
  Call paced(std::function<void(Reply*)> write) const;

  Context* const context;
  Loop* const loop;
  MemoryAccount* const memory;
  // Sends an encoded message between replies. It may disconnect a slow client before it returns.
  const Push push;
  // Drops the subscriptions, logs the reason, and closes after the pending replies and messages.
  const Disconnect disconnect;
  Authentication authentication;
  uint32_t protocol = 2;
  uint32_t database = 0;
  bool stale = false;  // after READONLY
  ClientEntry client;
  Subscriber subscriber{this};
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_CONNECTION_H_
