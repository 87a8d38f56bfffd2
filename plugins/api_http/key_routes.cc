#include "key_routes.h"

#include <algorithm>

#include "batch_exchange.h"
#include "count_exchange.h"
#include "cursor.h"
#include "grey/common/client_identity.h"
#include "grey/glue/prefix.h"
#include "grey/glue/ref.h"
#include "kv_exchange.h"
#include "prefix_delete_exchange.h"
#include "range_exchange.h"
#include "session_headers.h"
#include "txn_exchange.h"

namespace grey::http {
namespace {

constexpr char kRawPlusWarning[] =
    "a + in the query was read as a plus sign; encode a space as %20 and a plus sign as %2B, or "
    "set plugins.options.http.plus_is_space";

// A tenth of the timeout, which itself starts only when the request does.
uint64_t max_queued_ns(const Call& call) {
  return call.timeout_ms * 100'000;
}

bool read_conditions(Call& call) {
  auto if_match = states_of_if_match(call.request->if_match);
  auto if_none_match = states_of_if_none_match(call.request->if_none_match);
  if (!if_match || !if_none_match) {
    call.error = std::string(if_match ? "If-None-Match" : "If-Match") +
                 " must be * or a list of revisions, such as 12 or \"12\", \"15\"";
    return false;
  }
  call.if_match = std::move(*if_match);
  call.if_none_match = std::move(*if_none_match);
  return true;
}

ExchangePtr make_kv(Call& call, const KvRequest& request, Buffer value,
                    const std::optional<LeaseId>& lease = std::nullopt) {
  std::string key(call.path_parameter);
  if (key.size() > call.context->max_key_bytes) return key_too_large(call);
  if (value.size() > call.context->max_value_bytes) {
    return fixed(error_response(
        413, "too_large",
        "the value is larger than " + std::to_string(call.context->max_value_bytes) + " bytes"));
  }
  auto exchange = std::make_shared<KvExchange>(call.context, call.loop, request, std::move(value));
  const bool reads = request.operation == KvOperation::get;
  exchange->allowed = reads ? call.if_match : intersection(call.if_match, call.if_none_match);
  if (reads) exchange->news = call.if_none_match;
  exchange->lease = lease;
  exchange->key = std::move(key);
  exchange->operation = call.operation;
  exchange->access = reads ? Access::read : Access::write;
  exchange->large_answer = reads;
  exchange->max_queued_ns = max_queued_ns(call);
  exchange->timeout_ms = call.timeout_ms;
  return exchange;
}

// Combines prefix, start, end and cursor into one range.
bool read_bounds(Call& call, std::string_view purpose, RangeParameters* range) {
  const auto text = [&](const char* name) {
    const std::string* value = call.target->find(name);
    return value ? *value : std::string();
  };
  if (call.target->kept_raw_plus) range->warning = kRawPlusWarning;
  const std::string prefix = text("prefix");
  range->prefix_size = prefix.size();
  range->start = std::max(text("start"), prefix);
  range->end = behind_prefix(prefix);
  range->bounded = !range->end.empty();
  const std::string end = text("end");
  if (!end.empty() && (!range->bounded || end < range->end)) range->end = end;
  range->bounded = range->bounded || !end.empty();
  for (const char* name :
       {"prefix", "start", "end", "limit", "keys_only", "reverse", "consistency"}) {
    range->fingerprint.append(text(name)).push_back('\0');
  }
  // Appended only when used, so that plain cursors stay valid on nodes of other versions.
  range->fingerprint.append(purpose);
  if (!range->separator.empty()) range->fingerprint.append("separator=").append(range->separator);
  const std::string* cursor = call.target->find("cursor");
  if (!cursor) return true;
  const auto last = decode_cursor(range->fingerprint, *cursor);
  if (!last) {
    call.error = "invalid cursor; use the same parameters as for the previous page";
    return false;
  }
  range->advance_past(*last);
  return true;
}

ExchangePtr over_many_keys(const Call& call, ExchangePtr exchange) {
  exchange->operation = call.operation;
  exchange->access = Access::everything;
  exchange->large_answer = true;
  exchange->max_queued_ns = max_queued_ns(call);
  return exchange;
}

// These can run for seconds, but their responses are small and must not hold up large ones.
template <typename Walk, typename... More>
ExchangePtr make_bulk(const Call& call, const char* operation, RangeParameters range,
                      const More&... more) {
  auto exchange = std::make_shared<Walk>(call.context, call.loop, std::move(range), more...);
  exchange->operation = operation;
  exchange->access = Access::everything;
  exchange->max_queued_ns = max_queued_ns(call);
  return exchange;
}

}  // namespace

ExchangePtr get_key(Call& call) {
  KvRequest request = {};
  request.operation = KvOperation::get;
  if (!call.read_consistency(&request.consistency) || !read_conditions(call))
    return bad_request(call.error);
  return make_kv(call, request, Buffer());
}

ExchangePtr put_key(Call& call) {
  KvRequest request = {};
  request.operation = KvOperation::put;
  // RFC 9110, 14.5: a partial value must not be stored as the whole.
  if (call.request->content_range)
    return bad_request("Content-Range is not supported; send the whole value");
  if (!read_conditions(call) || !read_session(call, &request)) return bad_request(call.error);
  if (const std::string* text = call.target->find("ttl")) {
    const auto ttl = parse_duration_ms(*text);
    if (!ttl || *ttl == 0) return bad_request(kBadTtl);
    request.ttl_ms = *ttl;
  }
  std::optional<LeaseId> lease;
  if (const std::string* text = call.target->find("lease")) {
    lease = parse_lease_id(*text);
    if (!lease) return bad_request(kBadLeaseId);
    if (request.ttl_ms != 0) return bad_request(kLeaseWithTtl);
  }
  return make_kv(call, request, std::move(call.request->body), lease);
}

ExchangePtr delete_key(Call& call) {
  KvRequest request = {};
  request.operation = KvOperation::erase;
  if (!read_conditions(call) || !read_session(call, &request)) return bad_request(call.error);
  return make_kv(call, request, Buffer());
}

ExchangePtr list_keys(Call& call) {
  RangeParameters range;
  bool count_only = false;
  if (!call.read_boolean("keys_only", &range.keys_only) ||
      !call.read_boolean("count_only", &count_only) ||
      !call.read_boolean("reverse", &range.reverse) || !call.read_consistency(&range.consistency)) {
    return bad_request(call.error);
  }
  if (const std::string* text = call.target->find("limit")) {
    const auto limit = parse_number(*text);
    if (!limit || *limit < 1 || *limit > 10'000) return bad_request("limit must be 1 to 10000");
    range.limit = static_cast<uint32_t>(*limit);
  }
  if (const std::string* separator = call.target->find("separator")) {
    if (separator->empty()) return bad_request("separator must not be empty");
    range.separator = *separator;
  }
  if (count_only && (call.target->find("limit") || !range.separator.empty())) {
    return bad_request("count_only cannot be combined with limit or separator");
  }
  if (!read_bounds(call, count_only ? "count" : "", &range)) return bad_request(call.error);
  range.timeout_ms = call.timeout_ms;
  if (count_only) return make_bulk<CountExchange>(call, "count", std::move(range));
  return over_many_keys(call,
                        std::make_shared<RangeExchange>(call.context, call.loop, std::move(range)));
}

ExchangePtr delete_prefix(Call& call) {
  if (call.request->client_id || call.request->serial) {
    return not_implemented("a prefix delete in a session");
  }
  if (call.request->if_match || call.request->if_none_match) {
    return bad_request("a prefix delete cannot use conditional headers");
  }
  bool all = false;
  RangeParameters range;
  if (!call.read_boolean("all", &all) || !read_bounds(call, "delete", &range)) {
    return bad_request(call.error);
  }
  if (range.prefix_size == 0 && !all) {
    return bad_request("prefix is missing or empty; to delete every key, add all=true");
  }
  // The service checks each key. This check keeps a client that may write only a part of the prefix
  // from deleting that part before it is denied.
  const std::string prefix = range.prefix_size == 0 ? "" : *call.target->find("prefix");
  if (auto denial = call.check_permission(KvPermission::write_key, call.operation, false, prefix)) {
    return denial;
  }
  range.timeout_ms = call.timeout_ms;
  return make_bulk<PrefixDeleteExchange>(call, call.operation, std::move(range), prefix);
}

ExchangePtr run_batch(Call& call) {
  // Ignoring these headers would break what they promise.
  if (call.request->client_id || call.request->serial)
    return not_implemented("a batch in a session");
  if (call.request->if_match || call.request->if_none_match) {
    return bad_request("a batch cannot use conditional headers; set if_match per operation");
  }
  bool bulk = false;
  if (!call.read_boolean("bulk", &bulk)) return bad_request(call.error);
  auto exchange =
      std::make_shared<BatchExchange>(call.context, call.loop, std::move(call.request->body));
  exchange->is_bulk = bulk;
  exchange->timeout_ms = call.timeout_ms;
  return over_many_keys(call, std::move(exchange));
}

ExchangePtr run_txn(Call& call) {
  if (!call.context->txns) return not_implemented("POST /v1/txn");
  KvTxnOptions options = {};
  if (!read_session(call, &options)) return bad_request(call.error);
  if (call.request->if_match || call.request->if_none_match) {
    return bad_request("transaction conditions must be in \"if\"");
  }
  auto exchange = std::make_shared<TxnExchange>(call.context, call.loop, options,
                                                std::move(call.request->body));
  exchange->timeout_ms = call.timeout_ms;
  return over_many_keys(call, std::move(exchange));
}

}  // namespace grey::http
