#include "reserved/stray_rename.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "grey/common/reserved_keys.h"
#include "shard/command.h"
#include "shard/versioned/keyspace_keys.h"

namespace grey::kv {
namespace {

// Each holds a value, which no client's account covers.
constexpr uint32_t kConcurrentRenames = 4;

class StrayRenameJob final : public std::enable_shared_from_this<StrayRenameJob> {
 public:
  StrayRenameJob(Router* router, StrayKeys keys, uint64_t deadline_ns,
                 std::function<void(RenamedKeys)> done)
      : router_(router),
        waiting_(std::move(keys.revisions)),
        deadline_ns_(deadline_ns),
        done_(std::move(done)) {
    const uint64_t now_ns = router->own_loop()->now_ns();
    pause_ns_ = now_ns + (std::max(deadline_ns, now_ns) - now_ns) / 2;
    result_.next = std::move(keys.next);
  }

  void proceed() {
    while (running_ < kConcurrentRenames && !waiting_.empty() && result_.code == KvCode::ok &&
           (!has_started_ || router_->own_loop()->now_ns() < pause_ns_)) {
      has_started_ = true;
      ++running_;
      const auto next = waiting_.extract(waiting_.begin());
      read_original({next.key(), next.mapped()});
    }
    if (running_ != 0) return;
    if (!waiting_.empty()) result_.next = waiting_.begin()->first;
    done_(std::move(result_));
  }

 private:
  struct Stray {
    std::string key;
    uint64_t revision;
  };

  void read_original(const Stray& stray) {
    get(stray.key, [this, stray](const Operation& original) {
      if (original.code == KvCode::not_found) return end_one();
      if (original.revision != stray.revision) return conflict(stray);
      store_copy(stray, original.value, original.expires_ms);
    });
  }

  void store_copy(const Stray& stray, const Buffer& value, uint64_t ttl_ms) {
    const std::string name = renamed_key(stray.key);
    Command put;
    put.type = CommandType::put;
    put.condition = KvCondition::missing;
    put.key = view_of(name);
    put.value = value.view();
    put.ttl_ms = ttl_ms;
    write(OperationKind::put, put, [this, stray, name, value, ttl_ms](const Operation& stored) {
      if (stored.code == KvCode::ok) return erase_original(stray);
      // An interrupted attempt has left the same value, which does not expire sooner.
      get(name, [this, stray, value, ttl_ms](const Operation& existing) {
        constexpr uint64_t kReadDelayMs = 10'000;
        const bool lasts = existing.expires_ms == 0 ||
                           (ttl_ms != 0 && existing.expires_ms + kReadDelayMs >= ttl_ms);
        const bool is_copy =
            existing.code == KvCode::ok && existing.value.text() == value.text() && lasts;
        is_copy ? erase_original(stray) : conflict(stray);
      });
    });
  }

  void erase_original(const Stray& stray) {
    Command erase;
    erase.type = CommandType::erase;
    erase.condition = KvCondition::revision_is;
    erase.revision = stray.revision;
    erase.key = view_of(stray.key);
    write(OperationKind::erase, erase, [this, stray](const Operation& erased) {
      if (erased.code == KvCode::condition_failed && erased.revision != 0) return conflict(stray);
      ++result_.count;
      end_one();
    });
  }

  void get(const std::string& key, InternalCalls::Done next) {
    const Buffer payload = Buffer::copy_of(data_record_key(key));
    call(OperationKind::get, payload, {payload.data() + 1, key.size()}, std::move(next));
  }

  void write(OperationKind kind, const Command& command, InternalCalls::Done next) {
    const Buffer payload = encode_command(command);
    const uint8_t* key = payload.data() + payload.size() - command.key.size - command.value.size;
    call(kind, payload, {key, command.key.size}, std::move(next));
  }

  // `next` runs only for a result of the shard.
  void call(OperationKind kind, const Buffer& payload, ByteView key, InternalCalls::Done next) {
    InternalCall request{kind, router_->map().group_of(key), payload, deadline_ns_};
    request.key = key;
    router_->calls()->call(std::move(request), [self = shared_from_this(),
                                                next = std::move(next)](const Operation& reply) {
      if (reply.code == KvCode::ok || reply.code == KvCode::not_found ||
          reply.code == KvCode::condition_failed) {
        return next(reply);
      }
      self->result_.code = reply.code;
      self->result_.message = *reply.message != '\0' ? reply.message : usual_message(reply.code);
      self->end_one();
    });
  }

  void conflict(const Stray& stray) {
    result_.conflicts.push_back(stray.key);
    end_one();
  }

  void end_one() {
    --running_;
    proceed();
  }

  Router* const router_;
  std::map<std::string, uint64_t> waiting_;
  const uint64_t deadline_ns_;
  const std::function<void(RenamedKeys)> done_;
  uint64_t pause_ns_;  // from then on, it starts no further key
  uint32_t running_ = 0;
  bool has_started_ = false;
  RenamedKeys result_;
};

}  // namespace

void rename_stray_keys(Router* router, StrayKeys keys, uint64_t deadline_ns,
                       std::function<void(RenamedKeys)> done) {
  std::make_shared<StrayRenameJob>(router, std::move(keys), deadline_ns, std::move(done))
      ->proceed();
}

}  // namespace grey::kv
