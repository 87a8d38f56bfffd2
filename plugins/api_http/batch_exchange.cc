#include "batch_exchange.h"

#include <algorithm>
#include <boost/json/value.hpp>

#include "json_body.h"
#include "json_text.h"
#include "leased_put.h"
#include "target.h"

namespace grey::http {
namespace {

// By KvTxnVerb.
constexpr std::string_view kVerbNames[] = {"get", "put", "delete", "add", "append", "touch"};
constexpr char kVerbs[] = "put, get, delete (transactions also allow add, append and touch)";
constexpr size_t kMaxUnderWay = 1024;
constexpr size_t kMaxBulkUnderWay = 4096;

std::string_view to_view(const boost::json::string& text) {
  return {text.data(), text.size()};
}

bool writes_value(KvTxnVerb verb) {
  return verb == KvTxnVerb::put || verb == KvTxnVerb::append;
}

// One that is neither key nor value.
void parse_field(std::string_view name, const boost::json::value& value, BatchOperation* op,
                 std::string* error) {
  const KvTxnVerb verb = op->verb;
  if (name == "if_match" && (verb == KvTxnVerb::put || verb == KvTxnVerb::erase)) {
    const auto revision = parse_revision(value);
    if (!revision) *error = "if_match must be a revision, such as \"12\"";
    op->condition = KvCondition::revision_is;
    op->revision = revision.value_or(0);
  } else if (name == "ttl" && verb == KvTxnVerb::touch && value.is_null()) {
    op->ttl_ms = 0;
  } else if (name == "ttl" && verb != KvTxnVerb::get && verb != KvTxnVerb::erase) {
    const auto ttl =
        value.is_string() ? parse_duration_ms(to_view(value.get_string())) : std::nullopt;
    if (!ttl || *ttl == 0) *error = kBadTtl;
    op->ttl_ms = ttl.value_or(0);
  } else if (name == "lease" && verb == KvTxnVerb::put) {
    op->lease = value.is_string() ? parse_lease_id(to_view(value.get_string())) : std::nullopt;
    if (!op->lease) *error = kBadLeaseId;
  } else if (name == "by" && verb == KvTxnVerb::add) {
    if (!value.is_int64()) *error = "by must be a 64-bit integer";
    const int64_t by = value.is_int64() ? value.get_int64() : 0;
    op->value = Buffer::copy_of(ByteView{reinterpret_cast<const uint8_t*>(&by), sizeof(by)});
  } else {
    *error = "unknown field \"" + std::string(name) + "\"";
  }
}

bool parse_fields(const boost::json::object& fields, BatchOperation* op, std::string* error) {
  bool present = false;
  std::string bytes;
  if (!read_bytes(fields, "key", &bytes, &present, error)) return false;
  if (!present) *error = "key is missing";
  if (present && bytes.empty()) *error = "key is empty";
  if (!error->empty()) return false;
  op->key = Buffer::copy_of(bytes);
  if (writes_value(op->verb)) {
    if (!read_bytes(fields, "value", &bytes, &present, error)) return false;
    if (!present) *error = "value is missing";
    op->value = Buffer::copy_of(bytes);
  }
  if (op->verb == KvTxnVerb::add && !fields.contains("by")) *error = "by is missing";
  if (op->verb == KvTxnVerb::touch && !fields.contains("ttl")) {
    *error = "ttl is missing: use a duration, or null to remove the TTL";
  }
  for (const auto& field : fields) {
    if (!error->empty()) return false;
    const std::string_view name(field.key().data(), field.key().size());
    if (name == "key" || name == "key_base64") continue;
    if (writes_value(op->verb) && (name == "value" || name == "value_base64")) continue;
    parse_field(name, field.value(), op, error);
  }
  if (op->lease && op->ttl_ms != 0) *error = kLeaseWithTtl;
  return error->empty();
}

}  // namespace

std::string_view verb_name(KvTxnVerb verb) {
  return kVerbNames[static_cast<size_t>(verb)];
}

bool parse_operation(const boost::json::value& value, BatchOperation* op, std::string* error) {
  if (!value.is_object() || value.get_object().size() != 1) {
    *error = std::string("an operation must be an object with exactly one of: ") + kVerbs;
    return false;
  }
  const auto& [name, fields] = *value.get_object().begin();
  const auto known = std::find(std::begin(kVerbNames), std::end(kVerbNames),
                               std::string_view(name.data(), name.size()));
  if (known == std::end(kVerbNames)) {
    *error =
        "unknown operation \"" + std::string(name.data(), name.size()) + "\"; expected " + kVerbs;
    return false;
  }
  op->verb = static_cast<KvTxnVerb>(known - std::begin(kVerbNames));
  if (!fields.is_object()) {
    *error = "an operation's fields must be an object";
    return false;
  }
  return parse_fields(fields.get_object(), op, error);
}

std::optional<std::vector<BatchOperation>> parse_batch(ByteView body, std::string* error,
                                                       bool* too_many) {
  // An operation is two objects, with the commas before it and between its fields, of which there
  // are four at most.
  constexpr size_t kMaxParts = 6 * kMaxBatchOperations + 16;
  const auto document = parse_body(body, kMaxParts, error, too_many);
  if (!document) return std::nullopt;
  const auto* object = document->if_object();
  const auto* list = object && object->size() == 1 ? object->if_contains("ops") : nullptr;
  if (!list || !list->is_array()) {
    *error = "the body must be {\"ops\":[...]}";
    return std::nullopt;
  }
  *too_many = list->get_array().size() > kMaxBatchOperations;
  if (*too_many) return std::nullopt;
  std::vector<BatchOperation> operations;
  for (const auto& value : list->get_array()) {
    BatchOperation op;
    if (parse_operation(value, &op, error) && op.verb > KvTxnVerb::erase) {
      *error = "add, append and touch require POST /v1/txn";
    }
    if (!error->empty()) {
      *error = "ops[" + std::to_string(operations.size()) + "]: " + *error;
      return std::nullopt;
    }
    operations.push_back(std::move(op));
  }
  return operations;
}

BatchExchange::BatchExchange(const ApiContext* context, Loop* loop, Buffer body)
    : context_(context), loop_(loop), body_(std::move(body)), gets_(context->max_batch_bytes) {}

size_t BatchExchange::max_under_way() const {
  return pages_ ? kMaxBulkUnderWay : kMaxUnderWay;
}

// What operations take in memory beside their keys and values, here and in the service.
uint64_t BatchExchange::bookkeeping_bytes(uint64_t operations) const {
  return operations * 384 + std::min<uint64_t>(operations, max_under_way()) * 1024;
}

void BatchExchange::run() {
  if (is_bulk) pages_.emplace(context_, loop_);
  const uint64_t timeout_ns = timeout_ms * 1'000'000;
  deadline_ns_ = loop_->now_ns() + timeout_ns;
  if (!context_->memory) return parse_and_start();
  bookkeeping_.open(context_->memory.get());
  const auto braces = static_cast<uint64_t>(std::ranges::count(body_.text(), '{'));
  const uint64_t bytes = bookkeeping_bytes(std::min<uint64_t>(braces / 2, kMaxBatchOperations));
  if (bookkeeping_.try_resize(bytes)) return parse_and_start();
  bookkeeping_.wait(bytes, timeout_ns, [this](bool granted) {
    if (granted) return parse_and_start();
    finish(error_response(429, "busy", "request buffers are full; no operation was run"));
  });
}

void BatchExchange::parse_and_start() {
  std::string error;
  bool too_many = false;
  auto operations = parse_batch(body_.view(), &error, &too_many);
  body_ = Buffer();
  if (too_many) {
    return finish(error_response(
        413, "too_large",
        "the batch exceeds the limit of " + std::to_string(kMaxBatchOperations) + " operations"));
  }
  if (!operations) return finish(error_response(400, "bad_request", error));
  operations_ = std::move(*operations);
  steps_.resize(operations_.size());
  results_.resize(operations_.size());
  if (context_->memory) bookkeeping_.resize(bookkeeping_bytes(operations_.size()));
  advance();
}

// Gets are paced so that few are still in flight when the response is full or the time is over.
bool BatchExchange::may_submit(const BatchOperation& op) const {
  if (under_way_ >= max_under_way() || keys_under_way_.contains(op.key.text())) return false;
  return op.verb != KvTxnVerb::get || gets_.room(result_bytes_) != 0;
}

// A bulk batch proceeds in rounds, because a page is only as large as what is submitted together.
void BatchExchange::advance() {
  if (pages_ && under_way_ > 0) return;
  give_up_rest();
  while (next_ < operations_.size() && may_submit(operations_[next_])) submit(next_++);
  if (pages_) pages_->submit();
  if (next_ < operations_.size() || under_way_ > 0) return;
  std::string text = "{\"results\":[";
  text.reserve(result_bytes_ + results_.size() + 32);
  for (std::string& result : results_) {
    if (&result != &results_.front()) text.push_back(',');
    text.append(result);
    std::string().swap(result);  // which gives its memory back
  }
  text.append("]}\n");
  finish(json_response(200, std::move(text)));
}

// What has not begun when its time is over does not begin any more, and surely was not done.
void BatchExchange::give_up_rest() {
  if (next_ == operations_.size()) return;
  const uint64_t now_ns = loop_->now_ns();
  const bool in_time = now_ns < deadline_ns_;
  if (in_time && may_begin_more(now_ns)) return;
  const std::string result =
      in_time ? error_text(503, "starting", "this node is stopping; the operation was not run")
              : error_text(429, "busy", "the batch timed out; the operation was not run");
  const size_t count = operations_.size() - next_;
  while (next_ < operations_.size()) results_[next_++] = result;
  result_bytes_ += count * result.size();
  hold(count * result.size());
}

void BatchExchange::submit(size_t index) {
  const BatchOperation& op = operations_[index];
  Step& step = steps_[index];
  step.batch = this;
  step.index = index;
  KvRequest request = {};
  request.struct_size = sizeof(request);
  request.operation = static_cast<KvOperation>(op.verb);
  request.condition = op.condition;
  request.revision = op.revision;
  request.ttl_ms = op.ttl_ms;
  request.deadline_ns = deadline_ns_;
  request.key = op.key.ref();
  request.value = op.value.ref();
  ++under_way_;
  if (op.verb == KvTxnVerb::get) gets_.begin();
  keys_under_way_.insert(op.key.text());
  if (op.lease) return submit_leased_put(context_->txns, loop_, request, *op.lease, &step);
  const bool is_plain_put = op.verb == KvTxnVerb::put && op.condition == KvCondition::none;
  if (pages_ && is_plain_put) return pages_->add(request, &step);
  context_->kv->submit(loop_, &request, &step);
}

void BatchExchange::step_done(Step& step, const KvResponse& response) {
  BatchOperation& op = operations_[step.index];
  if (op.verb == KvTxnVerb::get) gets_.end(response.value.size);
  std::string result = result_of(op, response);
  result_bytes_ += result.size();
  hold(result.size());
  results_[step.index] = std::move(result);
  op.value = Buffer();
  --under_way_;
  keys_under_way_.erase(op.key.text());
  advance();
}

std::string BatchExchange::result_of(const BatchOperation& op, const KvResponse& response) {
  if (response.code != KvCode::ok) {
    return error_text(status_of(response.code), code_text(response.code), response.message);
  }
  if (op.verb != KvTxnVerb::get) {
    return R"({"revision":")" + std::to_string(response.revision) + "\"}";
  }
  const uint64_t left =
      context_->max_batch_bytes - std::min(context_->max_batch_bytes, result_bytes_);
  const auto too_large = [this] {
    return error_text(413, "too_large",
                      "this value would make the response exceed " +
                          std::to_string(context_->max_batch_bytes) + " bytes");
  };
  if (response.value.size > left) return too_large();
  const BytesMember value("value", text_of(response.value));
  const std::string rest = version_members(response.revision, response.expires_ms) + "}";
  const uint64_t size = 1 + value.size() + rest.size();
  if (size > left) return too_large();
  if (!has_room(size)) return error_text(429, "busy", "response buffers are full; retry later");
  std::string text = "{";
  text.reserve(size);
  value.append_to(&text);
  text.append(rest);
  return text;
}

}  // namespace grey::http
