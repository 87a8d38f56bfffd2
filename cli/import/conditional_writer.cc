#include "import/conditional_writer.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "api_failure.h"
#include "grey/common/base64.h"
#include "import/batch_writer.h"
#include "import/leased_keys.h"
#include "import/namespaces.h"
#include "json_view.h"
#include "verbs/kv_conditions.h"

namespace greyctl {
namespace {

// A transaction has at most 1,024 conditions and operations.
constexpr size_t kKeysPerTransaction = 500;
constexpr size_t kBytesPerTransaction = 512 << 10;
constexpr int kMostConflicts = 5;
// For clock skew and the duration of requests. Too little only causes a rewrite.
constexpr uint64_t kTtlToleranceMs = 5000;

uint64_t ms_since(uint64_t unix_ms) {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  const auto now_ms = static_cast<uint64_t>(now / std::chrono::milliseconds(1));
  return now_ms - std::min(now_ms, unix_ms);
}

// Whether the keys may succeed in smaller groups: the transaction is too large, has a forbidden
// key, or spans shards in a cluster below feature level 3.
bool is_worth_splitting(int status) {
  return status == 400 || status == 403 || status == 409 || status == 413 || status == 501;
}

}  // namespace

void ConditionalWriter::put(ImportRecord record) {
  enqueue(std::move(record), false);
}

void ConditionalWriter::erase(std::string key) {
  ImportRecord record;
  record.key = std::move(key);
  enqueue(std::move(record), true);
}

void ConditionalWriter::enqueue(ImportRecord record, bool is_delete) {
  const size_t bytes = record.key.size() + record.value.size();
  if (pending_.size() >= kKeysPerTransaction || pending_bytes_ + bytes > kBytesPerTransaction) {
    flush();
  }
  pending_bytes_ += bytes;
  Change& change = pending_.emplace_back();
  change.record = std::move(record);
  change.is_delete = is_delete;
}

void ConditionalWriter::flush() {
  std::vector<Change*> changes;
  changes.reserve(pending_.size());
  for (Change& change : pending_) changes.push_back(&change);
  settle(changes);
  pending_.clear();
  pending_bytes_ = 0;
}

void ConditionalWriter::settle(Changes changes) {
  std::vector<Change*> writes;
  read(changes, [&](Change* change, const KeyState& state) {
    if (needs_write(change, state)) writes.push_back(change);
  });
  drop_leased(&writes);
  check_ != nullptr ? plan(writes) : write(writes);
}

void ConditionalWriter::plan(Changes changes) {
  for (const Change* change : changes) {
    check_->require_permission(change->record);
    if (!change->is_delete) {
      if (const std::string problem = check_->size_problem(change->record); !problem.empty()) {
        reject_oversized(problem);
        continue;
      }
      check_->add_put(change->record, change->live_bytes);
    }
    count_applied(*change);
  }
}

// Only the last pass over the records reports those that it skips.
void ConditionalWriter::reject_oversized(const std::string& problem) {
  if (!options_.skip_invalid) throw Failure(kFailed, problem);
  if (check_ == nullptr || options_.dry_run) report_.skip_invalid(problem);
}

// Does not visit a key that --skip-invalid skips.
void ConditionalWriter::read(Changes changes,
                             const std::function<void(Change*, const KeyState&)>& visit) {
  std::vector<std::string> keys;
  keys.reserve(changes.size());
  for (const Change* change : changes) keys.push_back(change->record.key);
  read_keys(api_, keys, [&](size_t index, const KeyState& state) {
    if (!state.refusal) return visit(changes[index], state);
    const std::string problem = record_text(changes[index]->record) + ": " + state.refusal->what();
    if (!state.is_too_long) throw Failure(kFailed, problem);
    reject_oversized(problem);
  });
}

// Counts the key if it needs no write.
bool ConditionalWriter::needs_write(Change* change, const KeyState& state) {
  const bool exists = !state.revision.empty();
  const bool is_reached = change->is_delete ? !exists : exists && is_equal(change->record, state);
  if (is_reached && change->may_be_applied) {
    count_applied(*change);
  } else if (is_reached || (exists && options_.if_absent)) {
    counts_.unchanged += exists;
  } else if (is_namespace_marker(change->record.key, state.value)) {
    ++counts_.markers;
  } else if (is_lock_key(change->record.key, state.ttl_ms)) {
    ++counts_.leased;
  } else {
    change->revision = state.revision;
    change->live_ttl_ms = state.ttl_ms;
    change->live_bytes = exists ? change->record.key.size() + state.value.size() : 0;
    return true;
  }
  return false;
}

// A TTL that has only counted down since the record was made is equal.
bool ConditionalWriter::is_equal(const ImportRecord& record, const KeyState& state) const {
  if (record.value != state.value || (record.ttl_ms == 0) != (state.ttl_ms == 0)) return false;
  const uint64_t age_ms = taken_ms_ == 0 ? 0 : ms_since(taken_ms_);
  return state.ttl_ms <= record.ttl_ms + kTtlToleranceMs &&
         state.ttl_ms + age_ms + kTtlToleranceMs >= record.ttl_ms;
}

// A key has no lease at its revision if its TTL moves, or is one that no lease has. A key whose
// revision changes meanwhile stays in the list, because its condition will fail.
void ConditionalWriter::drop_leased(std::vector<Change*>* changes) {
  std::vector<Change*> leased = *changes;
  std::erase_if(leased, [](const Change* change) { return !is_lease_ttl(change->live_ttl_ms); });
  // The second pause rules out a coincidence: a shard's clock moves in small, uneven steps.
  for (const int pause_ms : {10, 200}) {
    if (leased.empty()) return;
    api_.wait(std::chrono::milliseconds(pause_ms));
    read(std::exchange(leased, {}), [&leased](Change* change, const KeyState& state) {
      if (state.revision == change->revision && state.ttl_ms == change->live_ttl_ms) {
        leased.push_back(change);
      }
    });
  }
  counts_.leased += leased.size();
  const std::set<Change*> dropped(leased.begin(), leased.end());
  std::erase_if(*changes, [&dropped](Change* change) { return dropped.contains(change); });
}

void ConditionalWriter::write(Changes changes) {
  if (changes.empty()) return;
  Outcome outcome = Outcome::applied;
  try {
    api_.retry([&] { outcome = attempt(changes); });
  } catch (const Failure& failure) {
    if (changes.size() > 1) throw;
    throw Failure(failure.exit_code(), record_text(changes[0]->record) + ": " + failure.what());
  }
  if (outcome == Outcome::skipped) return;
  if (outcome == Outcome::applied) {
    for (const Change* change : changes) count_applied(*change);
  } else if (changes.size() > 1) {
    const size_t half = changes.size() / 2;
    for (const Changes part : {changes.first(half), changes.subspan(half)}) {
      outcome == Outcome::conflict ? settle(part) : write(part);
    }
  } else if (++changes[0]->conflicts < kMostConflicts) {
    settle(changes);
  } else {
    ++counts_.contended;
  }
}

ConditionalWriter::Outcome ConditionalWriter::attempt(Changes changes) {
  const bool is_single = changes.size() == 1;
  try {
    const HttpResponse response = api_.call(request_for(changes));
    const bool held = is_single || is_true(parse_document(response.body), "succeeded");
    return held ? Outcome::applied : Outcome::conflict;
  } catch (const Failure& failure) {
    if (failure.is_uncertain()) {
      is_uncertain_ = true;
      for (Change* change : changes) change->may_be_applied = true;
    }
    const auto* refusal = dynamic_cast<const ResponseFailure*>(&failure);
    if (refusal == nullptr || failure.passes()) throw;
    if (refusal->status() == 412) return Outcome::conflict;
    if (!is_single && is_worth_splitting(refusal->status())) return Outcome::refused;
    if (!is_size_refusal(failure) || !options_.skip_invalid) throw;
    report_.skip_invalid(record_text(changes[0]->record) + ": " + without_no_change_claim(failure));
    return Outcome::skipped;
  }
}

// A single key needs no transaction, whose base64 might exceed limits.batch.
HttpRequest ConditionalWriter::request_for(Changes changes) const {
  if (changes.size() == 1) {
    const Change& change = *changes[0];
    HttpRequest request = put_request(api_, change.record);
    if (change.is_delete) request.method = "DELETE";
    if (change.revision.empty()) {
      request.headers["If-None-Match"] = "*";
    } else {
      request.headers["If-Match"] = '"' + change.revision + '"';
    }
    return request;
  }
  std::string conditions;
  std::string operations;
  for (const Change* change : changes) {
    const std::string key = R"({"key_base64":")" + grey::to_base64(change->record.key) + '"';
    conditions += key + (change->revision.empty() ? R"(,"exists":false},)"
                                                  : R"(,"revision":")" + change->revision + "\"},");
    if (change->is_delete) {
      operations += R"({"delete":)" + key;
    } else {
      operations += R"({"put":{)";
      append_put_fields(change->record, &operations);
    }
    operations += "}},";
  }
  conditions.back() = operations.back() = ']';
  return {.method = "POST",
          .target = "/v1/txn?" + api_.timeout_parameter(),
          .headers = {{"Content-Type", "application/json"}},
          .body = R"({"on_error":"abort","if":[)" + conditions + R"(,"then":[)" + operations + "}"};
}

void ConditionalWriter::count_applied(const Change& change) {
  if (change.is_delete) {
    ++counts_.deleted;
  } else {
    ++(change.revision.empty() ? counts_.added : counts_.changed);
  }
}

}  // namespace greyctl
