// The files that security.tls names, for the plugin that encrypts.
#ifndef GREY_KERNEL_DAEMON_SECRET_FILES_H_
#define GREY_KERNEL_DAEMON_SECRET_FILES_H_

#include <deque>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "daemon/config_values.h"
#include "daemon/reload_done.h"
#include "grey/glue/plugin.h"
#include "grey/secrets.h"
#include "host/borrowed.h"

namespace greyd {

// The whole text of such a file; `error` says what is wrong with which file and what to do.
// Blocking.
struct SecretFile {
  std::string content;
  std::string error;
};
SecretFile read_secret_file(const std::string& path);

// Looks every kLookNs whether a file that was read is another one now. A key and its certificate
// are put in place one after the other: a change counts once nothing has changed since the last
// look.
class SecretFiles final : public Borrowed<grey::Secrets> {
 public:
  static constexpr uint64_t kLookNs = 10'000'000'000;

  // All borrowed.
  SecretFiles(const ConfigValues& config, grey::Loop* loop, grey::Workers* workers);

  grey::Status read(const char* key, grey::SecretReader* reader,
                    grey::ErrorText* error) noexcept override;
  void set_observer(grey::SecretsObserver* observer) noexcept override;

  // The operator asks for it. Loop 0. Pass `done` only if the observer's results reach reloaded().
  void reload(ReloadDone done = nullptr);
  // The observer has finished a reload; `problem` is empty if it succeeded. Any thread.
  void reloaded(const std::string& problem);

 private:
  void look();

  const ConfigValues& config_;
  grey::Loop* const loop_;
  grey::Workers* const workers_;
  grey::SecretsObserver* observer_ = nullptr;  // loop 0
  grey::FunctionTask look_task_{[this] { look(); }};
  grey::Ref<grey::Timer> timer_;

  std::mutex mutex_;
  using States = std::map<std::string, std::string>;  // by path: what tells one file from another
  States states_;                                     // of the files as they were read
  States seen_;                                       // at the last look
  // Who waits for the observer's current reload, and for its next one. It merges all requests that
  // arrive during a reload into one more.
  std::deque<std::vector<ReloadDone>> reloads_;
};

}  // namespace greyd

#endif  // GREY_KERNEL_DAEMON_SECRET_FILES_H_
