// A key provider that is correct unless the option `fault` names a mistake.
#include <unistd.h>

#include <algorithm>
#include <fstream>

#include "grey/glue/key_provider_plugin.h"
#include "grey/glue/master_keys.h"
#include "grey/testkit/received_keys.h"

namespace grey {
namespace {

class WrongProvider final : public KeyProviderPlugin {
 public:
  using KeyProviderPlugin::KeyProviderPlugin;

  void stop(Completion* done) noexcept override {
    if (!has("stops-late")) done->complete(ok_status());
  }

  Status fetch_keys(MasterKeyReceiver* receiver, ErrorText* error) noexcept override {
    if (has("hangs")) ::pause();
    if (has("uses-files")) host()->files();
    if (!has("caches")) text_.clear();
    if (text_.empty()) std::getline(std::ifstream(host()->config()->text("path")), text_, '\0');
    if (has("logs-keys")) log_line(host(), LogLevel::trace, text_);

    testkit::ReceivedKeys keys;
    const std::string problem = parse_master_keys(text_, &keys);
    if (!problem.empty()) return fail(problem, receiver, error);
    if (has("too-many")) keys.raw.resize(kMaxMasterKeys + 1, keys.raw[0]);
    if (has("unstable")) keys.raw[0][0] = ++fetches_;
    if (has("oldest-first")) std::reverse(keys.raw.begin(), keys.raw.end());
    for (const std::string& key : keys.raw) receiver->on_master_key(view_of(key).data);
    return ok_status();
  }

 private:
  bool has(std::string_view fault) { return fault == host()->config()->text("fault"); }

  Status fail(const std::string& problem, MasterKeyReceiver* receiver, ErrorText* error) {
    const uint8_t zeros[kEncryptionKeyBytes] = {};
    if (has("partial") || has("default-key")) receiver->on_master_key(zeros);
    if (has("hides-failure") || has("default-key")) return ok_status();
    if (!has("hides-reason")) set_error(error, has("quotes-keys") ? problem + text_ : problem);
    return make_status(StatusCode::invalid_argument);
  }

  std::string text_;
  char fetches_ = 0;
};

}  // namespace
}  // namespace grey

GREY_PLUGIN_DESCRIPTOR({.flags = grey::kOwnsIo,
                        .name = "wrong",
                        .version = "1.0.0",
                        .license = "Apache-2.0",
                        .summary = "For the tests of greyd-plugin-check",
                        .kind = "key_provider",
                        .provides = {"grey.key_provider/1"},
                        .options = {{.name = "path", .type = "path"},
                                    {.name = "fault", .type = "text", .default_text = "none"}}});

grey::Plugin* grey_plugin_create(grey::Host* host, grey::ErrorText*) {
  return new grey::WrongProvider(host);
}
