#include "import/record_filter.h"

#include <string>

#include "grey/common/reserved_keys.h"
#include "import/capacity.h"
#include "import/key_reader.h"
#include "import/leased_keys.h"
#include "import/namespaces.h"

namespace greyctl {
namespace {

constexpr size_t kDefaultKeyLimit = 32 << 10;
constexpr size_t kDefaultValueLimit = 8 << 20;
// The API allows 366 days for each of the 100 years. A shortened TTL leaves a margin, because a
// leader change can lengthen it.
constexpr uint64_t kHundredDaysMs = uint64_t{100} * 24 * 3'600'000;
constexpr uint64_t kLongestTtlMs = 366 * kHundredDaysMs;
constexpr uint64_t kShortenedTtlMs = 365 * kHundredDaysMs;

}  // namespace

bool RecordFilter::admit(ImportRecord* record) {
  if (!record->key.starts_with(options_.prefix)) return false;
  if (record->is_of_keyspace) {
    ++keyspace_keys_;
    return false;
  }
  if (is_lock_key(record->key, record->ttl_ms)) {
    ++lock_keys_;
    return false;
  }
  const bool was_marker = is_namespace_marker(record->key, record->value);
  record->key.replace(0, options_.prefix.size(), options_.destination);
  if (was_marker && !is_namespace_marker(record->key, record->value)) {
    ++markers_;
    return false;
  }
  if (record->key.empty() || is_lock_key(record->key, record->ttl_ms)) {
    ++(record->key.empty() ? empty_keys_ : lock_keys_);
    return false;
  }
  const bool is_reserved = grey::is_keyspace_key(record->key);
  if (is_reserved && !admit_reserved(record)) return false;
  check_new_name(*record, is_reserved);
  if (record->ttl_ms > kLongestTtlMs) {
    record->ttl_ms = kShortenedTtlMs;
    ++shortened_ttls_;
  }
  return !options_.dry_run || check_default_limits(*record);
}

bool RecordFilter::admit_reserved(ImportRecord* record) {
  if (options_.rename_reserved) {
    record->key = grey::renamed_key(record->key);
    ++renamed_keys_;
    return true;
  }
  if (!cluster_reserves(record->key)) return true;
  const std::string problem = record_text(*record) +
                              ": the etcd API reserves this prefix; pass --rename-reserved to "
                              "import such keys under " +
                              std::string(grey::kRenamedKeysBegin);
  if (!options_.skip_invalid) throw SourceError(problem);
  report_.skip_invalid(problem);
  return false;
}

void RecordFilter::check_new_name(const ImportRecord& record, bool is_renamed) {
  if (!options_.rename_reserved || !record.key.starts_with(grey::kRenamedKeysBegin)) return;
  if (new_names_.emplace(record.key, is_renamed).first->second == is_renamed) return;
  throw SourceError(record_text(record) +
                    ": --rename-reserved would give two keys of the input this name; import the "
                    "reserved keys with --prefix '__keyspace__/' --into PREFIX instead");
}

// That depends on the feature level. Unlike asking for it, a read needs no further permission.
bool RecordFilter::cluster_reserves(const std::string& key) {
  if (api_ != nullptr && !cluster_reserves_) {
    read_keys(*api_, {key}, [this](size_t, const KeyState& state) {
      const std::string_view message = state.refusal ? state.refusal->what() : "";
      cluster_reserves_ = message.find("versioned keyspaces") != std::string_view::npos;
    });
  }
  return cluster_reserves_.value_or(true);
}

bool RecordFilter::check_default_limits(const ImportRecord& record) {
  std::string problem;
  if (record.key.size() > kDefaultKeyLimit) {
    problem = "the key is too large: it has " + std::to_string(record.key.size()) +
              " bytes, and limits.key is 32 KiB by default";
  } else if (record.value.size() > kDefaultValueLimit) {
    problem = "the value is too large: it has " + std::to_string(record.value.size()) +
              " bytes, and limits.value is 8 MiB by default";
  } else {
    return true;
  }
  // ImportCheck applies the real limits, if the cluster reports them.
  if (!has_real_limits_) has_real_limits_ = api_ != nullptr && !fetch_capacity(*api_).is_null();
  if (*has_real_limits_) return true;
  if (options_.skip_invalid) {
    report_.skip_invalid(record_text(record) + ": " + problem);
    return false;
  }
  report_.warn_about_record(record_text(record) + ": " + problem);
  ++oversized_;
  return true;
}

void RecordFilter::finish() {
  report_.skip(lock_keys_, "of locks or elections, which belong to a contender's lease");
  report_.skip(keyspace_keys_, "of etcd keyspaces, which greyctl etcd keyspace restore restores");
  report_.skip(markers_, "that only reserve a prefix at the source, such as a Redis database's");
  report_.skip(empty_keys_, "that --into would make empty");
  if (renamed_keys_ > 0) {
    report_.warn("renamed " + keys_text(renamed_keys_) + " from " +
                 std::string(grey::kKeyspacesBegin) + " to " +
                 std::string(grey::kRenamedKeysBegin));
  }
  if (shortened_ttls_ > 0) {
    report_.warn("shortened the TTL of " + keys_text(shortened_ttls_) +
                 " to the limit of 100 years");
  }
}

}  // namespace greyctl
