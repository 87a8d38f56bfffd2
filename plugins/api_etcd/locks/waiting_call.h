// A call that reads the keyspace, and then watches it until it must read again. It outlasts leader
// changes, compactions and overload, because it can always start again with a read.
#ifndef GREY_PLUGINS_API_ETCD_LOCKS_WAITING_CALL_H_
#define GREY_PLUGINS_API_ETCD_LOCKS_WAITING_CALL_H_

#include <cstdint>
#include <list>
#include <span>
#include <string_view>

#include "locks/candidate_call.h"

namespace grey::etcd {

class WaitingCall : public CandidateCall {
 public:
  using CandidateCall::CandidateCall;

  void tick() override;
  void drain() override { fail(server_stopping()); }

 protected:
  using Events = std::span<const KvVersionedEvent>;

  // Submits the read. No watch is open.
  virtual void read() = 0;
  virtual void changed(Events events, const KvKeyspaceStatus& status) = 0;
  virtual void fail(const RpcStatus& status) { finish(status); }
  void closed() override { stop_waiting(); }

  void watch(std::string_view key, std::string_view end, int64_t after);
  // Ends the watches, and any plan to read again.
  void stop_waiting();
  // For an error of a read or a watch.
  void retry_or_fail(KvCode code, const char* message);

 private:
  // Each callback may destroy it, and finish the call.
  struct Watcher final : KvVersionedWatcher {
    void opened(const KvKeyspaceStatus* /*status*/) noexcept override {}
    bool events(const KvVersionedEvent* events, uint64_t count,
                const KvKeyspaceStatus* status) noexcept override;
    void ended(KvCode code, const char* message, const KvKeyspaceStatus* status) noexcept override;

    WaitingCall* call = nullptr;
    Ref<KvVersionedWatch> watch;
  };

  std::list<Watcher> watchers_;
  bool retries_ = false;  // at the first tick from `retry_ns_` on
  uint64_t retry_ns_ = 0;
  uint64_t back_off_ns_ = 0;  // after the next refusal for a limit
};

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_LOCKS_WAITING_CALL_H_
