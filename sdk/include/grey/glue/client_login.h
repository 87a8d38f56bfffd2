// The identity of one connection, from its client certificate or a token. Requests through its
// interfaces get access control, auditing, rate limits and quotas from the service.
#ifndef GREY_GLUE_CLIENT_LOGIN_H_
#define GREY_GLUE_CLIENT_LOGIN_H_

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "grey/glue/api_context.h"
#include "grey/glue/sign_in.h"
#include "grey/host_extras.h"

namespace grey {

struct ApiError {
  KvCode code;  // can also be a KvAccessCode
  std::string message;
};

// Use it on the stream's loop.
class ClientLogin {
 public:
  // Signs in with the stream's certificate, or as `anonymous`. Results are charged to `memory`,
  // which may be null. It and `stream` must be valid whenever authenticate() is called.
  ClientLogin(const ApiContext* context, Stream* stream, ConnectionMemory* memory)
      : context_(context), stream_(stream), memory_(memory), kv_(context->kv) {
    if (context_->access) use(sign_in(std::nullopt));
  }

  // Switches to the token's identity. After an error, the connection keeps its previous one.
  // The error is `busy` until an authenticator has verified the token; the next method waits.
  std::optional<ApiError> authenticate(std::string_view token) {
    if (!caller_) return ApiError{KvCode::not_implemented, "this node has no access control"};
    return switch_to(sign_in(token));
  }
  // The same, but passes the result to `done`, possibly inside the call. `done` must keep this
  // object alive, as a callback from ApiSession::guarded() does. Since SDK 1.3.
  void authenticate(std::string_view token,
                    std::function<void(const std::optional<ApiError>&)> done) {
    if (!caller_) return done(authenticate(token));
    const Ref<KvCaller> candidate = sign_in(token);
    if (!is_signing_in(candidate.get())) return done(switch_to(candidate));
    after_sign_in(candidate.get(), [this, candidate, hold = context_->calls.hold(),
                                    done = std::move(done)] { done(switch_to(candidate)); });
  }

  // Applies access control and the rate limit to a request that the plugin serves itself.
  // `operation` names it in the audit log.
  std::optional<ApiError> authorize(KvPermission permission, const char* operation,
                                    std::string_view key = {}) {
    if (auto error = check(caller_.get(), permission, operation, key, true)) return error;
    const char* message = "";
    const KvCode code = admission_ ? admission_->count_requests(1, &message) : KvCode::ok;
    return error_of(code, message);
  }

  // Returns an error if the service is certain to deny every request of this client.
  std::optional<ApiError> check_connect() {
    return check(caller_.get(), KvPermission::connect, "connect", {}, false);
  }

  // Valid until authenticate() succeeds.
  KvService* kv() const { return kv_; }
  // Another interface for the current identity, such as KvTransactions; null if there is none.
  template <typename Interface>
  Ref<Interface> query() const {
    return query_interface<Interface>(caller_ ? static_cast<Object*>(caller_.get()) : kv_);
  }

 private:
  static std::optional<ApiError> error_of(KvCode code, const char* message) {
    if (code == KvCode::ok) return std::nullopt;
    return ApiError{code, message};
  }

  static std::optional<ApiError> check(KvCaller* caller, KvPermission permission,
                                       const char* operation, std::string_view key, bool is_final) {
    const KvCheck asked{sizeof(asked), permission, operation, view_of(key), is_final ? 1U : 0U, 0};
    const char* message = "";
    const KvCode code = caller ? caller->check(&asked, &message) : KvCode::ok;
    return error_of(code, message);
  }

  std::optional<ApiError> switch_to(Ref<KvCaller> candidate) {
    if (auto error = check(candidate.get(), KvPermission::connect, "auth", {}, true)) return error;
    // Without this, a client would learn of its wrong token only when the rules are enforced.
    if (candidate->mode() == KvAccessMode::off &&
        std::string_view(candidate->identity()) == "unknown") {
      return ApiError{KvCode{kKvUnauthenticated}, "the token is not valid"};
    }
    use(std::move(candidate));
    return std::nullopt;
  }

  Ref<KvCaller> sign_in(std::optional<std::string_view> token) const {
    const auto certificate = query_interface<PeerCertificate>(stream_);
    const auto endpoint = query_interface<StreamEndpoint>(stream_);
    KvCredentials credentials{};
    credentials.struct_size = sizeof(credentials);
    credentials.encrypted = certificate || query_interface<EncryptedStream>(stream_) ? 1 : 0;
    credentials.remote_address = stream_->remote_address();
    credentials.local_address = token && endpoint ? endpoint->local_address() : nullptr;
    credentials.certificate = certificate.get();
    credentials.has_token = token ? 1 : 0;
    credentials.token = view_of(token.value_or(""));
    return Ref<KvCaller>::adopt(context_->access->sign_in(stream_->loop(), &credentials));
  }

  void use(Ref<KvCaller> caller) {
    caller_ = std::move(caller);
    kv_ = query<KvService>().get();
    admission_ = query<KvAdmission>().get();
    if (!admission_) return;
    admission_->charge_to(memory_);
    admission_->enable_quota_code();
  }

  const ApiContext* const context_;
  Stream* const stream_;
  ConnectionMemory* const memory_;
  Ref<KvCaller> caller_;  // owns the next two; null if the service has no access control
  KvService* kv_;
  KvAdmission* admission_ = nullptr;
};

}  // namespace grey

#endif  // GREY_GLUE_CLIENT_LOGIN_H_
