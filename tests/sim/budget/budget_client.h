// The requests whose cost is counted.
#ifndef GREY_TESTS_SIM_BUDGET_BUDGET_CLIENT_H_
#define GREY_TESTS_SIM_BUDGET_BUDGET_CLIENT_H_

#include <string>

#include "grey/glue/bytes.h"
#include "grey/kv_transactions.h"
#include "grey/kv_versioned.h"
#include "layout/shard_map.h"

namespace grey::sim {

// Has its own keys, and one request at a time. It allocates nothing for a successful request.
class BudgetClient final : private KvDone, private KvTransactionDone, private KvVersionedDone {
 public:
  using Request = void (BudgetClient::*)(Loop*, KvService*);

  BudgetClient(uint32_t number, const kv::ShardMap& shards);

  void put(Loop* loop, KvService* service) { submit_plain(loop, service, KvOperation::put); }
  void get(Loop* loop, KvService* service) { submit_plain(loop, service, KvOperation::get); }
  // Puts two keys of different shards.
  void transact(Loop* loop, KvService* service);
  // Kubernetes' transaction: a put if the mod revision is unchanged, and otherwise a get.
  void etcd_update(Loop* loop, KvService* service);
  void etcd_get(Loop* loop, KvService* service);

  // Why the last request did not succeed, or "".
  std::string take_problem();

 private:
  static constexpr char kNoResponse[] = "no response";

  void submit_plain(Loop* loop, KvService* service, KvOperation operation);
  void submit_versioned(Loop* loop, KvService* service, const KvVersionedOperation* operations,
                        uint32_t count);
  void done(const KvResponse* response) noexcept override;
  void done(const KvTxnResponse* response) noexcept override;
  void done(const KvVersionedResponse* response) noexcept override;
  void finish(KvCode code, const char* message);

  Buffer key_;
  Buffer other_key_;
  Buffer value_;
  int64_t mod_revision_ = 0;
  std::string problem_ = kNoResponse;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_BUDGET_BUDGET_CLIENT_H_
