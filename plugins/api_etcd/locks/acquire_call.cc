// Lock and Campaign: create the candidate's key, and wait until no older one is left.
#include <algorithm>
#include <array>
#include <utility>

#include "locks/candidates.h"
#include "locks/lock_calls.h"
#include "locks/waiting_call.h"

namespace grey::etcd {

namespace {

using Verb = KvVersionedVerb;

// Deletes the key of a candidate that has stopped waiting, also after its client has gone. If that
// fails, the key stays until its lease ends. Deletes itself.
//
// Each call writes the key, also if it exists, and only that version is deleted. A client that has
// repeated its call meanwhile would otherwise lose a lock that it believes to own.
class Withdrawal final : private KvVersionedDone {
 public:
  Withdrawal(CallSetting setting, std::string keyspace, std::string key, int64_t revision,
             std::function<void()> ended)
      : setting_(std::move(setting)),
        keyspace_(std::move(keyspace)),
        key_(std::move(key)),
        revision_(revision),
        deadline_ns_(setting_.loop->now_ns() + setting_.timeout_ns),
        ended_(std::move(ended)) {}

  void submit() {
    KvVersionedOperation is_unchanged = was_created_at(key_, revision_);
    is_unchanged.field = KvVersionedField::mod_revision;
    const std::array operations = {txn_operation(1, 1), is_unchanged,
                                   operation_on(Verb::erase, key_)};
    const KvVersionedRequest request{sizeof(request),    kKvReleasesLock,
                                     view_of(keyspace_), operations.data(),
                                     operations.size(),  KvConsistency::linearizable,
                                     deadline_ns_};
    ++setting_.load->requests;
    setting_.caller.keyspaces->submit(setting_.loop, &request, this);
  }

 private:
  // It does not try beyond its deadline, because the client's next call would reuse the key.
  void done(const KvVersionedResponse* response) noexcept override {
    --setting_.load->requests;
    if (response->code == KvCode::unknown_outcome && setting_.loop->now_ns() < deadline_ns_ &&
        retries_-- != 0) {
      return submit();
    }
    const std::unique_ptr<Withdrawal> self(this);
    if (ended_) ended_();
  }

  const CallSetting setting_;
  const std::string keyspace_;
  const std::string key_;
  const int64_t revision_;
  const uint64_t deadline_ns_;
  const std::function<void()> ended_;
  uint32_t retries_ = 2;
};

// From a response that ends with a range of the candidate's key, and one of another candidate's.
struct Position {
  explicit Position(const KvVersionedResponse& response) {
    const std::span ranges = std::span(response.results, response.result_count).last(2);
    if (ranges[0].item_count != 0) revision = ranges[0].items->create_revision;
    if (ranges[1].item_count != 0 && ranges[1].items->create_revision < revision) {
      older = ranges[1].items;
    }
  }

  int64_t revision = 0;  // that created its key; 0: the key is missing
  const KvVersionedItem* older = nullptr;
};

class AcquireCall : public WaitingCall {
 public:
  using WaitingCall::WaitingCall;

  // Whether it has a key is not known until it has entered.
  void drain() final {
    is_draining_ = true;
    if (phase_ != Phase::entering) fail(server_stopping());
  }

 protected:
  void acquire(std::string_view name, int64_t lease, std::string_view value) {
    keyspace_ = endpoint().keyspace;
    candidates_ = Candidates(name);
    if (!enqueue(kCopiesOfName * name.size())) return;
    with_lease(lease, value,
               [this](int64_t granted, std::string_view kept) { enter(granted, kept); });
  }

  virtual void respond_as_owner(const KvKeyspaceStatus& status) = 0;
  virtual RpcStatus key_lost() const = 0;

  Candidates candidates_;
  std::string key_;
  int64_t lease_ = 0;
  int64_t revision_ = 0;  // that created the key

 private:
  static constexpr uint64_t kCopiesOfName = 3;

  enum class Phase : uint8_t { idle, entering, waiting, done };

  void enter(int64_t lease, std::string_view value) {
    lease_ = lease;
    key_ = candidates_.key_of(lease);
    phase_ = Phase::entering;
    // A candidate whose key exists keeps its place.
    const std::array operations = {txn_operation(0, 3), put_operation(key_, value, lease),
                                   operation_on(Verb::range, key_, kKvKeysOnly),
                                   candidates_.read_owner(kKvKeysOnly)};
    submit(operations, KvConsistency::linearizable, [this](const KvVersionedResponse& response) {
      phase_ = Phase::done;
      if (has_failed(response)) return;
      endpoint().note_write(setting().loop->now_ns());
      const Position position(response);
      revision_ = position.revision;
      written_at_ = response.status.revision;
      if (!position.older) return respond_as_owner(response.status);
      phase_ = Phase::waiting;
      is_draining_ ? fail(server_stopping()) : read();
    });
  }

