#include "access/client_gateway.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include "access/caller_admission.h"
#include "access/caller_batching.h"
#include "access/key_requests.h"
#include "access/secrets.h"
#include "grey/certificate_subject.h"
#include "grey/glue/address.h"
#include "grey/kv_sign_in.h"

namespace grey::kv {
namespace {

constexpr size_t kLongestKeptName = 65;  // longer than any token's

bool is_loopback(std::string_view host) {
  return host.starts_with("127.") || host == "::1" || host.starts_with("::ffff:127.");
}

Presented read_credentials(const KvCredentials& credentials) {
  Presented presented;
  presented.address = credentials.remote_address ? credentials.remote_address : "";
  presented.encrypted = credentials.encrypted != 0;
  // A connection to one of the machine's own addresses comes from that address.
  const std::string host = host_of(presented.address);
  presented.local = is_loopback(host) || (!host.empty() && credentials.local_address &&
                                          host == host_of(credentials.local_address));
  if (credentials.has_token != 0) {
    presented.token = sha256(text_of(credentials.token));
    presented.token_name = text_of(credentials.token_name).substr(0, kLongestKeptName);
  }
  PeerCertificate* certificate = credentials.certificate;
  for (uint32_t i = 0; certificate && i < certificate->name_count(); ++i) {
    std::string& name = presented.certificate_names.emplace_back(certificate->name(i));
    for (char& c : name) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  }
  if (certificate) {
    const auto subject = query_interface<CertificateSubject>(certificate);
    if (subject && is_external_name(subject->common_name())) {
      presented.common_name = subject->common_name();
    }
  }
  return presented;
}

// A cut-off node still signs clients in, for stale reads, and reports its status.
bool needs_confirmed_rules(KvPermission permission) {
  return permission != KvPermission::none && permission != KvPermission::connect &&
         permission != KvPermission::cluster_read;
}

class CallerRanges final : public InterfaceOf<KvRanges> {
 public:
  CallerRanges(Object* owner, ClientContext* client) : InterfaceOf(owner), client_(client) {}

  void list(const KvRangeRequest* request, KvDemand* demand, KvRangeDone* done) noexcept override {
    submit_range_request(client_, *request, done, demand);
  }
  void count(const KvRangeRequest* request, KvDemand* demand, KvCountDone* done) noexcept override {
    submit_count_request(client_, *request, done, demand);
  }
  uint32_t delete_batch_size() noexcept override {
    constexpr uint32_t kBusyLoopRequests = 2048;
    constexpr uint32_t kMinDeletes = 32;
    return kBusyLoopRequests - std::min(client_->router()->live(), kBusyLoopRequests - kMinDeletes);
  }

 private:
  ClientContext* const client_;
};

class CallerFolders final : public InterfaceOf<KvFolders> {
 public:
  CallerFolders(Object* owner, ClientContext* client) : InterfaceOf(owner), client_(client) {}

  void list(const KvRangeRequest* request, const KvFolderLevel* level, KvDemand* demand,
            KvRangeDone* done) noexcept override {
    submit_range_request(client_, *request, done, demand, *level);
  }

 private:
  ClientContext* const client_;
};

class CallerSignIn final : public InterfaceOf<KvSignIn> {
 public:
  CallerSignIn(Object* owner, ClientContext* client) : InterfaceOf(owner), client_(client) {}

  uint32_t is_pending() noexcept override { return client_->authorizer.pending_token() ? 1 : 0; }
  void wait(Task* done) noexcept override {
    ExternalToken* token = client_->authorizer.pending_token();
    if (!token) return client_->loop->post(done);
    token->hold(kNoDeadline, [done] { done->run(); });
  }

 private:
  ClientContext* const client_;
};

class BoundCaller final : public Implements<KvCaller>, private ClientSource {
 public:
  explicit BoundCaller(ClientContext client) : client_(std::move(client)) { client_.owner = this; }

