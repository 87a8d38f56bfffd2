// FLUSHDB and FLUSHALL: list a page of keys, delete them, and repeat.
#include <algorithm>
#include <utility>

#include "command.h"
#include "grey/common/client_identity.h"
#include "grey/common/kv_audit.h"
#include "keyspace/keyspace_work.h"
#include "words.h"

namespace grey::resp {
namespace {

constexpr uint32_t kFlushStepKeys = 1000;
constexpr uint64_t kFlushStepBytes = 256 << 10;
// A step can exceed a role's rate limit or fill a queue, so `busy` is retried for five seconds
// without progress.
constexpr uint64_t kFlushPauseNs = 100'000'000;
constexpr uint32_t kMaxFlushPauses = 50;
constexpr uint64_t kFlushTurnPollNs = 10'000'000;

class FlushWork final : public KeyspaceWork, private Task {
 public:
  FlushWork(const Connection& connection, uint32_t database)
      : KeyspaceWork(connection, database, false),
        prefix_(source().prefix()),
        audit_(
            source().login.caller.get(), operation(),
            database == kAllDatabases ? "all databases" : "database " + std::to_string(database)) {}

 private:
  const char* operation() const {
    return source().database == kAllDatabases ? "flushall" : "flushdb";
  }

  void start() override {
    const bool all = source().database == kAllDatabases;
    // Roles grant prefixes, so this covers every key. The first listing does the same for reads.
    if (const auto denial = check_permission(source().login.caller.get(), KvPermission::write_key,
                                             operation(), true, prefix_)) {
      const char* hint =
          denial->code == kForbidden ? "; a flush needs it for every key that it could delete" : "";
      return fail(error_text(denial->code, denial->message.c_str()) + hint);
    }
    if (prefix_.empty() && !source().context->settings.allow_flush) {
      return fail(std::string(all ? "ERR FLUSHALL" : "ERR FLUSHDB in database 0") +
                  " is disabled because it would also delete the keys of HTTP clients; set "
                  "plugins.options.resp.allow_flush to true, or keep this application's keys in "
                  "another database (SELECT 1) and use FLUSHDB there");
    }
    step();
  }

  // Simultaneous flushes of a database would each delete every key, so they take turns.
  std::atomic<bool>& turn() const {
    return source().context->databases->flush_turn(source().database);
  }

  void end_turn() {
    if (std::exchange(has_turn_, false)) turn() = false;
  }

  void step() {
    if (is_cancelled) return fail(kInterrupted);
    has_turn_ = has_turn_ || !turn().exchange(true);
    if (!has_turn_) return step_after(kFlushTurnPollNs);
    if (!listed_.empty()) return erase_listed();
    if (rest_) return read(*rest_, {kFlushStepKeys, kFlushStepBytes, reverse_});
    end_turn();
    audit_.end(true);
    reply.simple("OK");
    finish();
  }

  // The range shrinks from both ends in turn. From one end only, the flush would never overtake a
  // fast writer of sequential keys.
  void page_read(KeyPage page) override {
    pauses_ = 0;
    reverse_ = !reverse_;
    rest_ = std::move(page.rest);
    for (const KeyPage::Entry& entry : page.entries) {
      listed_.push_back(Buffer::copy_of(prefix_ + entry.key));
    }
    step();
  }

  void page_failed(const StoreError& error) override {
    error.code == KvCode::busy ? pause_or_fail(error.text) : fail(error.text);
  }

  void erase_listed() {
    has_begun_deleting_ = true;
    audit_.begin_step(rest_.has_value());
    busy_error_.clear();
    const std::vector<Buffer> keys = std::exchange(listed_, {});
    in_flight_ = keys.size();
    KvRequest request{};
    request.struct_size = sizeof(request);
    request.operation = KvOperation::erase;
    for (const Buffer& key : keys) {
      request.key = key.ref();
      source().context->calls->submit(source().loop, source().login.kv, request,
                                      [this, self = shared_from_this(),
                                       key](const KvResponse& response) { erased(key, response); });
    }
  }

  void erased(const Buffer& key, const KvResponse& response) {
    audit_.count(response.code);
    if (is_expected(response.code)) {
      pauses_ = 0;
    } else if (response.code == KvCode::busy) {
      listed_.push_back(key);
      busy_error_ = error_text(response.code, response.message);
    } else {
      error_ = error_text(response.code, response.message);
    }
    if (--in_flight_ != 0) return;
    if (!error_.empty()) return fail(error_);
    busy_error_.empty() ? step() : pause_or_fail(busy_error_);
  }

  void pause_or_fail(std::string_view error) {
    if (++pauses_ > kMaxFlushPauses) return fail(error);
    end_turn();
    step_after(kFlushPauseNs);
  }

  void step_after(uint64_t delay_ns) {
    if (!timer_) timer_ = Ref<Timer>::adopt(source().loop->make_timer(this));
    timer_->arm(source().loop->now_ns() + delay_ns);
  }

  void run() noexcept override {
    const auto self = shared_from_this();
    step();
  }

  // The service's message is about one request, and may say that nothing was changed.
  void fail(std::string_view error) override {
    std::string text(error);
    if (has_begun_deleting_) {
      text.insert(text.find(' '), " flush incomplete, some keys may have been deleted; last step:");
    }
    end_turn();
    audit_.end(false);
    KeyspaceWork::fail(text);
  }

  const std::string prefix_;
  BulkDeleteAudit audit_;
  std::optional<KeyRange> rest_ = KeyRange{};
  bool reverse_ = false;
  std::vector<Buffer> listed_;  // stored keys that wait for their delete
  size_t in_flight_ = 0;
  bool has_turn_ = false;
  bool has_begun_deleting_ = false;
  uint32_t pauses_ = 0;  // since the last progress
  std::string error_;
  std::string busy_error_;
  Ref<Timer> timer_;
};

}  // namespace

// FLUSHDB|FLUSHALL [ASYNC|SYNC]. Both modes reply when the keys are gone.
Call start_flush(Connection* connection, const Arguments& words) {
  const std::string mode = words.size() == 1 ? "sync" : lower_case(words[1].text());
  if (words.size() > 2 || (mode != "sync" && mode != "async")) return connection->refuse(kSyntax);
  const bool all = lower_case(words[0].text()) == "flushall";
  Call call;
  call.work = std::make_shared<FlushWork>(*connection, all ? kAllDatabases : connection->database);
  call.is_alone = call.changes = true;
  return call;
}

}  // namespace grey::resp
