// The one place that protects the service from its clients' requests. From a Declaration it derives
// the permission, the rate limit, the quotas, the sample, the audit record and the metrics.
#ifndef GREY_SERVICE_KV_ACCESS_ADMISSION_H_
#define GREY_SERVICE_KV_ACCESS_ADMISSION_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "access/client_context.h"
#include "access/declaration.h"
#include "grey/common/memory_hold.h"

namespace grey::kv {

// Follows one request from its arrival to its response, on its client's loop. Only admit() needs
// the client, which may be released before the response.
class RequestAdmission {
 public:
  // `copied_bytes`: of the service's copy of the request, unless the client API charges for that.
  RequestAdmission(ClientContext* client, RequestKind kind, uint64_t copied_bytes = 0);
  RequestAdmission(const RequestAdmission&) = delete;
  RequestAdmission& operator=(const RequestAdmission&) = delete;
  ~RequestAdmission();

  // It also counts for the keyspace of this root or key, which must last until finish().
  void count_for(std::string_view key);
  // Returns why the request may not proceed. Either way, finish() must follow.
  std::optional<Denial> admit(ClientContext* client, const Declaration& declaration);
  // It was admitted, but must end with kQuotaExceeded unless its session has an earlier outcome.
  bool is_over_quota() const { return extras_ && !extras_->quota_message.empty(); }

  // For each audited use, by its index: the keys that it has deleted, or nothing if it has not run.
  using Deleted = std::function<std::optional<uint64_t>(size_t use)>;
  // Records the outcome, and changes it into what the client gets. The message then lives as long
  // as this.
  void finish(KvCode* code, const char** message, const Deleted& deleted = nullptr);

 private:
  struct AuditedUse {
    size_t index;
    const char* operation;
    std::string object;
    bool deletes_keys;
  };
  // What few requests need.
  struct Extras {
    MemoryHold memory;
    std::string quota_message;
    KvCode quota_code = KvCode::no_space;
    std::vector<AuditedUse> audited;
    BulkDeleteLog* log = nullptr;
    std::string identity;
    std::shared_ptr<const Presented> presented;
  };

  bool authorize(ClientContext* client, const Declaration& declaration);
  void check_quotas(const ClientContext& client, const Declaration& declaration);
  void prepare_audit(const ClientContext& client, const Declaration& declaration);
  void audit(KvCode code, const Deleted& deleted) const;
  Extras& extras();

  RequestMetrics* const metrics_;
  Loop* const loop_;
  const uint64_t started_ns_;
  const RequestKind kind_;
  std::string_view keyspace_;
  std::optional<KvCode> refused_as_;  // in the metrics, which know more codes than some clients
  std::unique_ptr<Extras> extras_;
};

// Takes the place of a client's handler, and passes the response on. It then deletes itself.
template <typename Done, typename Response>
class AdmittedRequest final : public RequestAdmission, public Done {
 public:
  AdmittedRequest(ClientContext* client, RequestKind kind, Done* caller)
      : RequestAdmission(client, kind), caller_(caller) {}

  void done(const Response* response) noexcept override {
    const std::unique_ptr<AdmittedRequest> self(this);
    Response passed = *response;
    finish(&passed.code, &passed.message);
    caller_->done(&passed);
  }

 private:
  Done* const caller_;
};

// Admits a watch of the keys, and charges the memory that it keeps until its guard is destroyed.
struct WatchAdmission {
  std::optional<Denial> denial;
  WatchGuard guard;  // unless it is denied
};
// `no_memory` is the code with which the watch's interface refuses too many watches.
WatchAdmission admit_watch(ClientContext* client, RequestKind kind, const KeyUse& keys,
                           uint64_t key_bytes, KvCode no_memory);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ACCESS_ADMISSION_H_
