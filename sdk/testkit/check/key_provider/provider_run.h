// One key provider from its creation to its stop, with the rules that hold for every call.
#ifndef GREY_TESTKIT_CHECK_KEY_PROVIDER_PROVIDER_RUN_H_
#define GREY_TESTKIT_CHECK_KEY_PROVIDER_PROVIDER_RUN_H_

#include <string>

#include "grey/testkit/received_keys.h"
#include "provider_host.h"

namespace grey::testkit::key_provider {

class ProviderRun {
 public:
  // The plugin may fail to start if it gives a reason; every fetch then fails.
  explicit ProviderRun(const Job& job);
  ~ProviderRun();

  // Fetches on a new thread. Returns no keys if the provider reported a failure.
  ReceivedKeys try_fetch();
  // The same, but a failure ends the check.
  ReceivedKeys fetch();

  // The log and the last error.
  std::string diagnostics() { return host_.logged() + error_.text; }

 private:
  void require_reason();
  void require_completion(const char* name, void (Plugin::*call)(Completion*) noexcept);

  Notes& notes_;
  uint64_t patience_ms_;
  ProviderHost host_;
  ErrorText error_ = empty_error_text();
  Ref<Plugin> plugin_;
  Ref<KeyProvider> provider_;  // null unless the plugin has started
};

}  // namespace grey::testkit::key_provider

#endif  // GREY_TESTKIT_CHECK_KEY_PROVIDER_PROVIDER_RUN_H_
