#include "routes.h"

#include <strings.h>

#include <algorithm>
#include <boost/json.hpp>
#include <charconv>

#include "backup_exchange.h"
#include "batch_exchange.h"
#include "call.h"
#include "cluster_routes.h"
#include "cursor.h"
#include "grey/common/text.h"
#include "grey/draft/kv_stale_backup.h"
#include "grey/glue/prefix.h"
#include "grey/glue/ref.h"
#include "kv_exchange.h"
#include "range_exchange.h"
#include "txn_exchange.h"
#include "web_page.h"

namespace grey::http {
namespace {

constexpr std::string_view kKeyPrefix = "/v1/kv/";
constexpr uint64_t kExchangeBytes = 1024;  // of memory, for what an exchange is beside its bytes

bool read_conditions(Call& call) {
  auto if_match = states_of_if_match(call.request->if_match);
  auto if_none_match = states_of_if_none_match(call.request->if_none_match);
  if (!if_match || !if_none_match) {
    call.error = std::string(if_match ? "If-None-Match" : "If-Match") +
                 " must be * or a list of quoted ETags, such as \"12\", \"15\"";
    return false;
  }
  call.if_match = std::move(*if_match);
  call.if_none_match = std::move(*if_none_match);
  return true;
}

// Both fields or none. Reads have no use for them and do not look at them.
bool read_session(Call& call, KvRequest* request) {
  const Request& sent = *call.request;
  if (!sent.client_id && !sent.serial) return true;
  if (!sent.client_id || !sent.serial) {
    call.error =
        sent.serial ? "Grey-Serial requires Grey-Client-Id" : "Grey-Client-Id requires Grey-Serial";
    return false;
  }
  if (sent.client_id->size() != 32 ||
      sent.client_id->find_first_not_of("0123456789abcdefABCDEF") != std::string::npos) {
    call.error = "Grey-Client-Id must be 16 bytes in hex: 32 digits";
    return false;
  }
  const auto serial = parse_number(*sent.serial);
  if (!serial || *serial == 0) {
    call.error = "Grey-Serial must be a number from 1 to 18446744073709551615";
    return false;
  }
  for (size_t i = 0; i < 16; ++i) {
    request->session_id[i] =
        static_cast<uint8_t>(std::stoul(sent.client_id->substr(2 * i, 2), nullptr, 16));
  }
  request->serial = *serial;
  request->has_session = 1;
  return true;
}

ExchangePtr make_kv(Call& call, const KvRequest& request, Buffer value, const char* operation) {
  std::string key = call.target->path.substr(kKeyPrefix.size());
  if (key.size() > call.context->max_key_bytes) {
    return fixed(error_response(
        413, "too_large",
        "the key is larger than " + std::to_string(call.context->max_key_bytes) + " bytes"));
  }
  if (value.size() > call.context->max_value_bytes) {
    return fixed(error_response(
        413, "too_large",
        "the value is larger than " + std::to_string(call.context->max_value_bytes) + " bytes"));
  }
  auto exchange = std::make_shared<KvExchange>(call.context, call.loop, request, std::move(value));
  const bool reads = request.operation == KvOperation::get;
  exchange->allowed = reads ? call.if_match : intersection(call.if_match, call.if_none_match);
  if (reads) exchange->news = call.if_none_match;
  exchange->key = std::move(key);
  exchange->operation = operation;
  exchange->access = reads ? Access::read : Access::write;
  exchange->large_answer = reads;
  exchange->timeout_ms = call.timeout_ms;
  return exchange;
}

ExchangePtr route_key(Call& call) {
  KvRequest request = {};
  switch (call.request->method) {
    case Method::get:
    case Method::head:
      if (!call.check_query({"consistency", "timeout"}) ||
          !call.read_consistency(&request.consistency) || !read_conditions(call)) {
        return bad_request(call.error);
      }
      request.operation = KvOperation::get;
      return make_kv(call, request, Buffer(), "get");
    case Method::put: {
      request.operation = KvOperation::put;
      // RFC 9110, 14.5: who cannot write a part must not take it for the whole.
      if (call.request->content_range) {
        return bad_request("Content-Range is not supported; send the whole value");
      }
      if (!call.check_query({"ttl", "timeout"}) || !read_conditions(call) ||
          !read_session(call, &request)) {
        return bad_request(call.error);
      }
      if (const std::string* text = call.target->find("ttl")) {
        const auto ttl = parse_duration_ms(*text);
        if (!ttl || *ttl == 0) return bad_request(kBadTtl);
        request.ttl_ms = *ttl;
      }
      return make_kv(call, request, std::move(call.request->body), "put");
    }
    case Method::erase:
      request.operation = KvOperation::erase;
      if (!call.check_query({"timeout"}) || !read_conditions(call) ||
          !read_session(call, &request)) {
        return bad_request(call.error);
      }
      return make_kv(call, request, Buffer(), "delete");
    default:
      return method_not_allowed("GET, HEAD, PUT, DELETE");
  }
}

// Prefix, start, end and cursor to one range.
bool read_bounds(Call& call, RangeParameters* range) {
  const auto text = [&](const char* name) {
    const std::string* value = call.target->find(name);
    return value ? *value : std::string();
  };
  const std::string prefix = text("prefix");
  range->start = std::max(text("start"), prefix);
  range->end = behind_prefix(prefix);
  range->bounded = !range->end.empty();
  const std::string end = text("end");
  if (!end.empty() && (!range->bounded || end < range->end)) range->end = end;
  range->bounded = range->bounded || !end.empty();
  for (const char* name :
       {"prefix", "start", "end", "limit", "keys_only", "reverse", "consistency"}) {
    range->fingerprint += text(name) + '\0';
  }
  const std::string* cursor = call.target->find("cursor");
  if (!cursor) return true;
  const auto last = decode_cursor(range->fingerprint, *cursor);
  if (!last) {
    call.error = "invalid cursor; use the same parameters as for the previous page";
    return false;
  }
  // It narrows the range and never leaves it, whoever made it.
  if (!range->reverse) {
    range->start = std::max(range->start, *last + '\0');
  } else if (!range->bounded || *last < range->end) {
    range->end = *last;
    range->bounded = true;
  }
  return true;
}

ExchangePtr route_range(Call& call) {
  if (!call.reads()) return method_not_allowed("GET, HEAD");
  RangeParameters range;
  if (!call.check_query({"prefix", "start", "end", "limit", "cursor", "keys_only", "reverse",
                         "consistency", "timeout"}) ||
      !call.read_boolean("keys_only", &range.keys_only) ||
      !call.read_boolean("reverse", &range.reverse) || !call.read_consistency(&range.consistency)) {
    return bad_request(call.error);
  }
  if (const std::string* text = call.target->find("limit")) {
    const auto limit = parse_number(*text);
    if (!limit || *limit < 1 || *limit > 10'000) return bad_request("limit must be 1 to 10000");
    range.limit = static_cast<uint32_t>(*limit);
  }
  if (!read_bounds(call, &range)) return bad_request(call.error);
  range.timeout_ms = call.timeout_ms;
  auto exchange = std::make_shared<RangeExchange>(call.context, call.loop, std::move(range));
  exchange->operation = "range";
  exchange->access = Access::everything;
  exchange->large_answer = true;
  return exchange;
}

ExchangePtr too_large(const Call& call, const char* what) {
  return fixed(error_response(413, "too_large",
                              std::string("the ") + what + " is larger than " +
                                  std::to_string(call.context->max_batch_bytes) +
                                  " bytes (limits.batch)"));
}

ExchangePtr route_batch(Call& call) {
  if (call.request->method != Method::post) return method_not_allowed("POST");
  if (!call.check_query({"timeout"})) return bad_request(call.error);
  // Ignored, they would promise what is not kept.
  if (call.request->client_id || call.request->serial)
    return not_implemented("a batch in a session");
  if (call.request->if_match || call.request->if_none_match) {
    return bad_request("a batch cannot use conditional headers; set if_match per operation");
  }
  if (call.request->body.size() > call.context->max_batch_bytes) return too_large(call, "batch");
  auto exchange =
      std::make_shared<BatchExchange>(call.context, call.loop, std::move(call.request->body));
  exchange->operation = "batch";
  exchange->access = Access::everything;
  exchange->large_answer = true;
  exchange->timeout_ms = call.timeout_ms;
  return exchange;
}

ExchangePtr route_txn(Call& call) {
  if (call.request->method != Method::post) return method_not_allowed("POST");
  if (!call.check_query({"timeout"})) return bad_request(call.error);
  if (!call.context->txns) return not_implemented("POST /v1/txn");
  if (call.request->client_id || call.request->serial) {
    return not_implemented("a transaction in a session");
  }
  if (call.request->if_match || call.request->if_none_match) {
    return bad_request("transaction conditions must be in \"if\"");
  }
  if (call.request->body.size() > call.context->max_batch_bytes) {
    return too_large(call, "transaction");
  }
  auto exchange =
      std::make_shared<TxnExchange>(call.context, call.loop, std::move(call.request->body));
  exchange->operation = "txn";
  exchange->access = Access::everything;
  exchange->large_answer = true;
  exchange->timeout_ms = call.timeout_ms;
  return exchange;
}

// A document that is there whatever the service does.
ExchangePtr route_fixed(Call& call, std::string text) {
  if (!call.reads()) return method_not_allowed("GET, HEAD");
  if (!call.check_query({"timeout"})) return bad_request(call.error);
  return fixed(json_response(200, std::move(text)));
}

ExchangePtr route_backup(Call& call) {
  const bool only_head = call.request->method == Method::head;
  if (call.request->method != Method::get && !only_head) return method_not_allowed("GET, HEAD");
  KvConsistency consistency = KvConsistency::linearizable;
  if (!call.check_query({"consistency"}) || !call.read_consistency(&consistency)) {
    return bad_request(call.error);
  }
  KvBackups* backups = call.context->backups;
  if (!backups) return not_implemented("GET /v1/snapshot");
  Ref<KvStaleBackups> stale;
  if (consistency == KvConsistency::stale) {
    stale = query_interface<KvStaleBackups>(backups);
    if (!stale) return not_implemented("a stale backup");
  }
  const auto open = [backups, stale, loop = call.loop](KvBackupSink* sink) {
    return stale ? stale->open(loop, sink) : backups->open(loop, sink);
  };
  if (!call.request->takes_chunks) call.request->keep_alive = false;  // it ends with the connection
  if (only_head) return fixed(backup_head(call.request->takes_chunks));
  auto exchange = std::make_shared<BackupExchange>(open, call.request->takes_chunks);
  exchange->operation = "backup";
  return exchange;
}

// What the contract names and this version lacks.
ExchangePtr route_missing(Call& call, Method method, const char* path) {
  const bool get = method == Method::get;
  const bool fits = call.request->method == method || (get && call.request->method == Method::head);
  if (!fits) return method_not_allowed(get ? "GET, HEAD" : "POST");
  return not_implemented(std::string(get ? "GET " : "POST ") + path);
}

ExchangePtr route_path(Call& call) {
  const std::string& path = call.target->path;
  if (path.starts_with(kKeyPrefix) && path.size() > kKeyPrefix.size()) return route_key(call);
  if (path == "/v1/kv") return route_range(call);
  if (path == "/v1/kv/") return bad_request("the key is empty");
  if (path == "/v1/batch") return route_batch(call);
  if (path.starts_with("/v1/cluster/")) return route_cluster(call);
  if (path == "/v1/plugins") {
    return route_fixed(call, to_utf8(call.context->host->plugins_json()) + "\n");
  }
  if (path == "/healthz") return route_fixed(call, "{\"alive\":true}\n");
  if (path == "/readyz") return route_readiness(call);
  if (path == "/v1/txn") return route_txn(call);
  if (path == "/v1/watch") return route_missing(call, Method::get, "/v1/watch");
  if (path == "/v1/snapshot") return route_backup(call);
  return fixed(error_response(404, "not_found", "no such path"));
}

// A form of a web page cannot send it, so no page can post without asking first.
bool is_json(std::string_view media_type) {
  const std::string_view name = media_type.substr(0, media_type.find_first_of("; \t"));
  constexpr std::string_view kJson = "application/json";
  return name.size() == kJson.size() && strncasecmp(name.data(), kJson.data(), name.size()) == 0;
}

ExchangePtr route_call(Call& call) {
  const Request& request = *call.request;
  if (auto refusal = refuse_by_origin(request, call.context->hosts)) {
    return fixed(std::move(*refusal));
  }
  if (request.method == Method::post && request.content_type && !is_json(*request.content_type)) {
    return fixed(error_response(
        415, "not_json", "POST requires Content-Type: application/json; use PUT to write a value"));
  }
  return route_path(call);
}

}  // namespace

ExchangePtr route(const ApiContext* context, Loop* loop, Request request) {
  const auto target = parse_target(request.target);
  const uint64_t request_bytes = request.held_bytes + kExchangeBytes;
  ExchangePtr exchange;
  if (!target) {
    exchange = bad_request(
        "malformed request target: expected a path or http://HOST/PATH; percent-encode all "
        "characters except letters, digits and -._~/");
  } else {
    Call call{context, loop, &request, &*target, {}, 5000, {}, {}};
    exchange = route_call(call);
  }
  exchange->head_only = request.method == Method::head;
  exchange->keep_alive = request.keep_alive;
  exchange->request_bytes = request_bytes;
  return exchange;
}

}  // namespace grey::http
