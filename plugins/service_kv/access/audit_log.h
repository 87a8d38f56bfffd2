// Records administrative actions and denials in the node's log and in its own files. It does not
// use Raft, so it works without a quorum, and denied clients cannot cause replicated writes.
#ifndef GREY_SERVICE_KV_AUDIT_LOG_H_
#define GREY_SERVICE_KV_AUDIT_LOG_H_

#include <array>
#include <atomic>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "access/audit_file.h"
#include "access/rate_limiter.h"
#include "grey/glue/plugin.h"
#include "grey/glue/ref.h"
#include "runtime/component.h"

namespace grey::kv {

// Each kind has its own file, so a flood of denials cannot displace actions.
enum class AuditKind : uint8_t { action = 0, denial = 1 };

// Long fields are truncated.
struct AuditEvent {
  AuditKind kind;
  std::string_view identity;
  std::string_view address;
  std::string_view operation;
  std::string_view object;
  std::string_view outcome;
  uint32_t status = 0;  // of an action's response
};

class AuditLog final : public JobComponent {
 public:
  using Lines = std::function<void(Status, const std::vector<std::string>& lines)>;

  explicit AuditLog(Host* host);

  // `listener` gets each event's JSON text on the recording loop, and returns false if it drops it.
  // Set it before any event.
  using Listener = std::function<bool(const std::string& event)>;
  void set_listener(Listener listener) { listener_ = std::move(listener); }

  // Any loop.
  void record(const AuditEvent& event);
  // The last `count` events of each of `kinds`, including all recorded so far. On loop 0, as
  // `done`.
  void read(std::vector<AuditKind> kinds, size_t count, Lines done);
  void set_topology(const std::shared_ptr<const Topology>& topology) override;
  void stop(Stopped stopped) override;

 private:
  struct Reading {
    std::vector<AuditKind> kinds;
    size_t count;
    Lines done;
  };

  bool admit_denial(std::string_view identity, uint64_t* suppressed);
  bool has_work();
  Async<> work();
  // These two run on a worker.
  Status write_queued();
  Status read_files(const Reading& reading, std::vector<std::string>* lines);

  Host* const host_;
  std::string node_id_;
  Listener listener_;
  Ref<Instrument> dropped_;
  RateBuckets denial_rates_;
  std::atomic<bool> stores_{false};  // the cluster's feature level allows the files

  std::mutex mutex_;
  std::array<std::vector<std::string>, 2> queued_;           // by kind
  std::map<std::string, uint64_t, std::less<>> suppressed_;  // by identity, since its last record
  bool closed_ = false;

  // On loop 0, or on the one worker while `working_`.
  std::array<AuditFile, 2> files_;
  std::deque<Reading> readings_;
  bool working_ = false;
  bool failing_ = false;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_AUDIT_LOG_H_
