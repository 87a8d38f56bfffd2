// The host of a key provider. The check fails if the plugin uses a service that it may not use.
#ifndef GREY_TESTKIT_CHECK_KEY_PROVIDER_PROVIDER_HOST_H_
#define GREY_TESTKIT_CHECK_KEY_PROVIDER_PROVIDER_HOST_H_

#include <mutex>
#include <string>

#include "check/engine.h"

namespace grey::testkit::key_provider {

// Records all levels. The report never shows these lines, because they might contain a real key.
class RecordingLog final : public Service<Log> {
 public:
  bool enabled(LogLevel) noexcept override { return true; }
  void write(LogLevel, ByteView message) noexcept override {
    const std::lock_guard lock(mutex_);
    text_.append(text_of(message)).push_back('\n');
  }
  std::string text() {
    const std::lock_guard lock(mutex_);
    return text_;
  }

 private:
  std::mutex mutex_;
  std::string text_;
};

class ProviderHost final : public Service<Host> {
 public:
  explicit ProviderHost(const Job& job) : notes_(job.notes), host_(job.folder) {
    host_.settings = job.plugin.options(job.settings);
  }
  std::string logged() { return log_.text(); }

  ConfigView* config() noexcept override { return host_.config(); }
  Log* log() noexcept override { return &log_; }
  Clock* clock() noexcept override { return host_.clock(); }
  Random* random() noexcept override { return host_.random(); }

  uint32_t loop_count() noexcept override { refuse(__func__); }
  Loop* loop(uint32_t) noexcept override { refuse(__func__); }
  Workers* workers() noexcept override { refuse(__func__); }
  Files* files() noexcept override { refuse(__func__); }
  Net* net() noexcept override { refuse(__func__); }
  Peers* peers() noexcept override { refuse(__func__); }
  Meter* meter() noexcept override { refuse(__func__); }
  MetricsHub* metrics_hub() noexcept override { refuse(__func__); }
  Object* interface_of(const char*) noexcept override { refuse(__func__); }
  void identity(Identity*) noexcept override { refuse(__func__); }
  Status join_cluster(const uint8_t[16], uint32_t) noexcept override { refuse(__func__); }
  Status raise_level(uint32_t) noexcept override { refuse(__func__); }
  const char* plugins_json() noexcept override { refuse(__func__); }
  void request_shutdown(const char*) noexcept override { refuse(__func__); }

 private:
  [[noreturn]] void refuse(const char* method) {
    notes_->wrong(notes_->asked() + " called Host::" + method +
                  "(); a key provider may use only config(), log(), clock() and random()");
  }

  Notes* notes_;
  FakeHost host_;
  RecordingLog log_;
};

}  // namespace grey::testkit::key_provider

#endif  // GREY_TESTKIT_CHECK_KEY_PROVIDER_PROVIDER_HOST_H_
