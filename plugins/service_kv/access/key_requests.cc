#include "access/key_requests.h"

#include <algorithm>
#include <memory>
#include <span>
#include <vector>

#include "access/lease_requests.h"
#include "grey/common/kv_batching.h"
#include "layout/placement.h"
#include "layout/slots.h"
#include "request/range.h"
#include "request/range_count.h"
#include "txn/txn_job.h"

namespace grey::kv {
namespace {

struct KeyRequestCopy {
  explicit KeyRequestCopy(const KvRequest& original) : request(original), key(original.key) {
    if (request.operation == KvOperation::put) value = Buffer(original.value);
    if (request.condition == KvCondition::one_of || request.condition == KvCondition::none_of) {
      revisions.assign(original.revisions, original.revisions + original.revision_count);
    }
    request.key = key.ref();
    request.value = value.ref();
    request.revisions = revisions.data();
  }

  KvRequest request;
  Buffer key;
  Buffer value;
  std::vector<uint64_t> revisions;
};

struct TxnRequestCopy {
  explicit TxnRequestCopy(const KvTxnRequest& original) : request(original) {
    request.compares = keep(original.compares, original.compare_count, &compares);
    request.then_operations = keep(original.then_operations, original.then_count, &then);
    request.else_operations = keep(original.else_operations, original.else_count, &otherwise);
  }

  template <typename Part>
  const Part* keep(const Part* parts, uint32_t count, std::vector<Part>* out) {
    out->assign(parts, parts + count);
    for (Part& part : *out) {
      part.key = bytes.emplace_back(Buffer::copy_of(view_of(part.key))).ref();
      part.value = bytes.emplace_back(Buffer::copy_of(view_of(part.value))).ref();
    }
    return out->data();
  }

