#include <cstring>

#include "grey/glue/plugin.h"
#include "grey/kv_txn.h"
#include "restore/restored_keys.h"
#include "shard/shard_clock.h"
#include "shard/value_record.h"
#include "sim_daemon.h"

namespace grey::sim {
namespace {

using Answer = std::function<void(ClientAnswer)>;
using testkit::kSecondNs;

constexpr uint64_t kReadTimeoutNs = 2 * kSecondNs;
// More than a follower waits for the confirmation of a read before it asks the leader.
constexpr uint64_t kServeTimeoutNs = 2800 * testkit::kMillisecondNs;

uint32_t group_of(const std::string& key) {
  return static_cast<uint32_t>(hash_of(view_of(key)) % kRegisterGroups);
}

std::string text_of_value(uint64_t value) {
  return "v" + std::to_string(value);
}

// One register command on its way; deletes itself.
class Proposing final : public RegisterProposal {
 public:
  Proposing(testkit::SimProcess* process, uint32_t group, Buffer payload, RaftJudge* judge,
            Answer answer)
      : process_(process),
        group_(group),
        payload_(std::move(payload)),
        judge_(judge),
        answer_(std::move(answer)) {}

  void resolved(ProposalOutcome outcome, Status, uint64_t index) noexcept override {
    ClientAnswer answer;
    switch (outcome) {
      case ProposalOutcome::committed:
        // The judge was not shown what a crashing process applied.
        if (!process_->doomed()) judge_->acknowledged(group_, index, hash_of(payload_.view()));
        answer.kind = mismatch ? ClientAnswer::Kind::mismatch : ClientAnswer::Kind::done;
        break;
      case ProposalOutcome::not_proposed:
      case ProposalOutcome::lost:
        answer.kind = ClientAnswer::Kind::not_done;
        break;
      case ProposalOutcome::unknown:
        break;
    }
    answer_(answer);
    delete this;
  }

 private:
  testkit::SimProcess* process_;
  const uint32_t group_;
  const Buffer payload_;
  RaftJudge* judge_;
  Answer answer_;
};

class Reading final : public ReadDone {
 public:
  explicit Reading(std::function<void(Status)> done) : done_(std::move(done)) {}
  void readable(Status status) noexcept override {
    done_(status);
    delete this;
  }

 private:
  std::function<void(Status)> done_;
};

class Submitting final : public KvDone {
 public:
  Submitting(OpKind kind, Answer answer) : kind_(kind), answer_(std::move(answer)) {}

  void done(const KvResponse* response) noexcept override {
    ClientAnswer answer;
    answer.revision = response->revision;
    answer.message = response->message;
    switch (response->code) {
      case KvCode::ok:
        answer.kind = ClientAnswer::Kind::done;
        if (kind_ == OpKind::get) {
          answer.value =
              std::strtoull(string_of(view_of(response->value)).c_str() + 1, nullptr, 10);
        }
        break;
      case KvCode::not_found:  // of a get, or of an erase of what was not there
        answer.kind = ClientAnswer::Kind::done;
        answer.revision = 0;
        break;
      case KvCode::condition_failed:
        answer.kind = ClientAnswer::Kind::mismatch;
        break;
      case KvCode::unknown_outcome:
      case KvCode::internal:
        break;
      case KvCode::session_expired:
        answer.kind = ClientAnswer::Kind::forgotten;
        break;
      default:
        answer.kind = ClientAnswer::Kind::not_done;
    }
    answer_(answer);
    delete this;
  }

 private:
  const OpKind kind_;
  Answer answer_;
};

// A put by the other ways that lead to the same value.
class Transacting final : public KvTxnDone {
 public:
  explicit Transacting(Answer answer) : answer_(std::move(answer)) {}

  void submit(KvTxns* txns, Loop* loop, const KvRequest& put, bool appends) {
    const uint32_t flags =
        put.condition == KvCondition::missing ? uint32_t{kOnlyIfMissing} : uint32_t{0};
    const KvTxnOperation put_and_touch[] = {
        {KvTxnVerb::put, flags, 0, {}, put.key, put.value},
        {KvTxnVerb::touch, kOnlyIfLasting, put.ttl_ms, {}, put.key, {}}};
    const KvTxnOperation erase_and_append[] = {
        {KvTxnVerb::erase, 0, 0, {}, put.key, {}},
        {KvTxnVerb::append, kKeepTtl, put.ttl_ms, {}, put.key, put.value}};
    KvTxnRequest request{};
    request.struct_size = sizeof(request);
    request.deadline_ns = put.deadline_ns;
    request.then_operations = appends ? erase_and_append : put_and_touch;
    // What was not put is not touched.
    request.then_count = appends || (flags == 0 && put.ttl_ms != 0) ? 2 : 1;
    decides_ = appends ? 1 : 0;
    txns->submit(loop, &request, this);
  }

