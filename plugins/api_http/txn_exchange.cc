#include "txn_exchange.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <set>

#include "grey/common/client_identity.h"
#include "grey/common/text.h"
#include "grey/kv_transactions.h"
#include "json_body.h"
#include "json_text.h"
#include "target.h"

namespace grey::http {
namespace {

constexpr char kForms[] = "revision, exists, value, at_least or at_most";
constexpr size_t kQuotedKeyBytes = 100;
constexpr size_t kTailBytes = 64;  // of the response, after its results
// What a condition or operation takes beside its key and value, here and in the service.
constexpr uint64_t kPartMemoryBytes = 640;
constexpr uint64_t kUnchargedPartsBytes = 16 << 10;  // like a small request

void parse_bound(const boost::json::value& bound, KvIntegerCompare kind, TxnCompare* out,
                 std::string* error) {
  if (!bound.is_int64()) {
    *error = std::string(kind == kKvAtLeast ? "at_least" : "at_most") + " must be a 64-bit integer";
    return;
  }
  out->kind = static_cast<KvCompareKind>(kind);
  out->revision = static_cast<uint64_t>(bound.get_int64());
}

// {"key":K} and one of "revision":"REV", "exists":true, "value":V, "at_least":N, "at_most":N.
bool parse_compare(const boost::json::value& value, TxnCompare* out, std::string* error) {
  const auto* fields = value.if_object();
  if (!fields || fields->size() != 2) {
    *error = std::string("a condition must be an object with a key and exactly one of ") + kForms;
    return false;
  }
  std::string bytes;
  bool present = false;
  if (!read_bytes(*fields, "key", &bytes, &present, error)) return false;
  if (!present || bytes.empty()) {
    *error = present ? "key is empty" : "key is missing";
    return false;
  }
  out->key = Buffer::copy_of(bytes);
  if (!read_bytes(*fields, "value", &bytes, &present, error)) return false;
  if (present) {
    out->kind = KvCompareKind::value_is;
    out->value = Buffer::copy_of(bytes);
  } else if (const auto* exists = fields->if_contains("exists")) {
    if (!exists->is_bool()) *error = "exists must be true or false";
    const bool wanted = exists->is_bool() && exists->get_bool();
    out->kind = wanted ? KvCompareKind::exists : KvCompareKind::missing;
  } else if (const auto* revision = fields->if_contains("revision")) {
    const auto number = parse_revision(*revision);
    if (!number) *error = "revision must be a decimal string";
    out->kind = KvCompareKind::revision_is;
    out->revision = number.value_or(0);
  } else if (const auto* least = fields->if_contains("at_least")) {
    parse_bound(*least, kKvAtLeast, out, error);
  } else if (const auto* most = fields->if_contains("at_most")) {
    parse_bound(*most, kKvAtMost, out, error);
  } else {
    *error = std::string("a condition requires one of ") + kForms;
  }
  return error->empty();
}

bool parse_part(const boost::json::value& value, TxnCompare* out, std::string* error) {
  return parse_compare(value, out, error);
}

// Removes the field, which the parser shared with batches does not accept.
bool take_keep_ttl(boost::json::value& operation, TxnStep* out, std::string* error) {
  auto* put = operation.is_object() ? operation.get_object().if_contains("put") : nullptr;
  auto* fields = put ? put->if_object() : nullptr;
  const auto* keep = fields ? fields->if_contains("keep_ttl") : nullptr;
  if (!keep) return true;
  if (!keep->is_bool()) *error = "keep_ttl must be true or false";
  out->keep_ttl = keep->is_bool() && keep->get_bool();
  if (out->keep_ttl && fields->contains("lease")) *error = "keep_ttl cannot be combined with lease";
  fields->erase("keep_ttl");
  return error->empty();
}

bool parse_part(boost::json::value& value, TxnStep* out, std::string* error) {
  if (!take_keep_ttl(value, out, error) || !parse_operation(value, out, error)) return false;
  if (out->condition == KvCondition::none) return true;
  *error = "transaction conditions must be in \"if\"";
  return false;
}

template <typename Part>
bool parse_list(boost::json::object& document, std::string_view name, std::vector<Part>* out,
                std::string* error) {
  auto* list = document.if_contains({name.data(), name.size()});
  if (!list) return true;
  if (!list->is_array()) {
    *error = std::string(name) + " must be a list";
    return false;
  }
  for (auto& value : list->get_array()) {
    if (parse_part(value, &out->emplace_back(), error)) continue;
    *error = std::string(name) + "[" + std::to_string(out->size() - 1) + "]: " + *error;
    return false;
  }
  return true;
}

bool parse_on_error(const boost::json::object& document, TxnDocument* out, std::string* error) {
  const auto* choice = document.if_contains("on_error");
  if (!choice || *choice == "continue") return true;
  out->abort_on_error = *choice == "abort";
  if (!out->abort_on_error) *error = R"(on_error must be "abort" or "continue")";
  return out->abort_on_error;
}

std::vector<KvTxnOperation> operations_of(const std::vector<TxnStep>& parts) {
  std::vector<KvTxnOperation> out;
  for (const TxnStep& part : parts) {
    const bool changes = part.verb == KvTxnVerb::add || part.verb == KvTxnVerb::append;
    const uint32_t flags = changes || part.keep_ttl ? uint32_t{kKeepTtl} : 0;
    out.push_back({part.verb, flags, part.ttl_ms, {}, part.key.ref(), part.value.ref()});
    if (part.lease) std::ranges::copy(*part.lease, out.back().lease);
  }
  return out;
}

std::set<LeaseId> leases_of(const TxnDocument& txn) {
  std::set<LeaseId> leases;
  for (const auto* branch : {&txn.then, &txn.otherwise}) {
    for (const TxnStep& operation : *branch) {
      if (operation.lease) leases.insert(*operation.lease);
    }
  }
  return leases;
}

// At least one of `leases` has ended.
Response ended_lease_response(const std::set<LeaseId>& leases) {
  std::string message = "one of these leases has expired, was revoked or never existed:";
  for (const LeaseId& lease : leases) message += " " + hex_text(lease);
  if (leases.size() == 1) message = lease_ended_message(*leases.begin());
  return kv_error_response(KvCode::condition_failed, message + "; nothing was written");
}

// Not to be tried again: what the transaction writes is written.
std::string left_out_text() {
  return error_text(413, "too_large",
                    "the transaction was applied, but this value does not fit in the response");
}

// Not retryable, although `busy` otherwise is: a retry would repeat the writes.
std::string lost_value_text() {
  return error_text(
      200, "busy",
      "the transaction was applied, but this value is unavailable; read the key again");
}

bool has_failed(KvTxnVerb verb, KvCode code) {
  const bool key_may_be_missing = verb == KvTxnVerb::get || verb == KvTxnVerb::erase;
  return code != KvCode::ok && !(code == KvCode::not_found && key_may_be_missing);
}

// Why an operation failed.
const char* reason_of(KvTxnVerb verb, KvCode code) {
  if (code == KvCode::not_found) return "no such key";
  if (verb != KvTxnVerb::add) {
    return "the value exceeds the size limit, which shrinks with the number of appends and touches "
           "in the transaction";
  }
  return code == KvCode::too_large ? "the sum overflows a 64-bit integer"
                                   : "the key's value is not a 64-bit integer";
}

std::string result_text(const TxnStep& operation, const KvTxnResult& result) {
  if (operation.lease && result.code == KvCode::condition_failed) {
    return error_text(status_of(result.code), code_text(result.code),
                      lease_ended_message(*operation.lease));
  }
  const KvTxnVerb verb = operation.verb;
  const bool reads = verb == KvTxnVerb::get;
  if (reads && result.code == KvCode::too_large) return left_out_text();
  if (reads && result.code == KvCode::busy) return lost_value_text();
  if (result.code != KvCode::ok) {
    return error_text(status_of(result.code), code_text(result.code), reason_of(verb, result.code));
  }
  boost::json::object fields;
  if (verb == KvTxnVerb::add) add_bytes(&fields, "value", text_of(result.value));
  if (verb == KvTxnVerb::append) {
    fields.emplace("size", parse_number(text_of(result.value)).value_or(0));
  }
  fields.emplace("revision", std::to_string(result.revision));
  if (verb != KvTxnVerb::put) add_ttl(&fields, result.ttl_ms);
  return boost::json::serialize(fields);
}

Response aborted_response(const std::vector<TxnStep>& operations, const KvTxnResponse& response) {
  const char* branch = response.held != 0 ? "then" : "else";
  const uint32_t index = response.failed_operation;
  const bool is_known =
      response.repeated == 0 && index < operations.size() && index < response.result_count;
  std::string cause = "an operation failed in the first attempt with this Grey-Serial";
  if (is_known) {
    const TxnStep& failed = operations[index];
    if (failed.lease) return ended_lease_response({*failed.lease});
    cause = std::string(branch) + "[" + std::to_string(index) + "], " +
            std::string(verb_name(failed.verb)) + " on key " +
            json_string(redact_secrets(failed.key.text(), kQuotedKeyBytes)) + ": " +
            reason_of(failed.verb, response.results[index].code);
  }
  boost::json::object error =
      error_object(409, "txn_aborted", "transaction aborted: " + cause + "; nothing was written");
  error.emplace("branch", branch);
  if (is_known) error.emplace("operation", index);
  if (response.repeated != 0) error.emplace("repeated", true);
  boost::json::object document;
  document.emplace("error", std::move(error));
  return json_response(409, boost::json::serialize(document) + "\n");
}

}  // namespace

std::optional<TxnDocument> parse_txn(ByteView body, std::string* error, bool* too_many) {
  // As in parse_batch().
  constexpr size_t kMaxJsonParts = 6 * kMaxTxnParts + 16;
  auto document = parse_body(body, kMaxJsonParts, error, too_many);
  if (!document) return std::nullopt;
  auto* object = document->if_object();
  if (!object) {
    *error = R"(the body must be {"if":[...],"then":[...],"else":[...]})";
    return std::nullopt;
  }
  for (const auto& member : *object) {
    const std::string_view name(member.key().data(), member.key().size());
    if (name == "if" || name == "then" || name == "else" || name == "on_error") continue;
    *error = "unknown field \"" + std::string(name) + "\"; expected if, then, else or on_error";
    return std::nullopt;
  }
  TxnDocument txn;
  if (!parse_on_error(*object, &txn, error) || !parse_list(*object, "if", &txn.compares, error) ||
      !parse_list(*object, "then", &txn.then, error) ||
      !parse_list(*object, "else", &txn.otherwise, error)) {
    return std::nullopt;
  }
  *too_many = txn.compares.size() + txn.then.size() + txn.otherwise.size() > kMaxTxnParts;
  if (*too_many) return std::nullopt;
  return txn;
}

// A short body can have many parts, so they are charged before it is parsed.
void TxnExchange::run() {
  const uint64_t timeout_ns = timeout_ms * 1'000'000;
  deadline_ns_ = loop_->now_ns() + timeout_ns;
  const auto braces = static_cast<uint64_t>(std::ranges::count(body_.text(), '{'));
  const uint64_t bytes = std::min<uint64_t>(braces, kMaxTxnParts) * kPartMemoryBytes;
  if (!context_->memory || bytes <= kUnchargedPartsBytes) return parse_and_submit();
  parts_memory_.open(context_->memory.get());
  if (parts_memory_.try_resize(bytes)) return parse_and_submit();
  parts_memory_.wait(bytes, timeout_ns, [this, timeout_ns](bool granted) {
    deadline_ns_ = loop_->now_ns() + timeout_ns;  // it stops while the client's account is paused
    if (granted) return parse_and_submit();
    finish(error_response(429, "busy", "request buffers are full; nothing was written"));
  });
}

void TxnExchange::parse_and_submit() {
  std::string error;
  bool too_many = false;
  auto txn = parse_txn(body_.view(), &error, &too_many);
  body_ = Buffer();
  if (too_many) {
    return finish(error_response(
        413, "too_large",
        "the transaction exceeds " + std::to_string(kMaxTxnParts) + " conditions and operations"));
  }
  if (!txn) return finish(error_response(400, "bad_request", error));
  txn_ = std::move(*txn);
  // The service would take this id for no lease.
  if (leases_of(txn_).contains(LeaseId{})) return finish(ended_lease_response({LeaseId{}}));
  std::vector<KvCompare> compares;
  for (const TxnCompare& each : txn_.compares) {
    compares.push_back({each.kind, 0, each.revision, each.key.ref(), each.value.ref()});
  }
  const std::vector<KvTxnOperation> then = operations_of(txn_.then);
  const std::vector<KvTxnOperation> otherwise = operations_of(txn_.otherwise);
  KvTxnRequest request{};
  request.struct_size = sizeof(request);
  request.deadline_ns = deadline_ns_;
  request.compares = compares.data();
  request.compare_count = static_cast<uint32_t>(compares.size());
  request.then_operations = then.data();
  request.then_count = static_cast<uint32_t>(then.size());
  request.else_operations = otherwise.data();
  request.else_count = static_cast<uint32_t>(otherwise.size());
  options_.struct_size = sizeof(options_);
  options_.abort_on_error = txn_.abort_on_error ? 1 : 0;
  options_.flags = kKvRecallResults;
  context_->txns->submit(loop_, &request, &options_, this);
}

void TxnExchange::done(const KvTxnResponse* response) noexcept {
  if (response->code == KvCode::condition_failed) {
    return finish(ended_lease_response(leases_of(txn_)));
  }
  if (response->code != KvCode::ok) {
    return finish(kv_error_response(response->code, response->message));
  }
  const std::vector<TxnStep>& operations = response->held != 0 ? txn_.then : txn_.otherwise;
  if (response->aborted != 0) return finish(aborted_response(operations, *response));
  std::string text = response->held != 0 ? R"({"succeeded":true,)" : R"({"succeeded":false,)";
  const bool repeated = response->repeated != 0;
  const bool has_results = !repeated || response->result_count != 0;
  if (repeated) text.append(has_results ? R"("repeated":true,)" : R"("repeated":true)");
  if (has_results) append_results(operations, *response, &text);
  text.append("}\n");
  finish(json_response(200, std::move(text)));
}

// Only the values of gets are left out for lack of memory: a write must not look as if it failed.
void TxnExchange::append_results(const std::vector<TxnStep>& operations,
                                 const KvTxnResponse& response, std::string* text) const {
  uint32_t failed = 0;
  text->append(R"("results":[)");
  for (uint32_t i = 0; i < response.result_count && i < operations.size(); ++i) {
    const KvTxnVerb verb = operations[i].verb;
    const KvTxnResult& result = response.results[i];
    if (i != 0) text->push_back(',');
    const bool has_value = verb == KvTxnVerb::get && result.code == KvCode::ok;
    if (!has_value) text->append(result_text(operations[i], result));
    // A session does not remember values, but the first attempt has read them.
    if (response.repeated != 0 && verb == KvTxnVerb::get) continue;
    if (has_value ? !append_value(result, text) : has_failed(verb, result.code)) ++failed;
  }
  text->append(R"(],"failed_operations":)").append(std::to_string(failed));
}

bool TxnExchange::append_value(const KvTxnResult& result, std::string* text) const {
  const BytesMember value("value", text_of(result.value));
  const std::string rest = version_members(result.revision, result.ttl_ms) + "}";
  const uint64_t size = text->size() + 1 + value.size() + rest.size();
  const bool fits = size <= context_->max_batch_bytes;
  if (!fits || !has_room(size)) {
    text->append(fits ? lost_value_text() : left_out_text());
    return false;
  }
  text->reserve(size + kTailBytes);
  value.append_to(&text->append("{"));
  text->append(rest);
  return true;
}

}  // namespace grey::http