  // An owner that only repeats its call keeps what it has.
  void abandoned(const KvVersionedResponse& response) final {
    if (phase_ != Phase::entering || response.code != KvCode::ok) return;
    const Position position(response);
    written_at_ = response.status.revision;
    if (position.revision == written_at_ || position.older) withdraw(nullptr);
  }

  // Each candidate watches only its predecessor, so a release wakes one of them.
  void read() final {
    const std::array operations = {txn_operation(0, 2),
                                   operation_on(Verb::range, key_, kKvKeysOnly),
                                   candidates_.read_predecessor(revision_)};
    submit(operations, KvConsistency::linearizable, [this](const KvVersionedResponse& response) {
      if (phase_ != Phase::waiting) return;
      if (response.code != KvCode::ok) return retry_or_fail(response.code, response.message);
      const Position position(response);
      if (position.revision == revision_ && position.older) {
        watch(text_of(position.older->key), "", response.status.revision);
        return watch(key_, "", response.status.revision);
      }
      phase_ = Phase::done;
      position.revision == revision_ ? respond_as_owner(response.status) : finish(key_lost());
    });
  }

  void changed(Events events, const KvKeyspaceStatus& /*status*/) final {
    const auto is_deletion = [](const KvVersionedEvent& event) { return event.item.version == 0; };
    if (std::ranges::none_of(events, is_deletion)) return;
    stop_waiting();
    read();
  }

  // The key goes first. Otherwise a client that repeats the call could find it, and then lose it.
  void fail(const RpcStatus& status) final {
    if (phase_ == Phase::idle) return finish(status);
    if (phase_ != Phase::waiting) return;
    withdraw([this, alive = shared_from_this(), status] { finish(status); });
  }

  void closed() final {
    if (phase_ == Phase::waiting) withdraw(nullptr);
  }

  void withdraw(std::function<void()> ended) {
    phase_ = Phase::done;
    stop_waiting();
    (new Withdrawal(setting(), keyspace_, key_, written_at_, std::move(ended)))->submit();
  }

  std::string keyspace_;  // the endpoint is not valid once the call is closed
  int64_t written_at_ = 0;
  Phase phase_ = Phase::idle;
  bool is_draining_ = false;
};

class LockCall final : public AcquireCall {
 public:
  using AcquireCall::AcquireCall;

 private:
  void serve(std::string_view request) override {
    const MessageView<Message::lock_request> view(request);
    if (!view.is_valid()) return finish(malformed_request());
    acquire(view.bytes("name"), view.integer("lease"), "");
  }

  void respond_as_owner(const KvKeyspaceStatus& status) override {
    std::string message = new_message();
    MessageWriter<Message::lock_response> out(&message);
    write_header(&out, status.revision, status.term);
    out.bytes("key", key_);
    respond(std::move(message));
  }

  RpcStatus key_lost() const override { return {GrpcCode::unknown, "mutex: session is expired"}; }
};

class CampaignCall final : public AcquireCall {
 public:
  using AcquireCall::AcquireCall;

 private:
  void serve(std::string_view request) override {
    const MessageView<Message::campaign_request> view(request);
    if (!view.is_valid()) return finish(malformed_request());
    acquire(view.bytes("name"), view.integer("lease"), view.bytes("value"));
  }

  void respond_as_owner(const KvKeyspaceStatus& status) override {
    std::string message = new_message();
    MessageWriter<Message::campaign_response> out(&message);
    write_header(&out, status.revision, status.term);
    {
      MessageWriter<Message::leader_key> leader(&out, "leader");
      leader.bytes("name", candidates_.name());
      leader.bytes("key", key_);
      leader.integer("rev", revision_);
      leader.integer("lease", lease_);
    }
    respond(std::move(message));
  }

  RpcStatus key_lost() const override { return not_leader(); }
};

}  // namespace

constexpr MakeCall kMakeLock = make_call<LockCall>;
constexpr MakeCall kMakeCampaign = make_call<CampaignCall>;

}  // namespace grey::etcd