  void done(KvCode code, const char* message, uint32_t, const KvTxnResult* results,
            uint32_t) noexcept override {
    ClientAnswer answer;
    if (message) answer.message = message;
    if (code == KvCode::ok) {
      answer.revision = results[decides_].revision;
      answer.kind = results[decides_].code == KvCode::ok ? ClientAnswer::Kind::done
                                                         : ClientAnswer::Kind::mismatch;
    } else if (code != KvCode::unknown_outcome && code != KvCode::internal) {
      answer.kind = ClientAnswer::Kind::not_done;
    }
    answer_(answer);
    delete this;
  }

 private:
  Answer answer_;
  uint32_t decides_ = 0;  // the operation that writes
};

class Acting final : public KvDocumentDone {
 public:
  explicit Acting(std::function<void(uint32_t, std::string)> done) : done_(std::move(done)) {}
  void done(uint32_t http_status, ByteView json) noexcept override {
    done_(http_status, string_of(json));
    delete this;
  }

 private:
  std::function<void(uint32_t, std::string)> done_;
};

// Deletes itself.
class Listing final : public KvRangeDone {
 public:
  Listing(std::string start, std::string end, SimDaemon::ListDone done)
      : start_(std::move(start)), end_(std::move(end)), done_(std::move(done)) {}

  void submit(KvService* service, Loop* loop) {
    KvRangeRequest request{};
    request.struct_size = sizeof(request);
    request.start = view_of(start_);
    request.end = view_of(end_);
    request.limit = 10'000;
    request.keys_only = 1;
    request.max_bytes = 1 << 20;
    request.deadline_ns = loop->now_ns() + kServeTimeoutNs;
    service->submit_range(loop, &request, this);
  }

  void done(KvCode code, const char*, const KvItem* items, uint32_t count, bool more,
            uint64_t) noexcept override {
    std::set<std::string> keys;
    for (uint32_t i = 0; i < count; ++i) keys.insert(string_of(items[i].key));
    if (code == KvCode::ok && !more) done_(keys);
    delete this;
  }

 private:
  const std::string start_;
  const std::string end_;
  SimDaemon::ListDone done_;
};

class Hashing final : public ScanDone {
 public:
  explicit Hashing(SimDaemon::StateDone done) : done_(std::move(done)) {}
  void page(Status status, const ScanItem* items, uint32_t count, bool) noexcept override {
    uint64_t hash = static_cast<uint64_t>(status.code) + count;
    bool expires = false;
    for (uint32_t i = 0; i < count; ++i) {
      kv::DueKey timer;
      kv::ValueRecord record;
      const bool is_data = items[i].key.data[0] == kv::kDataPrefix;
      const bool timed = is_data && kv::decode_value_record(items[i].value, &record).ok() &&
                         record.expires_ms != 0;
      // Leases, their key index and their count.
      const bool leased = !is_data && items[i].key.data[1] >> 4 == 5;
      expires = expires || timed || leased || kv::decode_timer_key(items[i].key, &timer);
      // Only replicas that were built from a snapshot store the real revision of such a key.
      const bool is_restored = text_of(items[i].key).substr(1).starts_with(kRestoredKeysPrefix);
      const ByteView content = is_data && is_restored ? record.value : items[i].value;
      hash = (hash * 31 + hash_of(items[i].key)) * 31 + hash_of(content);
    }
    done_(hash, expires);
    delete this;
  }

