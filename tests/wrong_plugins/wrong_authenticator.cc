// An authenticator for the token "the-valid-token", with the fault that its option names.
#include <stdexcept>
#include <string>

#include "grey/glue/authenticator_plugin.h"

namespace {

using grey::Authentication;

class WrongAuthenticator final : public grey::AuthenticatorPlugin {
 public:
  using AuthenticatorPlugin::AuthenticatorPlugin;

 private:
  Authentication verify(const std::string& token) override {
    const std::string valid = "the-valid-token";
    const std::string fault = host()->config()->text("fault");
    if (fault == "logs-tokens") log_line(host(), grey::LogLevel::debug, "verifying ", token);
    if (fault == "throws" && token != valid) throw std::invalid_argument("cannot parse the token");
    const bool matches = fault == "compares-prefixes" ? valid.starts_with(token) : token == valid;
    if (!matches) return Authentication::rejected("unknown token");
    return Authentication::accepted(fault == "no-name" ? "" : "alice");
  }
};

}  // namespace

GREY_PLUGIN_DESCRIPTOR({.name = "wrong",
                        .version = "1.0.0",
                        .license = "Apache-2.0",
                        .summary = "A faulty authenticator",
                        .kind = "authenticator",
                        .provides = {"grey.authenticator/1"},
                        .options = {{.name = "fault", .type = "text", .default_text = "none"}}});

grey::Plugin* grey_plugin_create(grey::Host* host, grey::ErrorText* /*error*/) {
  return new WrongAuthenticator(host);
}
