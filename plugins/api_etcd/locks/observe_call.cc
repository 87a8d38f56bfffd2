// Observe: streams the leader of an election, and each value that it proclaims.
#include <utility>

#include "locks/candidates.h"
#include "locks/lock_calls.h"
#include "locks/waiting_call.h"

namespace grey::etcd {

namespace {

class ObserveCall final : public WaitingCall {
 public:
  using WaitingCall::WaitingCall;

  void writable() override {
    if (std::exchange(is_paused_, false)) read();
  }

 private:
  // A larger value is read again, because a read waits for the memory of its result.
  static constexpr uint64_t kCopiedEventBytes = 2 << 10;
  static constexpr uint64_t kCopiesOfName = 2;

  void serve(std::string_view request) override {
    const MessageView<Message::leader_request> view(request);
    if (!view.is_valid()) return finish(malformed_request());
    if (!enqueue(kCopiesOfName * view.bytes("name").size())) return;
    candidates_ = Candidates(view.bytes("name"));
    read();
  }

  void read() override {
    is_paused_ = channel()->is_blocked();
    if (is_paused_) return;
    KvVersionedOperation range = candidates_.read_owner(0);
    range.number = std::exchange(unsent_revision_, 0);
    submit({&range, 1}, KvConsistency::linearizable,
           [this, at = range.number](const KvVersionedResponse& response) { found(at, response); });
  }

  void found(int64_t at, const KvVersionedResponse& response) {
    if (response.code != KvCode::ok) return retry_or_fail(response.code, response.message);
    const int64_t revision = at != 0 ? at : response.status.revision;
    has_leader_ = response.results->item_count != 0;
    if (!has_leader_) return watch(candidates_.start(), candidates_.end(), revision);
    const KvVersionedItem& leader = *response.results->items;
    watch(text_of(leader.key), "", revision);
    announce(leader, revision, response.status.term);
  }

  void changed(Events events, const KvKeyspaceStatus& status) override {
    for (const KvVersionedEvent& event : events) {
      const KvVersionedItem& item = event.item;
      if (item.version == 0 || !has_leader_ || channel()->is_blocked() ||
          item.key.size + item.value.size > kCopiedEventBytes) {
        if (item.version != 0) unsent_revision_ = item.mod_revision;
        stop_waiting();
        return read();
      }
      announce(item, item.mod_revision, status.term);
      if (!is_open()) return;
    }
  }

  // A read after an interruption may find what was sent already.
  void announce(const KvVersionedItem& leader, int64_t revision, uint64_t term) {
    std::pair version(leader.mod_revision, std::hash<std::string_view>()(text_of(leader.key)));
    if (std::exchange(sent_, version) != version) send_leader(leader, revision, term);
  }

  Candidates candidates_;
  int64_t unsent_revision_ = 0;      // of a value that the next read must find; 0: the current one
  std::pair<int64_t, size_t> sent_;  // the last version: its revision and the hash of its key
  bool has_leader_ = false;
  bool is_paused_ = false;  // until the client has read its backlog
};

}  // namespace

constexpr MakeCall kMakeObserve = make_call<ObserveCall>;

}  // namespace grey::etcd