 private:
  SimDaemon::StateDone done_;
};

}  // namespace

void SimDaemon::serve(const ClientRequest& request, Answer answer) {
  // What a crashing process still says, nobody hears.
  const auto guarded = [this, answer = std::move(answer)](ClientAnswer result) {
    if (!process_->doomed()) answer(result);
  };
  if (!serving_) return guarded({ClientAnswer::Kind::not_done, 0, 0});
  if (options_.target == Target::kv) return serve_kv(request, guarded);
  serve_registers(request, guarded);
}

void SimDaemon::serve_registers(const ClientRequest& request, Answer answer) {
  const uint32_t number = group_of(request.key);
  testkit::SimLoop* loop = process_->loop(spy_->loop_of(number));
  loop->enqueue([this, number, request, answer] {
    if (stopping_) return answer({ClientAnswer::Kind::not_done, 0, 0});
    Group* group = groups_[number].get();
    if (!group) return answer({ClientAnswer::Kind::not_done, 0, 0});
    if (request.kind == OpKind::get) {
      RegisterMachine* machine = machines_[number].get();
      group->read_index(kReadTimeoutNs, new Reading([machine, request, answer](Status status) {
                          ClientAnswer result;
                          result.kind =
                              status.ok() ? ClientAnswer::Kind::done : ClientAnswer::Kind::not_done;
                          if (status.ok()) result.value = machine->value_of(request.key);
                          answer(result);
                        }));
      return;
    }
    RegisterCommand command = {request.kind, request.key, request.value, request.expected, {}};
    command.padding.assign(process_->world()->random().below(1200), 'x');
    const Buffer payload = Buffer::copy_of(encode(command));
    const BufferRef ref = payload.ref();
    group->propose(&ref, new Proposing(process_, number, payload, judges_.raft, answer));
  });
}

void SimDaemon::serve_kv(const ClientRequest& request, Answer answer) {
  const auto index =
      static_cast<uint32_t>(process_->world()->random().below(process_->loop_count()));
  testkit::SimLoop* loop = process_->loop(request.pipeline_loop.value_or(index));
  loop->enqueue([this, loop, request, answer] {
    if (stopping_) return answer({ClientAnswer::Kind::not_done, 0, 0});
    const Buffer key = Buffer::copy_of(request.key);
    testkit::SimRandom& random = process_->world()->random();
    const Buffer value =
        Buffer::copy_of(text_of_value(request.value) + std::string(request.padding, 'x'));
    KvRequest out = {};
    out.struct_size = sizeof(out);
    out.operation = request.kind == OpKind::get     ? KvOperation::get
                    : request.kind == OpKind::erase ? KvOperation::erase
                                                    : KvOperation::put;
    out.consistency = KvConsistency::linearizable;
    if (request.kind == OpKind::put_if) {
      out.condition = request.expected == 0 ? KvCondition::missing : KvCondition::revision_is;
      out.revision = request.expected_revision;
    }
    out.deadline_ns = loop->now_ns() + kServeTimeoutNs;
    if (request.serial != 0) {
      out.has_session = 1;
      std::memcpy(out.session_id, &request.client, sizeof(request.client));
      out.serial = request.serial;
    }
    out.key = key.ref();
    if (out.operation == KvOperation::put) out.value = value.ref();
    out.ttl_ms = request.ttl_ms;
    const bool conditional = out.condition != KvCondition::none;
    const bool may_transact = out.operation == KvOperation::put && request.serial == 0 &&
                              out.condition != KvCondition::revision_is &&
                              !(conditional && request.ttl_ms != 0);
    if (may_transact && !request.pipeline_loop && random.chance(20)) {
      const Ref<KvTxns> txns = query_interface<KvTxns>(kv_.get());
      return (new Transacting(answer))
          ->submit(txns.get(), loop, out, !conditional && random.chance(50));
    }
    kv_->submit(loop, &out, new Submitting(request.kind, answer));
  });
}

void SimDaemon::act(const std::string& verb, const std::string& arguments, uint64_t timeout_ns,
                    std::function<void(uint32_t, std::string)> done) {
  testkit::SimLoop* loop = process_->loop(0);
  loop->enqueue([this, loop, verb, arguments, timeout_ns, done = std::move(done)] {
    const auto guarded = [this, done](uint32_t http_status, const std::string& json) {
      if (!process_->doomed()) done(http_status, json);
    };
    if (stopping_ || !kv_) return guarded(503, "not serving");
    kv_->act(loop, verb.c_str(), view_of(arguments), loop->now_ns() + timeout_ns,
             new Acting(guarded));
  });
}

void SimDaemon::document(const std::string& name, std::function<void(uint32_t, std::string)> done) {
  testkit::SimLoop* loop = process_->loop(0);
  loop->enqueue([this, loop, name, done = std::move(done)] {
    if (stopping_ || !kv_) return done(503, "not serving");
    kv_->document(loop, name.c_str(), new Acting(done));
  });
}

void SimDaemon::list(const std::string& start, const std::string& end, ListDone done) {
  testkit::SimLoop* loop = process_->loop(0);
  loop->enqueue([this, loop, start, end, done = std::move(done)] {
    const auto guarded = [this, done](const std::set<std::string>& keys) {
      if (!process_->doomed()) done(keys);
    };
    if (serving_) (new Listing(start, end, guarded))->submit(kv_.get(), loop);
  });
}

void SimDaemon::on_service(std::function<void(Loop*, KvService*)> function) {
  const uint64_t index = process_->world()->random().below(process_->loop_count());
  testkit::SimLoop* loop = process_->loop(static_cast<uint32_t>(index));
  loop->enqueue([this, loop, function = std::move(function)] {
    function(loop, serving_ ? kv_.get() : nullptr);
  });
}

void SimDaemon::hash_state(uint32_t group, StateDone done) {
  testkit::SimLoop* loop = process_->loop(spy_->loop_of(group));
  loop->enqueue([this, loop, group, done] {
    if (options_.target == Target::registers) return done(machines_[group]->state_hash(), false);
    ScanRequest request = {};
    request.struct_size = sizeof(request);
    request.partition = group;
    request.max_items = UINT32_MAX;
    request.max_bytes = UINT64_MAX;
    storage_->submit_scan(loop, &request, new Hashing(done));
  });
}

}  // namespace grey::sim
