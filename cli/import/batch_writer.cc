#include "import/batch_writer.h"

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <utility>

#include "api_failure.h"
#include "failure.h"
#include "grey/common/base64.h"
#include "import/key_reader.h"
#include "import/leased_keys.h"
#include "json_view.h"
#include "verbs/kv_conditions.h"

namespace greyctl {
namespace {

std::string batch_body(std::span<const ImportRecord> records) {
  std::string body = R"({"ops":[)";
  for (const ImportRecord& record : records) {
    body += R"({"put":{)";
    append_put_fields(record, &body);
    body += "}},";
  }
  body.back() = ']';
  return body + "}";
}

// The TTL applies only if the key has been deleted meanwhile.
std::string keep_lease_body(const ImportRecord& record) {
  std::string body = R"({"then":[{"put":{"keep_ttl":true,)";
  append_put_fields(record, &body);
  return body + "}}]}";
}

Failure failure_of_put(const boost::json::value& error) {
  const std::string code = field(error, "code");
  Failure failure(kFailed, field(error, "message") + " (" + code + ")");
  if (code == "unknown_outcome") return std::move(failure).passing().uncertain();
  return is_true(error, "retryable") ? std::move(failure).passing() : failure;
}

}  // namespace

// Always base64: JSON escapes could make a value six times as long.
void append_put_fields(const ImportRecord& record, std::string* body) {
  body->append(R"("key_base64":")").append(grey::to_base64(record.key));
  body->append(R"(","value_base64":")").append(grey::to_base64(record.value));
  if (record.ttl_ms != 0) body->append(R"(","ttl":")" + std::to_string(record.ttl_ms) + "ms");
  body->push_back('"');
}

HttpRequest put_request(const Api& api, const ImportRecord& record) {
  std::string target = kv_target(record.key) + "?" + api.timeout_parameter();
  if (record.ttl_ms != 0) target += "&ttl=" + std::to_string(record.ttl_ms) + "ms";
  return {.method = "PUT",
          .target = target,
          .headers = {{"Content-Type", "application/octet-stream"}},
          .body = record.value};
}

void BatchWriter::write(std::vector<ImportRecord> records) {
  pending_ = std::move(records);
  find_leased_keys();
  const auto is_leased = [this](const auto& record) { return leased_.contains(record.key); };
  while (!pending_.empty()) {
    const auto plain = std::ranges::find_if(pending_, is_leased) - pending_.begin();
    const size_t count = std::min(static_cast<size_t>(plain), batch_records_);
    api_.retry([&] { count <= 1 ? send_single() : send_batch(count); });
  }
}

// A key whose own TTL happens to equal the record's is included, which changes nothing.
void BatchWriter::find_leased_keys() {
  std::map<std::string_view, uint64_t> last_ttls;
  for (const ImportRecord& record : pending_) {
    if (record.is_from_grey && is_lease_ttl(record.ttl_ms)) {
      last_ttls[record.key] = record.ttl_ms;
    } else {
      last_ttls.erase(record.key);
    }
  }
  std::vector<std::string> keys;
  keys.reserve(last_ttls.size());
  for (const auto& [key, ttl_ms] : last_ttls) keys.emplace_back(key);
  const std::vector<uint64_t> ttls = read_ttls(api_, keys);
  leased_.clear();
  for (size_t i = 0; i < keys.size(); ++i) {
    if (ttls[i] == last_ttls.at(keys[i])) leased_.insert(keys[i]);
  }
}

// Sends a request that holds the first `count` pending records.
HttpResponse BatchWriter::call(const HttpRequest& request, size_t count) {
  try {
    return api_.call(request);
  } catch (const Failure& failure) {
    if (failure.is_uncertain()) uncertain_records_ = std::max(uncertain_records_, count);
    throw;
  }
}

// Returns false if the value in base64 exceeds limits.batch.
bool BatchWriter::send_keeping_lease(const ImportRecord& record) {
  try {
    call({.method = "POST",
          .target = "/v1/txn?" + api_.timeout_parameter(),
          .headers = {{"Content-Type", "application/json"}},
          .body = keep_lease_body(record)},
         1);
    return true;
  } catch (const ResponseFailure& failure) {
    if (failure.status() != 413) throw;
    return false;
  }
}

// Returns false if the record is skipped.
bool BatchWriter::send_plain(const ImportRecord& record) {
  try {
    call(put_request(api_, record), 1);
    return true;
  } catch (const Failure& failure) {
    if (!skip_ || !is_size_refusal(failure)) throw;
    skip_(record_text(record) + ": " + without_no_change_claim(failure));
    return false;
  }
}

// A large value is always alone. In base64 it might exceed limits.batch.
void BatchWriter::send_single() {
  const ImportRecord& record = pending_[0];
  const bool is_leased = leased_.contains(record.key);
  if (is_leased && send_keeping_lease(record)) {
    ++counts_.written;
  } else if (send_plain(record)) {
    ++counts_.written;
    if (is_leased) ++counts_.detached;
  }
  if (uncertain_records_ > 0) --uncertain_records_;
  pending_.erase(pending_.begin());
}

// Returns if it made progress, so that a slow cluster gets a new retry period.
void BatchWriter::send_batch(size_t count) {
  HttpResponse response;
  try {
    response = call(
        {.method = "POST",
         .target = (is_bulk_ ? "/v1/batch?bulk=true&" : "/v1/batch?") + api_.timeout_parameter(),
         .headers = {{"Content-Type", "application/json"}},
         .body = batch_body(std::span(pending_).first(count))},
        count);
  } catch (const Failure& failure) {
    const auto* refusal = dynamic_cast<const ResponseFailure*>(&failure);
    if (failure.passes() || (refusal != nullptr && refusal->status() == 507)) throw;
    if (refusal != nullptr && refusal->status() == 400 && std::exchange(is_bulk_, false)) return;
    // Halving finds a size within limits.batch, or the record that the node rejects.
    batch_records_ = count / 2;
    return;
  }
  const boost::json::value document = parse_document(response.body);
  const boost::json::array& results = array_field(document, "results");
  if (results.size() != count) {
    throw Failure(kFailed, "the response does not have one result per record");
  }
  std::vector<ImportRecord> remaining;
  std::set<std::string> failed_keys;
  const boost::json::value* first_error = nullptr;
  size_t skipped = 0;
  const size_t were_uncertain = std::exchange(uncertain_records_, 0);
  for (size_t i = 0; i < pending_.size(); ++i) {
    const boost::json::value* error = i < count ? member(results[i], "error") : nullptr;
    if (error != nullptr && skip_ && field(*error, "code") == "too_large") {
      skip_(record_text(pending_[i]) + ": " + failure_of_put(*error).what());
      ++skipped;
      continue;
    }
    if (first_error == nullptr) first_error = error;
    if (error != nullptr) failed_keys.insert(pending_[i].key);
    // A later record for a failed key is sent again, or the retry would overwrite it.
    if (i >= count || failed_keys.contains(pending_[i].key)) {
      remaining.push_back(std::move(pending_[i]));
      const bool is_unknown = error != nullptr && field(*error, "code") == "unknown_outcome";
      if (is_unknown || i < were_uncertain) uncertain_records_ = remaining.size();
    }
  }
  const size_t acknowledged = pending_.size() - remaining.size();
  counts_.written += acknowledged - skipped;
  pending_ = std::move(remaining);
  if (first_error == nullptr) return;
  const Failure failure = failure_of_put(*first_error);
  if (acknowledged == 0 || !failure.passes()) throw Failure(failure);
}

}  // namespace greyctl