  KvTxnRequest request;
  std::vector<KvCompare> compares;
  std::vector<KvTxnOperation> then;
  std::vector<KvTxnOperation> otherwise;
  std::vector<Buffer> bytes;
};

bool is_stale_read(const KvRequest& request) {
  return request.operation == KvOperation::get && request.consistency == KvConsistency::stale;
}

// A router that is not serving refuses every request itself, with the reason. Rules that are not
// loaded or have lapsed may lack a new token, so they are examined before the permission.
template <typename HasPermission>
bool admit(ClientContext* client, OperationKind kind, bool stale, HasPermission has_permission,
           uint64_t requests = 1) {
  if (!client->router()->serving()) return true;
  Authorizer& authorizer = client->authorizer;
  const KvCode unavailable = is_write_kind(kind) ? KvCode::read_only : KvCode::no_quorum;
  // A request that reaches its deadline while earlier ones are held must not overtake them.
  const bool ready = client->wait->empty() ? authorizer.rules_suffice(stale, unavailable)
                                           : authorizer.refuse_for_rules(unavailable);
  if (!ready || !has_permission(authorizer)) {
    client->router()->count(kind, authorizer.denial().code);
    return false;
  }
  if (requests == 0 || authorizer.within_rate(requests)) return true;
  client->router()->count_rate_limited(kind);
  return false;
}

// Returns whether a quota refuses the request, and then wraps `done` to tell the client which one.
template <typename Request, typename Done>
bool check_quotas(const ClientContext& client, const Request& request, Done** done) {
  std::optional<std::string> refusal = client.service->quotas->refusal_of(request);
  if (refusal) *done = explain_quota_refusal(client.quota_code, std::move(*refusal), *done);
  return refusal.has_value();
}

// Which branch will run is not known yet, so the first one with operations counts.
void sample_txn(ClientContext* client, const KvTxnRequest& request) {
  const uint64_t parts = uint64_t{request.compare_count} + request.then_count + request.else_count;
  if (!client->router()->serving() || parts > kMaxTxnParts) return;
  const uint64_t now_ns = client->loop->now_ns();
  const auto operations = request.then_count != 0
                              ? std::span(request.then_operations, request.then_count)
                              : std::span(request.else_operations, request.else_count);
  for (const KvTxnOperation& operation : operations) {
    if ((operation.flags & kKvGetVersion) != 0) continue;  // accompanies a get of the same key
    sample_operation(client, view_of(operation.key), operation.verb != KvTxnVerb::get, now_ns);
  }
  if (!operations.empty()) return;
  for (const KvCompare& compare : std::span(request.compares, request.compare_count)) {
    sample_operation(client, view_of(compare.key), false, now_ns);
  }
}

void serve_key(ClientContext* client, const KvRequest& request, KvDone* done) {
  // Other values would be taken for the service's internal operations.
  const bool valid = request.operation <= KvOperation::erase;
  const auto has_permission = [&request](Authorizer& authorizer) {
    const bool reads = request.operation == KvOperation::get;
    const char* write = request.operation == KvOperation::put ? "put" : "delete";
    return authorizer.allow(reads ? KvPermission::read_key : KvPermission::write_key,
                            reads ? "get" : write, text_of(request.key));
  };
  const auto kind = static_cast<OperationKind>(request.operation);
  if (valid && admit(client, kind, is_stale_read(request), has_permission)) {
    Router* router = client->router();
    const bool over_quota = check_quotas(*client, request, &done);
    const uint64_t now_ns = client->loop->now_ns();
    if (router->serving()) {
      sample_operation(client, view_of(request.key), kind != OperationKind::get, now_ns);
    }
    if (const auto group =
            router->submit(&request, client->connection, client->account.get(), done, over_quota)) {
      router->shard_load()->count(*group, kind != OperationKind::get, now_ns);
    }
    return;
  }
  const Denial denial = valid ? client->denial() : Denial{KvCode::bad_request, "unknown operation"};
  post(client->loop, [denial, done] {
    KvResponse response{};
    response.struct_size = sizeof(response);
    response.code = denial.code;
    response.age_ms = kAgeUnknown;
    response.message = denial.message.c_str();
    done->done(&response);
  });
}

// Counted here because plugins' listings of their namespaces use RangeJob too.
void count_listing(Router* router, const KvRangeRequest& request) {
  if (!router->serving()) return;

  const uint64_t now_ns = router->own_loop()->now_ns();
  for (const uint32_t group : router->map().groups_of_range(request.start, request.end)) {
    router->shard_load()->count(group, false, now_ns);
  }
}

bool admit_listing(ClientContext* client, const KvRangeRequest& request) {
  const auto has_permission = [&request](Authorizer& authorizer) {
    return authorizer.allow_range(text_of(request.start), text_of(request.end));
  };
  const bool stale = request.consistency == KvConsistency::stale;
  if (!admit(client, OperationKind::scan, stale, has_permission)) return false;
  count_listing(client->router(), request);
  sample_operation(client, {}, false, client->loop->now_ns());
  return true;
}

void serve_range(ClientContext* client, const KvRangeRequest& request, KvRangeDone* done,
                 KvDemand* demand) {
  if (admit_listing(client, request)) {
    return RangeJob::start(client->router(), request, client->account.get(), demand, done);
  }
  post(client->loop, [denial = client->denial(), done] {
    done->done(denial.code, denial.message.c_str(), nullptr, 0, false, kAgeUnknown);
  });
}

void serve_range(ClientContext* client, const KvRangeRequest& request, KvCountDone* done,
                 KvDemand* demand) {
  if (admit_listing(client, request)) return count_range(client->router(), request, demand, done);
  post(client->loop, [denial = client->denial(), done] {
    const KvCount count{denial.code, denial.message.c_str()};
    done->counted(&count);
  });
}

template <typename Done>
void serve_or_hold_range(ClientContext* client, const KvRangeRequest& request, Done* done,
                         KvDemand* demand) {
  if (!client->must_wait(request.consistency == KvConsistency::stale)) {
    return serve_range(client, request, done, demand);
  }
  KvRangeRequest copy = request;  // the bounds stay valid until `done`
  copy.deadline_ns = client->deadline_of(request.deadline_ns);
  client->hold(copy.deadline_ns,
               [client, copy, done, demand] { serve_range(client, copy, done, demand); });
}

void serve_txn(ClientContext* client, const KvTxnRequest& request, const KvTxnOptions& options,
               KvTransactionDone* done) {
  const auto has_permission = [&request](Authorizer& authorizer) {
    return authorizer.allow_txn(request);
  };
  const uint64_t requests =
      options.request_count == kKvAlreadyCounted ? 0 : std::max<uint64_t>(options.request_count, 1);
  if (admit(client, OperationKind::txn, false, has_permission, requests)) {
    sample_txn(client, request);
    const bool over_quota = check_quotas(*client, request, &done);
    return TxnJob::start(client->service->shared, client->router(), request, options,
                         owner_check_for(client, request), client->account.get(), over_quota, done);
  }
  post(client->loop, [denial = client->denial(), done] {
    deliver_txn_answer({denial.code, denial.message.c_str()}, done);
  });
}

// Passes a response to a caller of grey.kv_txn/1. Deletes itself.
struct FirstVersionDone final : KvTransactionDone {
  explicit FirstVersionDone(KvTxnDone* target) : caller(target) {}
  void done(const KvTxnResponse* response) noexcept override {
    const std::unique_ptr<FirstVersionDone> self(this);
    caller->done(response->code, response->message, response->held, response->results,
                 response->result_count);
  }
  KvTxnDone* caller;
};

}  // namespace

void sample_operation(ClientContext* client, ByteView key, bool is_write, uint64_t now_ns) {
  RequestSampler* sampler = client->sampler;
  if (!sampler->selects(now_ns)) return;
  const Authorizer& authorizer = client->authorizer;
  sampler->record_client(authorizer.principal().identity, authorizer.presented()->address,
                         is_write);
  if (key.size == 0 || key.size > client->service->shared->max_key_bytes) return;
  const Router* router = client->router();
  if (router->shards() == 0) return;
  sampler->record_key(text_of(key), shard_of_group(router->map().group_of(key)), is_write);
}

void submit_key_request(ClientContext* client, const KvRequest& request, KvDone* done) {
  if (!client->must_wait(is_stale_read(request))) return serve_key(client, request, done);
  auto copy = std::make_shared<KeyRequestCopy>(request);
  copy->request.deadline_ns = client->deadline_of(request.deadline_ns);
  client->hold(copy->request.deadline_ns,
               [client, copy, done] { serve_key(client, copy->request, done); });
}

void submit_range_request(ClientContext* client, const KvRangeRequest& request, KvRangeDone* done,
                          KvDemand* demand) {
  serve_or_hold_range(client, request, done, demand);
}

void submit_count_request(ClientContext* client, const KvRangeRequest& request, KvCountDone* done,
                          KvDemand* demand) {
  serve_or_hold_range(client, request, done, demand);
}

void submit_txn_request(ClientContext* client, const KvTxnRequest& request, KvTxnDone* done) {
  submit_txn_request(client, request, {}, new FirstVersionDone(done));
}

void submit_txn_request(ClientContext* client, const KvTxnRequest& request,
                        const KvTxnOptions& options, KvTransactionDone* done) {
  if (!client->must_wait(false)) return serve_txn(client, request, options, done);
  auto copy = std::make_shared<TxnRequestCopy>(request);
  copy->request.deadline_ns = client->deadline_of(request.deadline_ns);
  client->hold(copy->request.deadline_ns,
               [client, copy, options, done] { serve_txn(client, copy->request, options, done); });
}

}  // namespace grey::kv