  Object* query(const char* interface_id) noexcept override {
    Object* found = interfaces_.find(interface_id);
    if (std::strcmp(interface_id, KvBatching::kInterfaceId) == 0) found = &batching_;
    if (std::strcmp(interface_id, KvRanges::kInterfaceId) == 0) found = &ranges_;
    if (std::strcmp(interface_id, KvFolders::kInterfaceId) == 0) found = &folders_;
    if (std::strcmp(interface_id, KvSignIn::kInterfaceId) == 0) found = &sign_in_;
    if (!found) found = admission_.find(interface_id);
    if (!found) return Implements::query(interface_id);
    retain();
    return found;
  }

  KvCode check(const KvCheck* check, const char** message) noexcept override {
    const Authorizer& authorizer = client_.authorizer;
    if (passes(*check)) return KvCode::ok;
    *message = authorizer.denial().message.c_str();
    return authorizer.denial().code;
  }

  KvAccessMode mode() noexcept override {
    client_.authorizer.update();
    return client_.authorizer.mode();
  }

  const char* identity() noexcept override {
    client_.authorizer.update();
    return client_.authorizer.principal().identity.c_str();
  }

 private:
  ~BoundCaller() override = default;
  ClientContext* client_on(Loop* /*loop*/) override { return &client_; }

  bool passes(const KvCheck& check) {
    Authorizer& authorizer = client_.authorizer;
    const ActivePolicy& active = client_.access->active;
    const bool is_final = check.is_final != 0;
    if (is_final && check.permission != KvPermission::none && active.blind)
      return authorizer.refuse_for_rules(KvCode::starting);
    authorizer.update();
    const bool enforced = authorizer.mode() == KvAccessMode::enforced;
    if (is_final && enforced && needs_confirmed_rules(check.permission) &&
        !authorizer.rules_suffice(false, KvCode::starting)) {
      return false;
    }
    if (is_final && enforced && check.permission != KvPermission::none &&
        !authorizer.has_current_verdict()) {
      return false;
    }
    const std::string_view key = text_of(check.key);
    if (authorizer.mode() == KvAccessMode::off || authorizer.principal().may(check.permission, key))
      return true;
    // Rules that are not confirmed may lack the client's token.
    const bool has_token = authorizer.presented()->token.has_value();
    const bool certain =
        has_token ? active.is_confirmed(client_.loop->now_ns()) : active.loaded.load();
    if (!is_final && (!(enforced && certain) || authorizer.pending_token())) return true;
    if (enforced && has_token && !active.loaded)
      return authorizer.refuse_for_rules(KvCode::starting);
    return authorizer.allow(check.permission, check.operation, key);
  }

