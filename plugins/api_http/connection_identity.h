// Binds a connection's requests to the identity that their credentials prove.
#ifndef GREY_PLUGINS_API_HTTP_CONNECTION_IDENTITY_H_
#define GREY_PLUGINS_API_HTTP_CONNECTION_IDENTITY_H_

#include <memory>
#include <optional>
#include <string>

#include "exchange.h"
#include "grey/net.h"

namespace grey::http {

// Of one connection, on its loop.
class ConnectionIdentity {
 public:
  ConnectionIdentity(const ApiContext* shared, MemoryAccount* memory)
      : shared_(shared), memory_(memory) {}

  // The context for a request with this Authorization header. The client is signed in again only
  // when the header changes, as it does behind a proxy.
  const std::shared_ptr<const ApiContext>& context_for(
      Stream* stream, const std::optional<std::string>& authorization);

 private:
  const ApiContext* const shared_;
  MemoryAccount* const memory_;
  std::optional<std::string> authorization_;
  std::shared_ptr<const ApiContext> bound_;
};

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_CONNECTION_IDENTITY_H_
