// DBSIZE. The shards count the keys, except where database 0 may have to skip other databases.
#include <memory>
#include <string>
#include <utility>

#include "command.h"
#include "grey/glue/prefix.h"
#include "keyspace/keyspace_work.h"

namespace grey::resp {
namespace {

constexpr uint32_t kFirstDbsizeKeys = 1000;
// The prefixes of all databases lie between these keys.
constexpr char kDatabasesStart[] = "__db1";
constexpr char kDatabasesEnd[] = "__db:";

class DbsizeWork final : public KeyspaceWork, private KvCountDone {
 public:
  using KeyspaceWork::KeyspaceWork;

 private:
  // The first page checks the permission for the whole database, and completes a small one.
  void start() override { read({}, {kFirstDbsizeKeys}); }

  void page_read(KeyPage page) override {
    count_ += page.entries.size();
    if (!page.rest) return section_ended();
    if (std::exchange(is_first_page_, false)) return begin_section(page.rest->start);
    read(*page.rest, {});
  }

  // Dividing the database into sections must not cost the client more of its rate limit.
  void begin_section(const std::string& start) {
    source().login.refund(1);
    section_end_.clear();
    if (!source().ranges()) return read({start, ""}, {});
    if (source().database == 0 && start < kDatabasesEnd) {
      const bool may_hide = start >= kDatabasesStart;
      section_end_ = may_hide ? kDatabasesEnd : kDatabasesStart;
      if (may_hide) return read({start, section_end_}, {});
    }
    const std::string prefix = source().prefix();
    uncounted_ = {prefix + start, section_end_.empty() ? behind_prefix(prefix) : section_end_};
    count_next();
  }

  void section_ended() {
    if (!section_end_.empty()) return begin_section(std::exchange(section_end_, {}));
    reply.number(static_cast<int64_t>(count_));
    finish();
  }

  void count_next() {
    if (is_cancelled) return fail(kInterrupted);
    KvRangeRequest request{};
    request.struct_size = sizeof(request);
    request.consistency = source().stale ? KvConsistency::stale : KvConsistency::linearizable;
    request.start = view_of(uncounted_.start);
    request.end = view_of(uncounted_.end);
    hold_ = source().context->calls->hold();
    counting_ = shared_from_this();
    source().ranges()->count(&request, source().demand, this);
  }

  void counted(const KvCount* count) noexcept override {
    const auto hold = std::move(hold_);
    const auto self = std::move(counting_);
    if (is_cancelled) return fail(kInterrupted);
    if (count->code != KvCode::ok) return fail(error_text(count->code, count->message));
    count_ += count->keys;
    if (count->last.size == 0) return section_ended();
    uncounted_.start = string_of(count->last) + '\0';
    count_next();
  }

  uint64_t count_ = 0;
  bool is_first_page_ = true;
  std::string section_end_;  // empty: the end of the database
  KeyRange uncounted_;       // of the section, as the store names keys
  // These two are set while the service counts.
  std::shared_ptr<void> hold_;
  std::shared_ptr<Work> counting_;
};

}  // namespace

Call start_dbsize(Connection* connection, const Arguments& /*words*/) {
  Call call;
  call.work = std::make_shared<DbsizeWork>(*connection);
  call.is_alone = call.reads = true;
  return call;
}

}  // namespace grey::resp
