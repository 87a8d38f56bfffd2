// Lease and transaction services that record requests and respond as the test has set.
#ifndef GREY_PLUGINS_API_HTTP_TESTING_LEASES_H_
#define GREY_PLUGINS_API_HTTP_TESTING_LEASES_H_

#include <span>
#include <string>
#include <vector>

#include "grey/glue/plugin.h"
#include "grey/kv_leases.h"
#include "grey/kv_transactions.h"
#include "grey/testkit/service.h"
#include "json_text.h"
#include "lease_id.h"

namespace grey::http {

class FakeLeases final : public testkit::Service<KvLeases> {
 public:
  void submit(Loop* loop, const KvLeaseRequest* request, KvLeaseDone* done) noexcept override {
    requests.push_back(*request);
    near_key = string_of(request->near_key);
    post(loop, [done, sent = response] { done->done(&sent); });
  }

  std::vector<KvLeaseRequest> requests;
  std::string near_key;
  KvLeaseResponse response{sizeof(response), KvCode::ok, "because",           {0xab},
                           15'000,           0,          view_of("token:app")};
};

class FakeLeaseTxns final : public testkit::Service<KvTransactions> {
 public:
  void submit(Loop* loop, const KvTxnRequest* request, const KvTxnOptions* given,
              KvTransactionDone* done) noexcept override {
    options = *given;
    asked.clear();
    for (const KvCompare& compare : std::span(request->compares, request->compare_count)) {
      asked += "if " + std::to_string(static_cast<uint32_t>(compare.kind)) + " " +
               std::to_string(compare.revision) + "; ";
    }
    describe("then ", {request->then_operations, request->then_count});
    describe("else ", {request->else_operations, request->else_count});
    post(loop, [done, sent = response, only = result]() mutable {
      sent.results = &only;
      sent.result_count = sent.repeated != 0 ? 0 : 1;
      done->done(&sent);
    });
  }

  std::string asked;  // the last request
  KvTxnOptions options = {};
  KvTxnResponse response{sizeof(response), KvCode::ok, "because", 1, 0, 0, 0, nullptr, 0, 0};
  KvTxnResult result{KvCode::ok, 0, 12, 0, {}};

 private:
  void describe(const char* branch, std::span<const KvTxnOperation> operations) {
    for (const KvTxnOperation& operation : operations) {
      asked += branch + (is_null_lease(operation.lease) ? "flags " + std::to_string(operation.flags)
                                                        : hex_text(operation.lease));
      asked += "; ";
    }
  }
};

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_TESTING_LEASES_H_