  ClientContext client_;
  ServiceInterfaces interfaces_{this, this};
  CallerAdmission admission_{this, &client_};
  CallerBatching batching_{&admission_, &client_};
  CallerRanges ranges_{this, &client_};
  CallerFolders folders_{this, &client_};
  CallerSignIn sign_in_{this, &client_};
};

}  // namespace

Object* ClientGateway::find(const char* interface_id) {
  if (std::strcmp(interface_id, KvAccess::kInterfaceId) == 0) return &access_face_;
  if (std::strcmp(interface_id, KvLatency::kInterfaceId) == 0) return &latency_face_;
  if (std::strcmp(interface_id, KvNamespaces::kInterfaceId) == 0) return &namespaces_;
  if (std::strcmp(interface_id, MemoryBudgets::kInterfaceId) == 0) return budgets_.get();
  return unbound_.find(interface_id);
}

void ClientGateway::open(const ServiceParts& parts, const std::function<void()>& hurry) {
  Host* host = parts.shared->host;
  parts_ = parts;
  access_ = std::make_unique<AccessShared>(host);
  bulk_deletes_ = std::make_unique<BulkDeleteLog>(parts.shared->routers[0]->calls(), access_.get());
  watch_shared_ = std::make_unique<WatchShared>(host, parts.shared->consensus);
  metrics_ = std::make_unique<RequestMetrics>(host, parts.shared->routers);
  budgets_ = std::make_unique<ConnectionBudgets>(plugin_, parts.shared->memory.get());
  verifier_ = std::make_unique<TokenVerifier>(host, parts.shared->routers[0]->calls());
  samplers_.resize(host->loop_count());
  watch_keys_.reserve(host->loop_count());
  for (uint32_t i = 0; i < host->loop_count(); ++i) {
    hubs_.push_back(std::make_unique<WatchHub>(parts.shared->routers[i].get(), watch_shared_.get(),
                                               [this] { return access_->active.version(); }));
    keyspace_feeds_.push_back(
        std::make_unique<KeyspaceFeeds>(parts.shared->routers[i].get(), watch_shared_.get()));
    waits_.push_back(std::make_unique<RuleWait>(parts.shared->routers[i]->calls(), &access_->active,
                                                [host, hurry] { post(host->loop(0), hurry); }));
    sign_in_waits_.push_back(std::make_unique<SignInWait>(parts.shared->routers[i]->calls()));
    watch_keys_.emplace_back(parts.shared->memory->of_loop(i));
    Presented nothing;
    nothing.address = "plugin";
    anonymous_.push_back(make_client(plugin_, host->loop(i), std::move(nothing), false));
  }
}

// As for a stale read, the last known rules decide. A node without any reveals no key.
ReadableKeys ClientGateway::readable_keys(const Presented& caller) const {
  const bool loaded = access_->active.loaded;  // read before the policy, which is published first
  const std::shared_ptr<const Policy> policy = access_->active.get();
  if (!loaded || policy->rules().mode != KvAccessMode::enforced) {
    return [loaded](std::string_view) { return loaded; };
  }
  return [principal = policy->authenticate(caller, access_->host->clock()->wall_ms())](
             std::string_view key) { return principal.may(KvPermission::read_key, key); };
}

void ClientGateway::attempt_ended() {
  for (uint32_t i = 0; i < waits_.size(); ++i) {
    post(access_->host->loop(i), [wait = waits_[i].get()] { wait->attempt_ended(); });
  }
}

ClientContext ClientGateway::make_client(Object* owner, Loop* loop, Presented presented, bool bound,
                                         std::unique_ptr<ExternalToken> external) {
  const uint64_t connection = bound ? std::hash<std::string>{}(presented.address) : 0;
  return {owner,
          &parts_,
          access_.get(),
          loop,
          waits_[loop->index()].get(),
          hubs_[loop->index()].get(),
          keyspace_feeds_[loop->index()].get(),
          &watch_keys_[loop->index()],
          &samplers_[loop->index()],
          metrics_.get(),
          bulk_deletes_.get(),
          Authorizer(access_.get(), loop, std::move(presented), std::move(external)),
          bound,
          connection};
}

KvCaller* ClientGateway::AccessFace::sign_in(Loop* loop,
                                             const KvCredentials* credentials) noexcept {
  return gateway->sign_in(loop, *credentials);
}

// A mistyped or revoked secret of Grey's must not reach an authenticator's remote service.
KvCaller* ClientGateway::sign_in(Loop* loop, const KvCredentials& credentials) {
  Presented presented = read_credentials(credentials);
  std::unique_ptr<ExternalToken> external;
  const std::string_view token = presented.token ? text_of(credentials.token) : "";
  if (verifier_->has_authenticators() && !token.empty() && !token.starts_with(kSecretPrefix)) {
    external = std::make_unique<ExternalToken>(
        verifier_.get(), sign_in_waits_[loop->index()].get(),
        PresentedToken{*presented.token, std::string(token.substr(0, kMaxExternalTokenBytes + 1)),
                       host_of(presented.address)});
  }
  return new BoundCaller(
      make_client(nullptr, loop, std::move(presented), true, std::move(external)));
}

Ref<KvCaller> ClientGateway::sign_in_extension(const char* name) {
  Presented presented;
  presented.extension = name;
  presented.address = "plugin";
  return Ref<KvCaller>::adopt(
      new BoundCaller(make_client(nullptr, access_->host->loop(0), std::move(presented), true)));
}

}  // namespace grey::kv
