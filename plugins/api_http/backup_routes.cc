#include "backup_routes.h"

#include <algorithm>
#include <utility>

#include "backup_exchange.h"
#include "grey/glue/ref.h"
#include "grey/kv_backup_chains.h"
#include "grey/kv_stale_backup.h"
#include "lease_id.h"

namespace grey::http {
namespace {

constexpr uint64_t kDefaultChainPauseMs = 200;
constexpr uint64_t kDefaultChainLimitBytes = 1 << 30;
constexpr uint64_t kDefaultChainRetentionMs = 3'600'000;

ExchangePtr stream_backup(Call& call, BackupExchange::Open open, BackupExchange::Ended ended) {
  if (!call.request->takes_chunks) call.request->keep_alive = false;  // it ends with the connection
  if (call.request->method == Method::head) return fixed(backup_head(call.request->takes_chunks));
  auto exchange = std::make_shared<BackupExchange>(std::move(open), call.request->takes_chunks,
                                                   std::move(ended));
  exchange->operation = call.operation;
  return exchange;
}

// Chains and points have ids of the same form as leases.
bool read_chain_id(std::string_view text, uint8_t* out) {
  const std::optional<LeaseId> id = parse_lease_id(text);
  if (id) std::ranges::copy(*id, out);
  return id.has_value();
}

// `began_ms` is a time before the service looked at any shard.
Response chain_response(KvChainVerb verb, uint64_t began_ms, KvCode code, const char* message) {
  if (code == KvCode::condition_failed && verb == KvChainVerb::advance) {
    return error_response(410, "chain_ended", message);
  }
  if (code == KvCode::condition_failed && verb == KvChainVerb::start) {
    return error_response(409, "too_many_chains", message);
  }
  if (code != KvCode::ok) return kv_error_response(code, message);
  Response response;
  response.status = 204;
  if (verb == KvChainVerb::advance) {
    response.fields = "Grey-Unchanged-At: " + std::to_string(began_ms) + "\r\n";
  }
  return response;
}

// The service refuses the 0 that stands for a malformed parameter.
ExchangePtr request_link(Call& call, KvChainRequest request) {
  const auto chains = call.context->backups ? query_interface<KvBackupChains>(call.context->backups)
                                            : Ref<KvBackupChains>();
  if (!chains) return not_implemented("continuous backup");
  const auto parameter = [&call](const char* name, auto parse, uint64_t otherwise) {
    const std::string* text = call.target->find(name);
    return text ? parse(*text).value_or(0) : otherwise;
  };
  request.struct_size = sizeof(request);
  request.max_pause_ms = parameter("max_pause", parse_duration_ms, kDefaultChainPauseMs);
  request.limit_bytes = parameter("limit", parse_number, kDefaultChainLimitBytes);
  request.retention_ms = parameter("retention", parse_duration_ms, kDefaultChainRetentionMs);
  const bool closes_all = request.verb == KvChainVerb::close && call.path_parameter == "all";
  if (request.verb != KvChainVerb::base && !closes_all &&
      !read_chain_id(call.path_parameter, request.chain)) {
    return bad_request("a chain id must be 32 hex digits");
  }
  return stream_backup(
      call,
      [chains, request, loop = call.loop](KvBackupSink* sink) {
        return chains->open(loop, &request, sink);
      },
      [verb = request.verb, began_ms = call.context->host->clock()->wall_ms()](
          KvCode code, const char* message) {
        return chain_response(verb, began_ms, code, message);
      });
}

}  // namespace

ExchangePtr take_backup(Call& call) {
  KvConsistency consistency = KvConsistency::linearizable;
  if (!call.read_consistency(&consistency)) return bad_request(call.error);
  if (const std::string* format = call.target->find("format")) {
    if (*format != "base") return bad_request("format must be base, or be omitted");
    if (consistency == KvConsistency::stale) return bad_request("a base cannot be stale");
    return request_link(call, KvChainRequest{});
  }
  if (call.target->find("max_pause")) return bad_request("max_pause requires format=base");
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
  return stream_backup(call, open, kv_error_response);
}

ExchangePtr advance_chain(Call& call) {
  KvChainRequest request{};
  const std::string* after = call.target->find("after");
  request.verb = after ? KvChainVerb::advance : KvChainVerb::start;
  if (after && !read_chain_id(*after, request.after)) {
    return bad_request("after must be the id of a restore point: 32 hex digits");
  }
  return request_link(call, request);
}

ExchangePtr close_chain(Call& call) {
  KvChainRequest request{};
  request.verb = KvChainVerb::close;
  return request_link(call, request);
}

}  // namespace grey::http
