#include "access/key_requests.h"

#include <algorithm>
#include <memory>
#include <span>
#include <vector>

#include "access/admission.h"
#include "access/lease_requests.h"
#include "grey/common/txn_verbs.h"
#include "grey/kv_batching.h"
#include "request/folder_listing.h"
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

using AdmittedKeyRequest = AdmittedRequest<KvDone, KvResponse>;
using AdmittedTxn = AdmittedRequest<KvTransactionDone, KvTxnResponse>;

RequestKind request_kind_of(KvOperation operation) {
  if (operation == KvOperation::put) return RequestKind::put;
  return operation == KvOperation::erase ? RequestKind::erase : RequestKind::get;
}

void refuse_key_request(Loop* loop, Denial denial, KvDone* done) {
  post(loop, [denial = std::move(denial), done] {
    KvResponse response{};
    response.struct_size = sizeof(response);
    response.code = denial.code;
    response.age_ms = kAgeUnknown;
    response.message = denial.message.c_str();
    done->done(&response);
  });
}

void serve_key(ClientContext* client, const KvRequest& request, AdmittedKeyRequest* admitted) {
  const bool writes = request.operation != KvOperation::get;
  const uint32_t adds_data = request.operation == KvOperation::put ? uint32_t{kAddsData} : 0;
  const KeyUse use{text_of(request.key),
                   (writes ? kWritesKey : kReadsKey) | kIsSampled | adds_data};
  if (std::optional<Denial> denial =
          admitted->admit(client, {.uses = {&use, 1}, .is_stale_read = is_stale_read(request)})) {
    return refuse_key_request(client->loop, std::move(*denial), admitted);
  }
  Router* router = client->router();
  if (const auto group = router->submit(&request, client->connection, client->account.get(),
                                        admitted, admitted->is_over_quota())) {
    router->shard_load()->count(*group, writes, client->loop->now_ns());
  }
}

// Counted here because plugins' listings of their namespaces use RangeJob too.
void count_listing(Router* router, const KvRangeRequest& request) {
  if (!router->serving()) return;

  const uint64_t now_ns = router->own_loop()->now_ns();
  for (const uint32_t group : router->map().groups_of_range(request.start, request.end)) {
    router->shard_load()->count(group, false, now_ns);
  }
}

// A listing or a count. Deletes itself after its response.
class AdmittedRange final : private KvRangeDone, private KvCountDone {
 public:
  // One of the two handlers is null.
  AdmittedRange(ClientContext* client, KvDemand* demand, KvRangeDone* listed, KvCountDone* counted,
                const KvFolderLevel& level = {})
      : admission_(client, RequestKind::range),
        demand_(demand),
        listed_(listed),
        counted_(counted),
        level_(level) {}

  void serve_or_hold(ClientContext* client, const KvRangeRequest& request) {
    if (!client->must_wait(request.consistency == KvConsistency::stale)) {
      return serve(client, request);
    }
    KvRangeRequest copy = request;  // the bounds stay valid until the response
    copy.deadline_ns = client->deadline_of(request.deadline_ns);
    client->hold(copy.deadline_ns, [this, client, copy] { serve(client, copy); });
  }

 private:
  void serve(ClientContext* client, const KvRangeRequest& request) {
    const KeyUse use{text_of(request.start), kReadsKey | kIsSampled, KeyExtent::range,
                     text_of(request.end)};
    const bool is_stale = request.consistency == KvConsistency::stale;
    if (auto denial = admission_.admit(client, {.uses = {&use, 1}, .is_stale_read = is_stale})) {
      return post(client->loop, [this, denial = std::move(*denial)] {
        const KvCount none{denial.code, denial.message.c_str()};
        counted_ ? counted(&none) : done(none.code, none.message, nullptr, 0, false, kAgeUnknown);
      });
    }
    count_listing(client->router(), request);
    if (counted_) return count_range(client->router(), request, demand_, this);
    list_folders(client->router(), request, level_, client->account.get(), demand_, this);
  }

  void done(KvCode code, const char* message, const KvItem* items, uint32_t count, bool more,
            uint64_t age_ms) noexcept override {
    const std::unique_ptr<AdmittedRange> self(this);
    finish(code, message);
    listed_->done(code, message, items, count, more, age_ms);
  }
  void counted(const KvCount* count) noexcept override {
    const std::unique_ptr<AdmittedRange> self(this);
    finish(count->code, count->message);
    counted_->counted(count);
  }
  // A client that leaves is not a failure of the cluster.
  void finish(KvCode code, const char* message) {
    if (!demand_ || demand_->is_wanted() != 0) admission_.finish(&code, &message);
  }

