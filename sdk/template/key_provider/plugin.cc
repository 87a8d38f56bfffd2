// Provides the master keys for encryption at rest. grey/key_provider.h has the contract.
#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <string>

#include "grey/glue/key_provider_plugin.h"
#include "grey/glue/master_keys.h"

namespace {

// Replace this with a request to your key service. It may block, but needs a timeout. It returns
// the reason for a failure, which must not contain a key, or "".
std::string read_source(const char* source, grey::SecretBuffer& text) {
  const int fd = ::open(source, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (fd < 0) return std::strerror(errno);
  ssize_t got = 0;
  while ((got = ::read(fd, text.tail(), text.available())) > 0) {
    text.commit(static_cast<size_t>(got));
  }
  std::string problem = got < 0 ? std::strerror(errno) : "";
  ::close(fd);
  return problem;
}

class KeySource final : public grey::KeyProviderPlugin {
 public:
  using KeyProviderPlugin::KeyProviderPlugin;

  // Nothing is cached, because a rotation must see the source's new key.
  grey::Status fetch_keys(grey::MasterKeyReceiver* receiver,
                          grey::ErrorText* error) noexcept override {
    const char* source = host()->config()->text("source");
    if (!source) {
      set_error(error, "plugins.options.my_plugin.source is not set");
      return make_status(grey::StatusCode::invalid_argument);
    }
    grey::SecretBuffer text(grey::kMaxKeyTextBytes + 1);  // the parser refuses a full buffer
    std::string problem = read_source(source, text);
    const bool was_read = problem.empty();
    // For binary keys, call receiver->on_master_key() instead, once you have all of them.
    if (was_read) problem = grey::parse_master_keys(text.text(), receiver);
    if (problem.empty()) return grey::ok_status();
    set_error(error, std::string("cannot fetch the master keys from ") + source + ": " + problem);
    return make_status(was_read ? grey::StatusCode::invalid_argument
                                : grey::StatusCode::unreachable);
  }
};

}  // namespace

GREY_PLUGIN_DESCRIPTOR(
    {.flags = grey::kOwnsIo,
     .name = "my_plugin",
     .version = "1.0.0",
     .license = "Apache-2.0",
     .summary = "Provides the master keys",
     .kind = "key_provider",
     .provides = {"grey.key_provider/1"},
     .options = {{.name = "source", .type = "path", .documentation = "The file with the keys."}}});

grey::Plugin* grey_plugin_create(grey::Host* host, grey::ErrorText*) {
  return new KeySource(host);
}
