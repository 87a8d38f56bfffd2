#include "txn_call.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "grey/glue/bytes.h"
#include "grey/glue/plugin.h"
#include "grey/kv_transactions.h"

namespace grey::sim {
namespace {

// Deletes itself.
class PendingCall final : private KvTransactionDone, private KvDone, private KvRangeDone {
 public:
  PendingCall(KvService* service, Loop* loop, const TxnCall& call, TxnResponder done)
      : service_(service),
        loop_(loop),
        deadline_ns_(loop->now_ns() + call.timeout_ms * 1'000'000),
        done_(std::move(done)) {}

  void submit_transaction(const TxnCall& call) {
    std::vector<KvCompare> compares;
    compares.reserve(call.compares.size());
    for (const TxnCall::Compare& compare : call.compares) {
      const BufferRef value = compare.value.empty() ? BufferRef{} : keep(compare.value);
      compares.push_back({compare.kind, 0, compare.operand, keep(compare.key), value});
    }
    const std::vector<KvTxnOperation> then = convert(call.then);
    const std::vector<KvTxnOperation> otherwise = convert(call.otherwise);
    KvTxnRequest request{};
    request.struct_size = sizeof(request);
    request.deadline_ns = deadline_ns_;
    request.compares = compares.data();
    request.compare_count = static_cast<uint32_t>(compares.size());
    request.then_operations = then.data();
    request.then_count = static_cast<uint32_t>(then.size());
    request.else_operations = otherwise.data();
    request.else_count = static_cast<uint32_t>(otherwise.size());
    KvTxnOptions options{};
    options.struct_size = sizeof(options);
    options.abort_on_error = call.abort_on_error ? 1 : 0;
    options.flags = kKvRecallResults;
    set_session(call, &options);
    query_interface<KvTransactions>(service_)->submit(loop_, &request, &options, this);
  }

  void submit_plain(const TxnCall& call) {
    const TxnCall::Operation& operation = call.then.front();
    KvRequest request{};
    request.struct_size = sizeof(request);
    request.operation = static_cast<KvOperation>(operation.verb);
    request.deadline_ns = deadline_ns_;
    request.key = keep(operation.key);
    if (operation.verb == KvTxnVerb::put) request.value = keep(operation.value);
    request.ttl_ms = operation.ttl_ms;
    set_session(call, &request);
    service_->submit(loop_, &request, this);
  }

  void submit_listing(const std::string& key) {
    KvRangeRequest request{};
    request.struct_size = sizeof(request);
    request.start = view_of(keep(key));
    request.end = view_of(keep(key + '\0'));
    request.limit = 10;
    request.max_bytes = 1 << 20;
    request.deadline_ns = deadline_ns_;
    service_->submit_range(loop_, &request, this);
  }

 private:
  // The last byte separates these sessions from those of the single-key clients.
  template <typename Request>
  static void set_session(const TxnCall& call, Request* request) {
    if (call.session == 0) return;
    request->has_session = 1;
    std::memcpy(request->session_id, &call.session, sizeof(call.session));
    request->session_id[15] = 1;
    request->serial = call.serial;
  }

  BufferRef keep(const std::string& text) {
    return buffers_.emplace_back(Buffer::copy_of(text)).ref();
  }

  std::vector<KvTxnOperation> convert(const std::vector<TxnCall::Operation>& operations) {
    std::vector<KvTxnOperation> converted;
    converted.reserve(operations.size());
    for (const TxnCall::Operation& each : operations) {
      const BufferRef value = each.value.empty() ? BufferRef{} : keep(each.value);
      converted.push_back({each.verb, each.flags, each.ttl_ms, {}, keep(each.key), value});
      std::ranges::copy(each.lease, converted.back().lease);
    }
    return converted;
  }

  void done(const KvTxnResponse* response) noexcept override {
    TxnResponse copy{response->code, response->held != 0, response->aborted != 0};
    copy.repeated = response->repeated != 0;
    for (uint32_t i = 0; response->code == KvCode::ok && i < response->result_count; ++i) {
      const KvTxnResult& result = response->results[i];
      copy.results.push_back({result.code, result.revision, string_of(result.value)});
    }
    finish(copy);
  }

  void done(const KvResponse* response) noexcept override {
    if (response->code != KvCode::ok && response->code != KvCode::not_found) {
      return finish({response->code});
    }
    finish_with({response->code, response->revision, string_of(view_of(response->value))});
  }

  void done(KvCode code, const char*, const KvItem* items, uint32_t count, bool,
            uint64_t) noexcept override {
    if (code != KvCode::ok) return finish({code});
    if (count == 0) return finish_with({KvCode::not_found, 0, ""});
    finish_with({code, items->revision, string_of(items->value)});
  }

  void finish_with(const TxnResponse::Result& result) {
    finish({KvCode::ok, true, false, {result}});
  }

  void finish(const TxnResponse& response) {
    done_(response);
    delete this;
  }

  KvService* const service_;
  Loop* const loop_;
  const uint64_t deadline_ns_;
  const TxnResponder done_;
  std::vector<Buffer> buffers_;
};

}  // namespace

bool TxnCall::writes() const {
  return std::ranges::any_of(then, [](const auto& each) { return each.verb != KvTxnVerb::get; });
}

void TxnCall::spoil(const std::string& missing_key) {
  then.push_back({KvTxnVerb::put, missing_key, "0", kOnlyIfPresent});
  abort_on_error = true;
}

void submit_call(KvService* service, Loop* loop, const TxnCall& call, TxnResponder done) {
  auto* pending = new PendingCall(service, loop, call, std::move(done));
  switch (call.api) {
    case TxnCall::Api::transaction:
      return pending->submit_transaction(call);
    case TxnCall::Api::plain:
      return pending->submit_plain(call);
    case TxnCall::Api::listing:
      return pending->submit_listing(call.then.front().key);
  }
}

}  // namespace grey::sim
