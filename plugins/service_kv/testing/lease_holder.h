// Runs requests of KvLeases to their response.
#ifndef GREY_SERVICE_KV_LEASE_HOLDER_H_
#define GREY_SERVICE_KV_LEASE_HOLDER_H_

#include <algorithm>
#include <string>
#include <vector>

#include "grey/kv_leases.h"
#include "testing/txn_client.h"

namespace grey::kv {

struct LeaseHolder final : KvLeaseDone {
  // `at` is a node's service, or a signed-in caller.
  LeaseHolder(World* in, Object* at, Loop* on, const LeaseId& lease = kNoLease)
      : world(in), service(at), loop(on), id(lease) {}

  void submit(KvLeaseVerb verb, uint64_t ttl_ms = 0, std::string_view near_key = "") {
    KvLeaseRequest request{sizeof(request), verb, {}, ttl_ms, 0, view_of(near_key)};
    std::ranges::copy(id, request.lease);
    ended = false;
    query_interface<KvLeases>(service)->submit(loop, &request, this);
    EXPECT_FALSE(ended) << "responded inside submit()";
  }
  KvCode await() {
    EXPECT_TRUE(world->run_until([this] { return ended; }));
    return response.code;
  }
  KvCode run(KvLeaseVerb verb) {
    submit(verb);
    return await();
  }
  KvCode grant(uint64_t ttl_ms, std::string_view near_key = "") {
    submit(KvLeaseVerb::grant, ttl_ms, near_key);
    return await();
  }
  KvTxnOperation leased_put(std::string_view key) const {
    KvTxnOperation put = TxnClient::operation(KvTxnVerb::put, key);
    std::ranges::copy(id, put.lease);
    return put;
  }
  // Puts the keys with the lease, in one transaction.
  KvCode attach(const std::vector<std::string>& keys, const KvTxnOptions* options = nullptr) const {
    std::vector<KvTxnOperation> puts;
    puts.reserve(keys.size());
    for (const std::string& key : keys) puts.push_back(leased_put(key));
    return TxnClient().run(world, service, loop, {}, puts, options);
  }

  void done(const KvLeaseResponse* given) noexcept override {
    EXPECT_FALSE(std::exchange(ended, true));
    response = *given;
    message = given->message;
    if (given->code != KvCode::ok) return;
    id = lease_id_at(given->lease);
    owner = string_of(given->owner);
  }

  World* world;
  Object* service;
  Loop* loop;
  LeaseId id;
  bool ended = false;
  KvLeaseResponse response{};  // its pointers are no longer valid
  std::string message;
  std::string owner;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_LEASE_HOLDER_H_
