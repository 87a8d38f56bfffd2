// Asks the authenticator plugins about tokens, with a cache and a limit on concurrent calls.
#ifndef GREY_SERVICE_KV_AUTHENTICATION_TOKEN_VERIFIER_H_
#define GREY_SERVICE_KV_AUTHENTICATION_TOKEN_VERIFIER_H_

#include <array>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "authentication/sign_in_wait.h"
#include "authentication/verdict_cache.h"
#include "grey/glue/ref.h"
#include "grey/host.h"

namespace grey::kv {

struct PresentedToken {
  TokenHash hash{};
  std::string text;
  std::string client_host;
};

class TokenVerifier {
 public:
  static constexpr size_t kMaxRunning = 1024;
  // The rest is reserved for accepted tokens, so that a flood cannot postpone their revocation.
  static constexpr size_t kMaxRunningForNewToken = 768;
  // Lower, so that one machine's bad tokens leave capacity for the other machines.
  static constexpr size_t kMaxRunningPerHost = 256;
  static constexpr uint64_t kWaitNs = 4'000'000'000;
  // The status shows an unavailable authenticator for this long, or until it accepts a token.
  static constexpr uint64_t kProblemShownNs = 60'000'000'000;

  // Exactly one of the two is set.
  struct Lookup {
    VerdictPtr verdict = nullptr;
    std::shared_ptr<const TokenVerification> verification = nullptr;
  };

  // On loop 0, where `scope` runs. It is not used after stop().
  TokenVerifier(Host* host, Scope* scope);

  bool has_authenticators() const { return !authenticators_.empty(); }
  // On the loop of `wait`, whose finished() follows if a verification is returned. `previous` is
  // the caller's last verdict, which the cache may have evicted.
  Lookup look_up(const PresentedToken& token, const VerdictPtr& previous, SignInWait* wait);
  // On loop 0. The authenticators are not called any more.
  void stop();

 private:
  struct NamedAuthenticator {
    std::string name;
    Authenticator* plugin;
    uint64_t problem_until_ns = 0;  // 0: the status shows none
  };
  struct Running {
    PresentedToken token;
    VerdictPtr previous;
    std::shared_ptr<TokenVerification> verification;
    std::vector<SignInWait*> waits = {};  // guarded by the mutex
  };

  bool has_capacity(const PresentedToken& token, const VerdictPtr& latest) const;
  void start(Running* running);
  Async<> ask_authenticators(Running* running);
  void note_availability(NamedAuthenticator* authenticator, const Verdict& verdict);
  void set_problem(NamedAuthenticator* authenticator, const std::string& problem);
  void finish(Running* running, Verdict result);

  Host* const host_;
  Scope* const scope_;
  std::vector<NamedAuthenticator> authenticators_;
  std::array<Ref<Instrument>, 4> results_;  // by AuthOutcome
  Ref<Instrument> cache_bytes_;

  std::mutex mutex_;
  VerdictCache cache_;
  std::map<TokenHash, Running> running_;
  std::map<std::string, size_t> running_by_host_;
  uint64_t last_serial_ = 0;
  bool is_stopped_ = false;  // written on loop 0
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_AUTHENTICATION_TOKEN_VERIFIER_H_
