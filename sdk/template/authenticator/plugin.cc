// Accepts the API keys that a file lists, one per line: KEY USER [GROUP...]
// Give them permissions with: greyctl access grant user:USER (or group:GROUP) --role ROLE
#include <fstream>
#include <iterator>
#include <sstream>
#include <string>

#include "grey/glue/authenticator_plugin.h"

namespace {

using grey::Authentication;

// Its duration does not reveal how many characters match.
bool is_same_secret(const std::string& a, const std::string& b) {
  if (a.size() != b.size()) return false;
  volatile int difference = 0;
  for (size_t i = 0; i < a.size(); ++i) difference = difference | (a[i] ^ b[i]);
  return difference == 0;
}

class ApiKeys final : public grey::AuthenticatorPlugin {
 public:
  using AuthenticatorPlugin::AuthenticatorPlugin;

 private:
  grey::Status start(grey::ErrorText* error) noexcept override {
    if (host()->config()->text("file")) return grey::ok_status();
    set_error(error, "plugins.options.my_plugin.file is not set");
    return make_status(grey::StatusCode::invalid_argument);
  }

  // Replace this with a request to your sign-in service. It runs on worker threads and may block,
  // but needs a timeout. The node caches the result, and asks again every minute.
  Authentication verify(const std::string& token) override {
    std::ifstream file(host()->config()->text("file"));
    for (std::string line; std::getline(file, line);) {
      std::istringstream words(line);
      std::string key;
      std::string user;
      if (line.starts_with('#') || !(words >> key >> user) || !is_same_secret(key, token)) continue;
      return Authentication::accepted(user, {std::istream_iterator<std::string>(words), {}});
    }
    if (!file.eof()) return Authentication::unavailable("cannot read the key file");
    return Authentication::unrecognized();  // the next authenticator may know it
  }
};

}  // namespace

GREY_PLUGIN_DESCRIPTOR(
    {.flags = grey::kOwnsIo,
     .name = "my_plugin",
     .version = "1.0.0",
     .license = "Apache-2.0",
     .summary = "Accepts API keys from a file",
     .kind = "authenticator",
     .provides = {"grey.authenticator/1"},
     .options = {{.name = "file", .type = "path", .documentation = "The file with the keys."}}});

grey::Plugin* grey_plugin_create(grey::Host* host, grey::ErrorText* /*error*/) {
  return new ApiKeys(host);
}
