#include "provider_run.h"

#include <chrono>
#include <future>

namespace grey::testkit::key_provider {

ProviderRun::ProviderRun(const Job& job)
    : notes_(*job.notes), patience_ms_(job.patience_ms), host_(job) {
  notes_.asks("grey_plugin_create");
  plugin_ = Ref<Plugin>::adopt(job.plugin.create(&host_, &error_));
  if (plugin_) notes_.asks("start()");
  if (!plugin_ || !plugin_->start(&error_).ok()) {
    require_reason();
    return;
  }
  provider_ = query_interface<KeyProvider>(plugin_.get());
  if (!provider_) {
    notes_.wrong(std::string("the plugin's query() does not return ") + KeyProvider::kInterfaceId +
                 ": expose() it in the constructor");
  }
}

ProviderRun::~ProviderRun() {
  if (provider_) require_completion("drain()", &Plugin::drain);
  if (plugin_) require_completion("stop()", &Plugin::stop);
  notes_.asks("destroying the plugin");
}

ReceivedKeys ProviderRun::try_fetch() {
  ReceivedKeys keys;
  if (!provider_) return keys;
  notes_.asks("fetch_keys()");
  error_ = empty_error_text();
  auto call = std::async(std::launch::async, [&] { return provider_->fetch_keys(&keys, &error_); });
  if (call.wait_for(std::chrono::milliseconds(patience_ms_)) != std::future_status::ready) {
    notes_.wrong("fetch_keys() did not return within " + std::to_string(patience_ms_ / 1000) +
                 " s");
  }
  if (!call.get().ok()) {
    if (!keys.raw.empty()) notes_.wrong("fetch_keys() failed, but passed keys to the receiver");
    require_reason();
  } else if (keys.raw.empty() || keys.raw.size() > kMaxMasterKeys) {
    notes_.wrong("fetch_keys() succeeded with " + std::to_string(keys.raw.size()) +
                 " keys; expected 1 to " + std::to_string(kMaxMasterKeys));
  }
  return keys;
}

ReceivedKeys ProviderRun::fetch() {
  ReceivedKeys keys = try_fetch();
  if (keys.raw.empty()) {
    notes_.wrong(notes_.asked() + " failed: " + error_.text +
                 " (the checks need a working key source; pass its options as OPTION=VALUE)");
  }
  return keys;
}

void ProviderRun::require_reason() {
  if (error_.text[0] == '\0') notes_.wrong(notes_.asked() + " failed and left ErrorText empty");
}

void ProviderRun::require_completion(const char* name, void (Plugin::*call)(Completion*) noexcept) {
  notes_.asks(name);
  Told done;
  (plugin_.get()->*call)(&done);
  if (done.times != 1) notes_.wrong(std::string(name) + " must complete once, before it returns");
}

}  // namespace grey::testkit::key_provider
