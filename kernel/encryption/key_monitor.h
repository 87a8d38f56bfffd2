#ifndef GREY_KERNEL_ENCRYPTION_KEY_MONITOR_H_
#define GREY_KERNEL_ENCRYPTION_KEY_MONITOR_H_

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <optional>
#include <thread>

#include "encryption/key_manager.h"
#include "grey/key_lifecycle.h"
#include "grey/notices.h"

namespace greyd {

struct KeyCheckTimes {
  using Duration = std::chrono::milliseconds;

  Duration period = std::chrono::minutes(5);
  Duration short_period = std::chrono::seconds(30);  // for a key file, and after a failure
  Duration min_interval = std::chrono::seconds(10);  // between requested checks, after a burst
  int burst = 6;
  Duration wait = std::chrono::seconds(1);       // for a check in progress
  Duration overdue = std::chrono::seconds(10);   // beyond the provider's usual time: a problem
  Duration retention = std::chrono::seconds(2);  // of a result for which a caller will ask again
};

// Checks on its own thread that a running node could start again, and publishes the result as a
// notice. That thread also destroys keys, which needs the provider too. Plugins reach the
// KeyManager through the monitor, so that checks, rotations and destructions never overlap.
class KeyMonitor final : public Borrowed<grey::KeyRotation> {
 public:
  // The pointers are borrowed. `keys` must be started before start().
  KeyMonitor(KeyManager* keys, grey::Log* log, KeyCheckTimes times = {});
  // Waits for the provider, if stop() has returned false.
  ~KeyMonitor() override;

  // `notices` is borrowed until stop().
  void start(grey::Notices* notices);
  // False if a check is still waiting for the provider, which cannot be interrupted.
  bool stop();

  grey::Object* query(const char* interface_id) noexcept override;
  void key_state(grey::KeyState* out) noexcept override { keys_->key_state(out); }
  grey::Status rotate_keys(uint32_t dry_run, grey::KeyState* out,
                           grey::ErrorText* error) noexcept override;
  grey::Status check_keys(uint32_t refresh, grey::KeyState* out,
                          grey::ErrorText* error) noexcept override;

 private:
  using Clock = std::chrono::steady_clock;

  class Lifecycle final : public Borrowed<grey::KeyLifecycle> {
   public:
    explicit Lifecycle(KeyMonitor* monitor) : monitor_(monitor) {}

    grey::Status destroy_unused_keys(grey::DataKeyUser* user,
                                     grey::ErrorText* reason) noexcept override;
    void visit_key_changes(grey::KeyChangeVisitor* visitor) noexcept override;
    void acknowledge_key_changes(uint64_t generation) noexcept override;

   private:
    KeyMonitor* const monitor_;
  };

  void run();
  void check();
  void destroy(const std::vector<uint64_t>& ids);
  // False if a destruction is still in progress. A failed one replaces `unused->reason`.
  bool request_destruction(UnusedKeys* unused);
  bool admit_requested_check();  // with `mutex_` held
  std::optional<RestartCheck> latest_result(uint32_t refresh);
  void publish(const RestartCheck& result);  // with `mutex_` held

  KeyManager* const keys_;
  grey::Log* const log_;
  const KeyCheckTimes times_;
  Lifecycle lifecycle_{this};
  // Any provider but a file may call a service that charges for each request.
  const bool is_cheap_;
  std::mutex provider_mutex_;  // locked before `mutex_`

  std::mutex mutex_;  // guards the rest
  std::condition_variable changed_;
  grey::Notices* notices_ = nullptr;  // null unless the monitor is running
  bool checking_ = false;
  Clock::time_point check_began_;
  bool is_awaited_ = false;  // a caller has left without the result of the check in progress
  Clock::time_point retained_until_;
  Clock::time_point burst_restored_at_;
  RestartCheck result_;
  std::vector<uint64_t> unused_keys_;  // that the thread is to destroy
  bool destroying_ = false;
  std::string destruction_error_;
  Clock::time_point next_destruction_;  // after an error
  std::thread thread_;
};

}  // namespace greyd

#endif  // GREY_KERNEL_ENCRYPTION_KEY_MONITOR_H_
