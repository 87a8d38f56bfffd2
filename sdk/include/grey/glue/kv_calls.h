// Requests to the key-value service whose answers come to functions. Compiled into the plugin;
// nothing here crosses the border.
#ifndef GREY_GLUE_KV_CALLS_H_
#define GREY_GLUE_KV_CALLS_H_

#include <atomic>
#include <functional>
#include <memory>
#include <span>
#include <utility>

#include "grey/glue/plugin.h"
#include "grey/kv.h"
#include "grey/kv_transactions.h"
#include "grey/kv_txn.h"

namespace grey {

// Every request is answered, at its deadline at the latest, and also one that nobody waits for any
// more: a function that belongs to a client holds it by a weak_ptr. A plugin's stop() waits for
// end().
class KvCalls {
 public:
  using Answer = std::function<void(const KvResponse&)>;
  // As KvTxnDone::done.
  using TxnAnswer = std::function<void(KvCode, const char* message, bool held,
                                       std::span<const KvTxnResult> results)>;
  using TransactionAnswer = std::function<void(const KvTxnResponse&)>;
  // As KvRangeDone::done.
  using RangeAnswer =
      std::function<void(KvCode, const char* message, std::span<const KvItem> items, bool more)>;

  KvCalls(Host* host, KvService* kv) : host_(host), kv_(kv) {}

  // `answer` on `loop`, which is the caller's.
  void get(Loop* loop, std::string_view key, Answer answer) {
    submit(loop, KvOperation::get, key, "", std::move(answer));
  }
  void put(Loop* loop, std::string_view key, std::string_view value, Answer answer) {
    submit(loop, KvOperation::put, key, value, std::move(answer));
  }
  void erase(Loop* loop, std::string_view key, Answer answer) {
    submit(loop, KvOperation::erase, key, "", std::move(answer));
  }
  // For conditions, deadlines, stale reads.
  void submit(Loop* loop, const KvRequest& request, Answer answer) {
    submit(loop, kv_, request, std::move(answer));
  }
  // To the service of one client (grey/kv_access.h).
  void submit(Loop* loop, KvService* kv, const KvRequest& request, Answer answer) {
    ++open_;
    kv->submit(loop, &request, new Call(this, std::move(answer)));
  }
  void submit(Loop* loop, KvTxns* txns, const KvTxnRequest& request, TxnAnswer answer) {
    ++open_;
    txns->submit(loop, &request, new TxnCall(this, std::move(answer)));
  }
  void submit(Loop* loop, KvTransactions* transactions, const KvTxnRequest& request,
              const KvTxnOptions& options, TransactionAnswer answer) {
    ++open_;
    transactions->submit(loop, &request, &options, new TransactionCall(this, std::move(answer)));
  }
  void submit(Loop* loop, const KvRangeRequest& request, RangeAnswer answer) {
    submit(loop, kv_, request, std::move(answer));
  }
  void submit(Loop* loop, KvService* kv, const KvRangeRequest& request, RangeAnswer answer) {
    ++open_;
    kv->submit_range(loop, &request, new RangeCall(this, std::move(answer)));
  }

  // end() also waits until the result is destroyed. Its holder may go on submitting requests.
  std::shared_ptr<void> hold() {
    ++open_;
    return {this, [](KvCalls* calls) { calls->one_less(); }};
  }

  // In stop(): `done` on loop 0 once everything has been answered. No request may follow.
  void end(Completion* done) {
    end_ = done;
    one_less();
  }

 private:
  // What the function holds goes before the request counts as answered.
  template <typename Function>
  struct Waiting {
    Waiting(KvCalls* owner, Function function) : calls(owner), answer(std::move(function)) {}
    ~Waiting() {
      answer = nullptr;
      calls->one_less();
    }
    KvCalls* calls;
    Function answer;
  };
  struct Call final : KvDone, Waiting<Answer> {
    using Waiting::Waiting;
    void done(const KvResponse* response) noexcept override {
      answer(*response);
      delete this;
    }
  };
  struct TxnCall final : KvTxnDone, Waiting<TxnAnswer> {
    using Waiting::Waiting;
    void done(KvCode code, const char* message, uint32_t held, const KvTxnResult* results,
              uint32_t count) noexcept override {
      answer(code, message, held != 0, {results, count});
      delete this;
    }
  };
  struct TransactionCall final : KvTransactionDone, Waiting<TransactionAnswer> {
    using Waiting::Waiting;
    void done(const KvTxnResponse* response) noexcept override {
      answer(*response);
      delete this;
    }
  };
  struct RangeCall final : KvRangeDone, Waiting<RangeAnswer> {
    using Waiting::Waiting;
    void done(KvCode code, const char* message, const KvItem* items, uint32_t count, bool more,
              uint64_t) noexcept override {
      answer(code, message, {items, count}, more);
      delete this;
    }
  };

  void submit(Loop* loop, KvOperation operation, std::string_view key, std::string_view value,
              Answer answer) {
    const Buffer key_bytes = Buffer::copy_of(key), value_bytes = Buffer::copy_of(value);
    KvRequest request{};
    request.struct_size = sizeof(request);
    request.operation = operation;
    request.key = key_bytes.ref();
    request.value = value_bytes.ref();
    submit(loop, request, std::move(answer));
  }
  // Behind the last one this may be gone.
  void one_less() {
    if (open_.fetch_sub(1) == 1)
      post(host_->loop(0), [done = end_] { done->complete(ok_status()); });
  }

  Host* host_;
  KvService* kv_;
  std::atomic<uint64_t> open_{1};  // requests, and one until end()
  Completion* end_ = nullptr;
};

}  // namespace grey

#endif  // GREY_GLUE_KV_CALLS_H_
