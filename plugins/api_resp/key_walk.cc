#include "key_walk.h"

#include <algorithm>
#include <bitset>
#include <memory>
#include <span>
#include <utility>

#include "grey/glue/prefix.h"
#include "plan.h"

namespace grey::resp {
namespace {

// The databases' prefixes are neighbours, so the read after a skipped one is often discarded too.
constexpr uint32_t kKeysAfterSkip = 100;

class PageRead final : public std::enable_shared_from_this<PageRead>, private KvRangeDone {
 public:
  PageRead(KeySource source, const KeyRange& range, const PageLimits& limits,
           std::function<void(KeyPage)> done)
      : hold_(source.context->calls->hold()),
        source_(std::move(source)),
        prefix_(source_.prefix()),
        limits_(limits),
        done_(std::move(done)),
        range_{prefix_ + range.start,
               range.end.empty() ? behind_prefix(prefix_) : prefix_ + range.end} {
    if (!prefix_.empty() && range.start.empty()) range_.start += '\0';  // after the marker
  }

  void read(uint32_t keys) {
    KvRangeRequest request{};
    request.struct_size = sizeof(request);
    request.consistency = source_.stale ? KvConsistency::stale : KvConsistency::linearizable;
    request.start = view_of(range_.start);
    request.end = view_of(range_.end);
    request.limit = keys;
    request.reverse = limits_.reverse ? 1 : 0;
    request.keys_only = 1;
    request.max_bytes = limits_.bytes - bytes_;
    request.deadline_ns = limits_.deadline_ns;
    reading_ = shared_from_this();
    if (const auto ranges = source_.ranges()) return ranges->list(&request, source_.demand, this);
    source_.login.kv->submit_range(source_.loop, &request, this);
  }

 private:
  void done(KvCode code, const char* message, const KvItem* items, uint32_t count, bool more,
            uint64_t /*age_ms*/) noexcept override {
    const auto self = std::move(reading_);
    code == KvCode::ok ? receive({items, count}, more) : fail({code, message});
  }

  void receive(std::span<const KvItem> items, bool more) {
    const bool may_hide = prefix_.empty() && source_.context->is_finalized(source_.loop);
    more_ = more && !items.empty();
    received_.clear();
    received_.reserve(items.size());
    for (const KvItem& item : items) {
      received_.push_back({string_of(item.key), item.expires_ms});
      if (may_hide) unclassified_.set(owner_of(received_.back().key));
    }
    classify(1);
  }

  // The database that hides the key if it is reserved, or 0.
  uint32_t owner_of(const std::string& key) const {
    const uint32_t database = database_of(key);
    return source_.database == kAllDatabases && key != database_prefix(database) ? 0 : database;
  }

  // Another node may have reserved a database at any time, so "unreserved" holds only for keys that
  // were read before the question was asked.
  void classify(uint32_t database) {
    while (database < kDatabases && !unclassified_.test(database)) ++database;
    if (database == kDatabases) return collect();
    unclassified_.reset(database);
    source_.context->databases->inspect(
        source_.loop, database, source_.stale,
        [self = shared_from_this(), database](const auto& error, KvNamespaceState state) {
          if (error) return self->fail(*error);
          self->reserved_.set(database, state == KvNamespaceState::reserved);
          self->classify(database + 1);
        });
  }

  bool is_hidden(const std::string& key) const {
    return reserved_.any() && reserved_.test(owner_of(key));
  }

  void collect() {
    const bool ends_hidden = more_ && is_hidden(received_.back().key);
    if (more_) advance_past(received_.back().key, ends_hidden && source_.database == 0);
    for (KeyPage::Entry& entry : received_) {
      if (is_hidden(entry.key)) continue;
      bytes_ += entry.key.size();
      entry.key.erase(0, prefix_.size());
      page_.entries.push_back(std::move(entry));
    }
    if (!more_ || range_.empty()) return done_(std::move(page_));
    const auto found = static_cast<uint32_t>(page_.entries.size());
    if (ends_hidden && found < limits_.keys && bytes_ < limits_.bytes) {
      return read(std::min(limits_.keys - found, kKeysAfterSkip));
    }
    page_.rest = {range_.start.substr(prefix_.size()),
                  range_.end.starts_with(prefix_) ? range_.end.substr(prefix_.size()) : ""};
    done_(std::move(page_));
  }

  void advance_past(const std::string& key, bool and_its_database) {
    const std::string passed = and_its_database ? database_prefix(database_of(key)) : key;
    if (limits_.reverse) {
      range_.end = passed;
    } else {
      range_.start = and_its_database ? behind_prefix(passed) : passed + '\0';
    }
  }

  void fail(StoreError error) { done_({std::move(error), {}, {}}); }

  const std::shared_ptr<void> hold_;  // first, so that it is released last
  std::shared_ptr<PageRead> reading_;
  const KeySource source_;
  const std::string prefix_;
  const PageLimits limits_;
  const std::function<void(KeyPage)> done_;
  KeyRange range_;  // as the store names keys
  std::vector<KeyPage::Entry> received_;
  bool more_ = false;
  std::bitset<kDatabases> unclassified_;
  std::bitset<kDatabases> reserved_;
  KeyPage page_;
  uint64_t bytes_ = 0;  // of the stored keys of `page_`
};

}  // namespace

void read_keys(const KeySource& source, const KeyRange& range, const PageLimits& limits,
               std::function<void(KeyPage)> done) {
  if (range.empty()) return done({});
  std::make_shared<PageRead>(source, range, limits, std::move(done))->read(limits.keys);
}

}  // namespace grey::resp
