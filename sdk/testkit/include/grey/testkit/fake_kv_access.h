// Fakes of KvAccess and KvCaller, and a service that offers the fakes of the optional interfaces.
#ifndef GREY_TESTKIT_FAKE_KV_ACCESS_H_
#define GREY_TESTKIT_FAKE_KV_ACCESS_H_

#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "grey/kv_access.h"
#include "grey/testkit/fake_keyspaces.h"
#include "grey/testkit/fake_kv.h"
#include "grey/testkit/fake_kv_admission.h"
#include "grey/testkit/fake_kv_extras.h"
#include "grey/testkit/fake_memory.h"

namespace grey::testkit {

// Changes also apply to existing callers.
struct FakeAccessRules {
  KvAccessMode mode = KvAccessMode::off;
  std::map<std::string, std::string> tokens;                  // names, by secret
  std::map<std::string, std::set<KvPermission>> permissions;  // by identity, for all keys
  bool is_over_quota = false;                                 // puts fail
};

// Applies the rules and the rate limit to key requests, listings and counts, and passes them on to
// `kv`. Its other interfaces are those that `kv` offers, without any checks.
class FakeKvCaller final : public HandedOut<KvCaller> {
  class Keys final : public InterfaceOf<KvService> {
   public:
    explicit Keys(FakeKvCaller* caller) : InterfaceOf(caller), caller_(caller) {}

    void submit(Loop* loop, const KvRequest* request, KvDone* done) noexcept override {
      const bool reads = request->operation == KvOperation::get;
      const bool puts = request->operation == KvOperation::put;
      KvResponse refusal{sizeof(refusal), KvCode::ok, 0, 0, kAgeUnknown, {}, ""};
      refusal.code =
          reads ? admit(KvPermission::read_key, "get", &refusal.message)
                : admit(KvPermission::write_key, puts ? "put" : "delete", &refusal.message);
      if (refusal.code == KvCode::ok && puts && caller_->rules_->is_over_quota) {
        refusal.code = caller_->admission.has_quota_code ? kQuotaExceeded : KvCode::no_space;
        refusal.message = "quota exceeded";
      }
      if (refusal.code == KvCode::ok) return caller_->kv_->submit(loop, request, done);
      post(loop, [done, refusal] { done->done(&refusal); });
    }
    void submit_range(Loop* loop, const KvRangeRequest* request,
                      KvRangeDone* done) noexcept override {
      const char* message = "";
      const KvCode code = admit(KvPermission::read_key, "range", &message);
      if (code == KvCode::ok) return caller_->kv_->submit_range(loop, request, done);
      post(loop, [=] { done->done(code, message, nullptr, 0, false, kAgeUnknown); });
    }
    void document(Loop* loop, const char* name, KvDocumentDone* done) noexcept override {
      caller_->kv_->document(loop, name, done);
    }
    void act(Loop* loop, const char* name, ByteView arguments, uint64_t deadline_ns,
             KvDocumentDone* done) noexcept override {
      caller_->kv_->act(loop, name, arguments, deadline_ns, done);
    }

   private:
    KvCode admit(KvPermission permission, const char* operation, const char** message) {
      const KvCheck asked{sizeof(asked), permission, operation, {}, 1, 0};
      const KvCode code = caller_->check(&asked, message);
      return code == KvCode::ok ? caller_->admission.count_requests(1, message) : code;
    }

    FakeKvCaller* const caller_;
  };

  const FakeAccessRules* const rules_;
  KvService* const kv_;
  Keys keys_{this};

 public:
  FakeKvCaller(const FakeAccessRules* rules, KvService* kv, Loop* loop,
               const KvCredentials& credentials)
      : rules_(rules),
        kv_(kv),
        ranges(&keys_, loop),
        remote_address(credentials.remote_address ? credentials.remote_address : ""),
        is_encrypted(credentials.encrypted != 0),
        has_token_(credentials.has_token != 0),
        token_(text_of(credentials.token)),
        token_name_(text_of(credentials.token_name)) {
    if (credentials.certificate && credentials.certificate->name_count() != 0) {
      identity_ = std::string("cert:") + credentials.certificate->name(0);
    }
    offer(&keys_);
    offer(&admission);
    offer(&batching);
    offer(&ranges);
    offer<KvAccounting>(&superseded_);
    offer<KvQuotaCode>(&superseded_);
    offer<KvRights>(&superseded_);
    offer<KvAudit>(&superseded_);
  }

  Object* query(const char* interface_id) noexcept override {
    Object* own = HandedOut::query(interface_id);
    return own ? own : kv_->query(interface_id);
  }
  KvCode check(const KvCheck* asked, const char** message) noexcept override {
    if (mode() == KvAccessMode::off || asked->permission == KvPermission::none) return KvCode::ok;
    const std::string name = identity();
    const bool is_known = name != "anonymous" && name != "unknown";
    const auto granted = rules_->permissions.find(name);
    const bool has_role = granted != rules_->permissions.end();
    if (asked->permission == KvPermission::connect && (is_known || has_role)) return KvCode::ok;
    if (has_role && granted->second.contains(asked->permission)) return KvCode::ok;
    denials.emplace_back(asked->operation);
    if (mode() == KvAccessMode::audit_only) return KvCode::ok;
    *message = is_known ? "forbidden" : "unauthenticated";
    return static_cast<KvCode>(is_known ? kKvForbidden : kKvUnauthenticated);
  }
  KvAccessMode mode() noexcept override { return rules_->mode; }
  const char* identity() noexcept override {
    if (has_token_) {
      const auto found = rules_->tokens.find(token_);
      const bool is_valid =
          found != rules_->tokens.end() && (token_name_.empty() || token_name_ == found->second);
      identity_ = is_valid ? "token:" + found->second : "unknown";
    }
    return identity_.c_str();
  }

  FakeKvAdmission admission{this};
  FakeKvBatching batching{&admission};
  FakeKvRanges ranges;
  const std::string remote_address;
  const bool is_encrypted;
  std::vector<std::string> denials;  // their operations

 private:
  FakeKvSuperseded superseded_{&admission};
  const bool has_token_;
  const std::string token_, token_name_;
  std::string identity_ = "anonymous";
};

class FakeKvAccess final : public Service<KvAccess> {
 public:
  explicit FakeKvAccess(KvService* kv) : kv_(kv) {}

  KvCaller* sign_in(Loop* loop, const KvCredentials* credentials) noexcept override {
    return &callers.emplace_back(&rules, kv_, loop, *credentials);
  }

  FakeAccessRules rules;
  std::deque<FakeKvCaller> callers;

 private:
  KvService* const kv_;
};

// Makes `kv` the host's service. It must outlive the plugin.
struct FakeKvNode {
  explicit FakeKvNode(FakeHost* host) {
    host->interfaces[KvService::kInterfaceId] = &kv;
    [this](auto*... fakes) { (kv.offer(fakes), ...); }(&access, &budgets, &client_memory, &latency,
                                                       &txns, &leases, &backups, &versioned, &probe,
                                                       &ports);
  }

  FakeKv kv;
  FakeKvAccess access{&kv};
  FakeMemoryBudgets budgets;
  FakeClientMemory client_memory;
  FakeKvLatency latency;
  FakeTxns txns;
  FakeKvLeases leases;
  FakeKvBackups backups;
  FakeKvVersioned versioned;
  FakeKvKeyspaceProbe probe;
  FakeKvKeyspacePorts ports;
};

}  // namespace grey::testkit

#endif  // GREY_TESTKIT_FAKE_KV_ACCESS_H_
