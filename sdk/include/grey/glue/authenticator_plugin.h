// The base classes of authenticators. Derive from AuthenticatorPlugin and implement verify().
#ifndef GREY_GLUE_AUTHENTICATOR_PLUGIN_H_
#define GREY_GLUE_AUTHENTICATOR_PLUGIN_H_

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "grey/authenticator.h"
#include "grey/glue/background_work.h"

namespace grey {

// See AuthResult. The client gets the message, so it must not contain secrets.
struct Authentication {
  // `expires_ms` is a Unix time, or 0 for a token that does not expire.
  static Authentication accepted(std::string name, std::vector<std::string> groups = {},
                                 uint64_t expires_ms = 0) {
    return {AuthOutcome::accepted, "", std::move(name), std::move(groups), expires_ms};
  }
  static Authentication rejected(std::string message) {
    return {AuthOutcome::rejected, std::move(message)};
  }
  static Authentication unrecognized(std::string message = "") {
    return {AuthOutcome::unrecognized, std::move(message)};
  }
  static Authentication unavailable(std::string message) {
    return {AuthOutcome::unavailable, std::move(message)};
  }

  AuthOutcome outcome = AuthOutcome::unrecognized;
  std::string message = {};
  std::string name = {};
  std::vector<std::string> groups = {};
  uint64_t expires_ms = 0;
};

// For an authenticator that schedules its own work. The descriptor must provide
// "grey.authenticator/1".
class AsyncAuthenticatorPlugin : public PluginBase {
 public:
  explicit AsyncAuthenticatorPlugin(Host* plugin_host)
      : PluginBase(plugin_host), face_(this), work_(plugin_host) {
    expose(Authenticator::kInterfaceId, &face_);
  }

  Status start(ErrorText* /*error*/) noexcept override { return ok_status(); }
  void drain(Completion* done) noexcept override {
    is_stopping_ = true;
    done->complete(ok_status());
  }
  void stop(Completion* done) noexcept override {
    is_stopping_ = true;
    work_.end(done);
  }

 protected:
  using Respond = std::function<void(const Authentication&)>;

  // Runs on loop 0, and must neither block nor throw. Call `respond` once, on loop 0, after this
  // method has returned.
  virtual void authenticate(std::string token, Respond respond) = 0;

  BackgroundWork& background() { return work_; }
  // Any thread.
  const std::atomic<bool>& is_stopping() const { return is_stopping_; }

 private:
  class Face final : public InterfaceOf<Authenticator> {
   public:
    explicit Face(AsyncAuthenticatorPlugin* plugin) : InterfaceOf(plugin), plugin_(plugin) {}
    void authenticate(ByteView token, AuthDone* done) noexcept override {
      plugin_->authenticate(string_of(token), [done](const Authentication& found) {
        std::vector<ByteView> groups;
        groups.reserve(found.groups.size());
        for (const std::string& group : found.groups) groups.push_back(view_of(group));
        const AuthResult result{sizeof(result),      found.outcome, found.message.c_str(),
                                view_of(found.name), groups.data(), groups.size(),
                                found.expires_ms};
        done->done(&result);
      });
    }

   private:
    AsyncAuthenticatorPlugin* const plugin_;
  };

  Face face_;
  BackgroundWork work_;
  std::atomic<bool> is_stopping_{false};
};

// The usual base class, which runs verify() on the plugin's worker threads.
class AuthenticatorPlugin : public AsyncAuthenticatorPlugin {
 public:
  using AsyncAuthenticatorPlugin::AsyncAuthenticatorPlugin;

 protected:
  // Runs on several threads at once. It may block, but needs a timeout. An exception is logged, and
  // makes the result `unavailable`.
  virtual Authentication verify(const std::string& token) = 0;

 private:
  void authenticate(std::string token, Respond respond) final {
    const auto result = std::make_shared<Authentication>(
        Authentication::unavailable("the authenticator is overloaded, has failed or is stopping"));
    auto work = [this, result, token = std::move(token)] {
      if (!is_stopping()) *result = verify(token);
    };
    const auto done = [this, result, respond](const std::optional<std::string>& exception) {
      if (exception) log_exception(*exception);
      respond(*result);
    };
    if (background().run(std::move(work), done)) return;
    post(host()->loop(0), [result, respond = std::move(respond)] { respond(*result); });
  }

  // Clients choose the tokens, so they must not be able to flood the log.
  void log_exception(const std::string& exception) {
    constexpr uint64_t kIntervalNs = 10'000'000'000;
    const uint64_t now_ns = host()->loop(0)->now_ns();
    if (now_ns < quiet_until_ns_) return;
    quiet_until_ns_ = now_ns + kIntervalNs;
    log_line(host(), LogLevel::error, "cannot verify a token: ", exception);
  }

  uint64_t quiet_until_ns_ = 0;
};

}  // namespace grey

#endif  // GREY_GLUE_AUTHENTICATOR_PLUGIN_H_
