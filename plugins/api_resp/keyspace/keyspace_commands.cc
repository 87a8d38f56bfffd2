// SCAN, KEYS and RANDOMKEY.
#include <algorithm>
#include <span>
#include <utility>

#include "call_later.h"
#include "command.h"
#include "grey/common/memory_hold.h"
#include "grey/glue/prefix.h"
#include "keyspace/keyspace_work.h"
#include "keyspace/random_key_search.h"
#include "scan_places.h"
#include "words.h"

namespace grey::resp {
namespace {

constexpr uint32_t kMinScanCount = 100;
constexpr uint32_t kMaxScanCount = 10'000;
constexpr size_t kMaxListedKeys = 100'000;
constexpr uint64_t kMatchedPageBytes = 256 << 10;  // of keys, in one iteration of the event loop
// Every page scans all shards, so KEYS reads long keys in larger pages, and matches those in parts.
constexpr uint64_t kLongKeyBytes = 1 << 10;
constexpr uint64_t kLongKeysPageBytes = 2 << 20;

// Collects the keys that match a pattern.
class KeyMatches {
 public:
  explicit KeyMatches(std::string_view pattern) : pattern_(pattern) {}

  KeyRange range() const {
    const std::string prefix = literal_prefix(pattern_);
    return {prefix, behind_prefix(prefix)};
  }
  // Moves the keys that match.
  void add(std::span<KeyPage::Entry> entries) {
    const Glob glob(pattern_);
    for (KeyPage::Entry& entry : entries) {
      if (!glob.matches(entry.key)) continue;
      bytes_ += entry.key.size();
      keys_.push_back(std::move(entry.key));
    }
  }
  uint64_t held_bytes() const { return bytes_ + keys_.capacity() * sizeof(std::string); }
  bool exceeds(size_t keys, uint64_t bytes) const { return keys_.size() > keys || bytes_ > bytes; }
  void write(Reply* reply) const {
    reply->array(keys_.size());
    for (const std::string& key : keys_) reply->bulk(key);
  }

 private:
  const std::string pattern_;
  std::vector<std::string> keys_;
  uint64_t bytes_ = 0;
};

struct ScanOptions {
  uint64_t cursor = 0;
  std::string_view pattern = "*";
  uint32_t count = kMinScanCount;
  bool wants_strings = true;
};

class ScanWork final : public KeyspaceWork {
 public:
  ScanWork(const Connection& connection, const ScanOptions& options)
      : KeyspaceWork(connection),
        owner_{source().login.identity(), source().database},
        cursor_(options.cursor),
        count_(options.count),
        wants_strings_(options.wants_strings),
        matches_(options.pattern) {}

 private:
  void start() override {
    if (cursor_ == 0) return resume_at("");
    source().context->places->find(
        source().loop, cursor_, owner_,
        [this, self = shared_from_this()](const std::optional<std::string>& key) {
          if (key) return resume_at(*key);
          fail(
              "ERR unknown cursor: it has expired or belongs to another database, identity or "
              "unreachable node; restart with SCAN 0");
        });
  }

  void resume_at(const std::string& key) {
    if (!wants_strings_) return page_read({});
    KeyRange range = matches_.range();
    range.start = std::max(range.start, key);
    read(range, {count_, kMatchedPageBytes});
  }

  void page_read(KeyPage page) override {
    ScanPlaces& places = *source().context->places;
    matches_.add(page.entries);
    reply.array(2);
    reply.bulk(
        std::to_string(page.rest ? places.keep(source().loop, owner_, page.rest->start) : 0));
    matches_.write(&reply);
    finish();
  }

  const ScanOwner owner_;
  const uint64_t cursor_;
  const uint32_t count_;
  const bool wants_strings_;
  KeyMatches matches_;
};

class KeysWork final : public KeyspaceWork {
 public:
  KeysWork(const Connection& connection, std::string_view pattern)
      : KeyspaceWork(connection), matches_(pattern) {}

 private:
  void start() override {
    memory_.open(source().login.memory);
    read(matches_.range(), {kMaxScanCount, kMatchedPageBytes});
  }

  void page_read(KeyPage page) override {
    page_ = std::move(page);
    unmatched_ = page_.entries;
    page_bytes_ = 0;
    for (const KeyPage::Entry& entry : page_.entries) page_bytes_ += entry.key.size();
    match_part();
  }

