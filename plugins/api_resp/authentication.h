// The identity of one connection, and Redis's rules for changing it.
#ifndef GREY_PLUGINS_API_RESP_AUTHENTICATION_H_
#define GREY_PLUGINS_API_RESP_AUTHENTICATION_H_

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "command.h"
#include "context.h"
#include "grey/common/client_identity.h"

namespace grey::resp {

// On the connection's loop. Methods that return a string return a Redis error, or nothing.
class Authentication {
 public:
  Authentication(const Context* context, Stream* stream, MemoryAccount* memory)
      : context_(context),
        stream_(Ref<Stream>::share(stream)),
        memory_(memory),
        login_(login_with(std::nullopt)) {}

  const Login& login() const { return login_; }
  // AUTH [user] secret. After a failure the connection keeps its identity. Without a result, an
  // authenticator is verifying the token: call when_verified(), and then repeat this call.
  std::optional<std::string> authenticate(std::optional<std::string_view> user,
                                          std::string_view secret);
  void when_verified(std::function<void()> done) const;
  void reset() { login_ = login_with(std::nullopt); }

  // Whether the connection may send the command at all.
  std::string check_command(const Command& command) const;
  // Checks all keys of a plan before any is changed. The service checks each again.
  std::string check_keys(const Plan& plan) const;
  // For what the plugin serves without the service. A denial is audited.
  std::string check(KvPermission permission, const char* operation,
                    std::string_view key = {}) const;

 private:
  Login login_with(const std::optional<Token>& token) const;

  const Context* const context_;
  const Ref<Stream> stream_;  // commands may still run after the client has gone
  MemoryAccount* const memory_;
  Login login_;
  std::optional<Login> candidate_;  // while its token is being verified
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_AUTHENTICATION_H_
