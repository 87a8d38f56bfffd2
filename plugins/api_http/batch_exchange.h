// POST /v1/batch: many operations, each atomic by itself, answered in order.
#ifndef GREY_PLUGINS_API_HTTP_BATCH_EXCHANGE_H_
#define GREY_PLUGINS_API_HTTP_BATCH_EXCHANGE_H_

#include <boost/json/value.hpp>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "exchange.h"
#include "grey/common/memory_hold.h"
#include "grey/glue/answer_forecast.h"
#include "grey/kv_txn.h"
#include "lease_id.h"
#include "paged_writes.h"

namespace grey::http {

struct BatchOperation {
  KvTxnVerb verb = KvTxnVerb::get;
  Buffer key;
  Buffer value;  // of an add: its 8 bytes
  KvCondition condition = KvCondition::none;
  uint64_t revision = 0;
  uint64_t ttl_ms = 0;
  std::optional<LeaseId> lease;  // of a put
};

// How many operations one batch may have.
constexpr size_t kMaxBatchOperations = 10'000;

// As a request spells it.
std::string_view verb_name(KvTxnVerb verb);

// Reads one operation of a batch or a transaction, {"put":{...}}; false with `error` filled when it
// is malformed.
bool parse_operation(const boost::json::value& value, BatchOperation* op, std::string* error);

// Reads the body's document. Nothing with `error` filled when it is malformed, and with `too_many`
// set when it has more operations than that.
std::optional<std::vector<BatchOperation>> parse_batch(ByteView body, std::string* error,
                                                       bool* too_many);

// The body is parsed when the batch begins: what it becomes takes more memory than it does.
class BatchExchange final : public Exchange {
 public:
  BatchExchange(const ApiContext* context, Loop* loop, Buffer body);

  uint64_t timeout_ms = 5000;
  bool is_bulk = false;  // the unconditional puts of a shard may share a log entry

 private:
  // One operation under way.
  struct Step final : KvDone {
    void done(const KvResponse* response) noexcept override { batch->step_done(*this, *response); }
    BatchExchange* batch = nullptr;
    size_t index = 0;
  };

  void run() override;
  void parse_and_start();
  size_t max_under_way() const;
  uint64_t bookkeeping_bytes(uint64_t operations) const;
  void advance();
  void give_up_rest();
  void submit(size_t index);
  bool may_submit(const BatchOperation& op) const;
  void step_done(Step& step, const KvResponse& response);
  std::string result_of(const BatchOperation& op, const KvResponse& response);

  const ApiContext* context_;
  Loop* loop_;
  uint64_t deadline_ns_ = 0;
  Buffer body_;
  std::vector<BatchOperation> operations_;
  std::vector<Step> steps_;
  std::vector<std::string> results_;  // as JSON
  uint64_t result_bytes_ = 0;
  AnswerForecast gets_;
  std::optional<PagedWrites> pages_;  // of a bulk batch
  MemoryHold bookkeeping_;
  size_t next_ = 0;
  size_t under_way_ = 0;
  // Keys being written by an operation under way: a later one on the same key waits, so that the
  // batch takes effect in order for each key.
  std::set<std::string_view> keys_under_way_;
};

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_BATCH_EXCHANGE_H_