  void match_part() {
    size_t count = 0;
    for (uint64_t bytes = 0; count < unmatched_.size() && bytes <= kMatchedPageBytes; ++count) {
      bytes += unmatched_[count].key.size();
    }
    matches_.add(unmatched_.first(count));
    unmatched_ = unmatched_.subspan(count);
    const bool has_long_keys = page_bytes_ >= kLongKeyBytes * page_.entries.size();
    if (unmatched_.empty()) page_.entries = std::vector<KeyPage::Entry>();
    // So that the next page waits if memory is scarce.
    memory_.resize(matches_.held_bytes() + (unmatched_.empty() ? 0 : page_bytes_));
    if (unmatched_.empty() && !page_.rest) {
      matches_.write(&reply);
      return finish();
    }
    const uint64_t max_bytes = source().context->settings.most_bytes;
    if (matches_.exceeds(kMaxListedKeys, max_bytes)) {
      return fail("ERR result exceeds " + std::to_string(kMaxListedKeys) + " keys or " +
                  std::to_string(max_bytes) + " bytes; use SCAN");
    }
    if (unmatched_.empty()) {
      const KeyRange rest = *page_.rest;
      return read(rest, {kMaxScanCount, has_long_keys ? kLongKeysPageBytes : kMatchedPageBytes});
    }
    call_later(source().loop, 0,
               [hold = source().context->calls->hold(), this, self = shared_from_this()] {
                 is_cancelled ? fail(kInterrupted) : match_part();
               });
  }

  KeyMatches matches_;
  KeyPage page_;
  uint64_t page_bytes_ = 0;              // of its keys
  std::span<KeyPage::Entry> unmatched_;  // the end of `page_`
  MemoryHold memory_;
};

class RandomKeyWork final : public KeyspaceWork {
 public:
  explicit RandomKeyWork(const Connection& connection)
      : KeyspaceWork(connection),
        search_([random = connection.context->host->random()] { return random->next(); }) {}

 private:
  void start() override { read(search_.range(), search_.limits()); }

  void page_read(KeyPage page) override {
    if (search_.take(page)) return read(search_.range(), search_.limits());
    respond();
  }

  // An overloaded node refuses most pages, so hardly any search would get all that it needs.
  void page_failed(const StoreError& error) override {
    if (error.code == KvCode::busy && search_.key()) return respond();
    fail(error.text);
  }

  void respond() {
    const std::optional<std::string>& key = search_.key();
    key ? reply.bulk(*key) : reply.null();
    finish();
  }

  RandomKeySearch search_;
};

Call keyspace_read(std::shared_ptr<Work> work) {
  Call call;
  call.work = std::move(work);
  call.is_alone = call.reads = true;
  return call;
}

Call refuse_long_pattern(const Connection& connection) {
  return connection.refuse("ERR pattern exceeds " + std::to_string(kMostPattern) + " bytes");
}

}  // namespace

// SCAN cursor [MATCH pattern] [COUNT count] [TYPE type]
Call start_scan(Connection* connection, const Arguments& words) {
  const auto cursor = parse_whole(words[1].text());
  if (!cursor || *cursor < 0) return connection->refuse("ERR invalid cursor");
  ScanOptions options;
  options.cursor = static_cast<uint64_t>(*cursor);
  for (size_t i = 2; i < words.size(); i += 2) {
    if (i + 1 == words.size()) return connection->refuse(kSyntax);
    const std::string option = lower_case(words[i].text());
    const std::string_view value = words[i + 1].text();
    if (option == "match") {
      options.pattern = value;
    } else if (option == "count") {
      const auto count = parse_whole(value);
      if (!count || *count < 1) return connection->refuse(count ? kSyntax : kNotWhole);
      options.count =
          static_cast<uint32_t>(std::clamp<int64_t>(*count, kMinScanCount, kMaxScanCount));
    } else if (option == "type") {
      options.wants_strings = lower_case(value) == "string";
    } else {
      return connection->refuse(kSyntax);
    }
  }
  if (options.pattern.size() > kMostPattern) return refuse_long_pattern(*connection);
  return keyspace_read(std::make_shared<ScanWork>(*connection, options));
}

Call start_keys(Connection* connection, const Arguments& words) {
  if (words[1].size() > kMostPattern) return refuse_long_pattern(*connection);
  return keyspace_read(std::make_shared<KeysWork>(*connection, words[1].text()));
}

Call start_randomkey(Connection* connection, const Arguments& /*words*/) {
  return keyspace_read(std::make_shared<RandomKeyWork>(*connection));
}

}  // namespace grey::resp
