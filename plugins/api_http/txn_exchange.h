// POST /v1/txn: compares, and what to do depending on whether they hold, in one moment.
#ifndef GREY_PLUGINS_API_HTTP_TXN_EXCHANGE_H_
#define GREY_PLUGINS_API_HTTP_TXN_EXCHANGE_H_

#include <optional>
#include <vector>

#include "batch_exchange.h"
#include "exchange.h"
#include "grey/common/memory_hold.h"
#include "grey/kv_transactions.h"

namespace grey::http {

struct TxnCompare {
  KvCompareKind kind = KvCompareKind::exists;
  uint64_t revision = 0;  // or the bound of an integer compare
  Buffer key;
  Buffer value;
};

struct TxnStep : BatchOperation {
  bool keep_ttl = false;  // of a put
};

struct TxnDocument {
  std::vector<TxnCompare> compares;
  std::vector<TxnStep> then;
  std::vector<TxnStep> otherwise;
  bool abort_on_error = false;
};

// Reads the body's document, as parse_batch does.
std::optional<TxnDocument> parse_txn(ByteView body, std::string* error, bool* too_many);

class TxnExchange final : public Exchange, private KvTransactionDone {
 public:
  // `options` has the session, if any.
  TxnExchange(const ApiContext* context, Loop* loop, const KvTxnOptions& options, Buffer body)
      : context_(context), loop_(loop), options_(options), body_(std::move(body)) {}

  uint64_t timeout_ms = 5000;

 private:
  void run() override;
  void parse_and_submit();
  void done(const KvTxnResponse* response) noexcept override;
  void append_results(const std::vector<TxnStep>& operations, const KvTxnResponse& response,
                      std::string* text) const;
  // False: it has appended why the value is left out.
  bool append_value(const KvTxnResult& result, std::string* text) const;

  const ApiContext* context_;
  Loop* loop_;
  KvTxnOptions options_;
  Buffer body_;
  TxnDocument txn_;
  MemoryHold parts_memory_;
  uint64_t deadline_ns_ = 0;
};

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_TXN_EXCHANGE_H_
