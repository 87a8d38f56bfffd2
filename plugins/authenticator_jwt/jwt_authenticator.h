// The plugin: verifies tokens on its workers, and keeps the issuer's keys current.
#ifndef GREY_PLUGINS_AUTHENTICATOR_JWT_JWT_AUTHENTICATOR_H_
#define GREY_PLUGINS_AUTHENTICATOR_JWT_JWT_AUTHENTICATOR_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "grey/glue/authenticator_plugin.h"
#include "key_source.h"
#include "token_check.h"

namespace grey::jwt {

// On loop 0. A token that no known key has signed causes a reload of the keys, and waits for it.
class JwtAuthenticator final : public AsyncAuthenticatorPlugin {
 public:
  // Between the fetches that tokens cause, and after a failed one.
  static constexpr uint64_t kFetchPauseNs = 10'000'000'000;
  static constexpr uint64_t kFilePollNs = 2'000'000'000;
  // Waiting tokens occupy the node's capacity for verifications, so none waits for a slower load.
  static constexpr uint64_t kSlowLoadNs = 2'000'000'000;

  using AsyncAuthenticatorPlugin::AsyncAuthenticatorPlugin;

  Status start(ErrorText* error) noexcept override;
  void stop(Completion* done) noexcept override;

 private:
  struct LoadedKeys {
    std::string text;
    KeySet keys;
  };
  using Keys = std::shared_ptr<const LoadedKeys>;
  struct Load {
    Keys keys;  // null after a failure
    std::string error;
  };

  void authenticate(std::string token, Respond respond) override;
  void check(const std::shared_ptr<const std::string>& token, bool may_reload, Respond respond);
  void respond_without_key(const Authentication& refusal, const Respond& respond) const;
  // Returns whether the token should wait for a load.
  bool reload_for_token();
  void reload();
  Load load(const Keys& previous) const;  // any thread
  void finish_reload(const Load& loaded);
  void stop_waiting();
  void report(const std::string& problem);

  TokenRules rules_;
  KeySource source_;
  uint64_t refresh_ns_ = 0;
  Keys keys_ = std::make_shared<LoadedKeys>();
  bool has_failed_ = false;  // the last load
  std::string problem_;
  bool is_loading_ = false;
  bool is_slow_ = false;  // until a load succeeds
  uint64_t next_token_fetch_ns_ = 0;
  std::vector<std::function<void()>> waiting_;  // for the load in progress
  FunctionTask reload_task_{[this] { is_loading_ ? stop_waiting() : reload(); }};
  Ref<Timer> timer_;
  Ref<Instrument> key_count_;
  Ref<Instrument> fetches_;
  Ref<Instrument> failed_fetches_;
};

}  // namespace grey::jwt

#endif  // GREY_PLUGINS_AUTHENTICATOR_JWT_JWT_AUTHENTICATOR_H_