  RequestAdmission admission_;
  KvDemand* const demand_;
  KvRangeDone* const listed_;
  KvCountDone* const counted_;
  const KvFolderLevel level_;
};

uint32_t effects_of(const KvTxnOperation& operation) {
  const TxnVerbTraits traits = txn_verb_traits(operation.verb);
  uint32_t effects = 0;
  if (traits.reads) effects |= kReadsKey;
  if (traits.writes) effects |= kWritesKey;
  if (traits.stores_value) effects |= kAddsData;
  return effects;
}

// Which branch will run is not known yet, so the first one with operations is the sample.
std::vector<KeyUse> uses_of(const KvTxnRequest& request) {
  const uint64_t parts = uint64_t{request.compare_count} + request.then_count + request.else_count;
  // A larger transaction is refused, and must not displace the sample.
  const auto sampled_if = [parts](bool is_sample) {
    return is_sample && parts <= kMaxTxnParts ? uint32_t{kIsSampled} : 0;
  };
  std::vector<KeyUse> uses;
  uses.reserve(parts);
  for (const KvCompare& compare : std::span(request.compares, request.compare_count)) {
    const uint32_t effects = compare.kind < KvCompareKind::value_is ? kProbesKey : kReadsKey;
    uses.push_back({text_of(compare.key), effects | sampled_if(parts == request.compare_count)});
  }
  bool is_first = true;
  for (const auto branch : {std::span(request.then_operations, request.then_count),
                            std::span(request.else_operations, request.else_count)}) {
    for (const KvTxnOperation& operation : branch) {
      const bool accompanies_get = (operation.flags & kKvGetVersion) != 0 && !uses.empty() &&
                                   uses.back().key == text_of(operation.key);
      uses.push_back({text_of(operation.key),
                      effects_of(operation) | sampled_if(is_first && !accompanies_get)});
    }
    is_first = branch.empty();
  }
  return uses;
}

void serve_txn(ClientContext* client, const KvTxnRequest& request, const KvTxnOptions& options,
               AdmittedTxn* admitted) {
  const std::vector<KeyUse> uses = uses_of(request);
  const uint64_t requests =
      options.request_count == kKvAlreadyCounted ? 0 : std::max<uint64_t>(options.request_count, 1);
  if (std::optional<Denial> denial = admitted->admit(client, {uses, requests})) {
    return post(client->loop, [denial = std::move(*denial), admitted] {
      deliver_txn_answer({denial.code, denial.message.c_str()}, admitted);
    });
  }
  start_txn(client->service->shared, client->router(), request, options,
            owner_check_for(client, request), client->account.get(), admitted->is_over_quota(),
            admitted);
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

void submit_key_request(ClientContext* client, const KvRequest& request, KvDone* done) {
  // Other values would be taken for the service's internal operations.
  if (request.operation > KvOperation::erase) {
    return refuse_key_request(client->loop, {KvCode::bad_request, "unknown operation"}, done);
  }
  auto* admitted = new AdmittedKeyRequest(client, request_kind_of(request.operation), done);
  if (!client->must_wait(is_stale_read(request))) return serve_key(client, request, admitted);
  auto copy = std::make_shared<KeyRequestCopy>(request);
  copy->request.deadline_ns = client->deadline_of(request.deadline_ns);
  client->hold(copy->request.deadline_ns,
               [client, copy, admitted] { serve_key(client, copy->request, admitted); });
}

void submit_range_request(ClientContext* client, const KvRangeRequest& request, KvRangeDone* done,
                          KvDemand* demand, const KvFolderLevel& level) {
  (new AdmittedRange(client, demand, done, nullptr, level))->serve_or_hold(client, request);
}

void submit_count_request(ClientContext* client, const KvRangeRequest& request, KvCountDone* done,
                          KvDemand* demand) {
  (new AdmittedRange(client, demand, nullptr, done))->serve_or_hold(client, request);
}

void submit_txn_request(ClientContext* client, const KvTxnRequest& request, KvTxnDone* done) {
  submit_txn_request(client, request, {}, new FirstVersionDone(done));
}

void submit_txn_request(ClientContext* client, const KvTxnRequest& request,
                        const KvTxnOptions& options, KvTransactionDone* done) {
  auto* admitted = new AdmittedTxn(client, RequestKind::txn, done);
  if (!client->must_wait(false)) return serve_txn(client, request, options, admitted);
  auto copy = std::make_shared<TxnRequestCopy>(request);
  copy->request.deadline_ns = client->deadline_of(request.deadline_ns);
  client->hold(copy->request.deadline_ns, [client, copy, options, admitted] {
    serve_txn(client, copy->request, options, admitted);
  });
}

}  // namespace grey::kv
