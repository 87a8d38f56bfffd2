#include "keyspace/keyspace_call.h"

#include <utility>

#include "grey/glue/bytes.h"
#include "grey/glue/plugin.h"
#include "single_response.h"

namespace grey::sim {

namespace {

constexpr uint64_t kKeyspaceTimeoutMs = 2'000;

KvVersionedOperation versioned_operation_of(const ModelOperation& model) {
  KvVersionedOperation operation{};
  operation.verb = model.verb;
  if (model.verb == KvVersionedVerb::put || model.verb == KvVersionedVerb::erase) {
    operation.flags = kKvWithItems;
  } else if (model.verb == KvVersionedVerb::compare) {
    operation.field = KvVersionedField::mod_revision;
    operation.relation = KvRelation::less;
  }
  if (model.flags != 0) operation.flags = model.flags;
  if (model.by_creation) {
    operation.field = KvVersionedField::create_revision;
    operation.relation = KvRelation::equal;
  }
  operation.max_create_revision = model.max_create_revision;
  operation.key = view_of(model.key);
  operation.end = view_of(model.end);
  operation.value = view_of(model.value);
  operation.number = model.number;
  operation.lease = model.lease;
  operation.limit = model.limit;
  return operation;
}

// Deletes itself.
class PendingKeyspaceCall final : private KvVersionedDone {
 public:
  explicit PendingKeyspaceCall(KeyspaceResponder done) : done_(std::move(done)) {}

  void submit(KvService* service, Loop* loop, const std::string& keyspace,
              const ModelRequest& model) {
    std::vector<KvVersionedOperation> operations;
    const bool renews = model.operations.front().verb == KvVersionedVerb::keep_alive;
    is_txn_ = !renews && (model.compare || model.operations.size() > 1);
    if (is_txn_) {
      KvVersionedOperation& txn = operations.emplace_back();
      txn.verb = KvVersionedVerb::txn;
      txn.compare_count = model.compare ? 1 : 0;
      txn.then_count = static_cast<uint32_t>(model.operations.size());
    }
    if (model.compare) operations.push_back(versioned_operation_of(*model.compare));
    for (const ModelOperation& each : model.operations)
      operations.push_back(versioned_operation_of(each));
    if (renews) operations.front().then_count = static_cast<uint32_t>(operations.size() - 1);
    const KvVersionedRequest request{sizeof(request),
                                     kKvCreateKeyspace,
                                     view_of(keyspace),
                                     operations.data(),
                                     static_cast<uint32_t>(operations.size()),
                                     model.consistency,
                                     loop->now_ns() + kKeyspaceTimeoutMs * testkit::kMillisecondNs};
    query_interface<KvVersioned>(service)->submit(loop, &request, this);
  }

 private:
  void done(const KvVersionedResponse* response) noexcept override {
    KeyspaceResponse copy{response->code, response->status};
    for (uint64_t i = is_txn_ ? 1 : 0; i < response->result_count; ++i) {
      const KvVersionedResult& result = response->results[i];
      ModelKeys& items = copy.results.emplace_back(ModelResult{result.count, {}}).items;
      for (uint64_t j = 0; j < result.item_count; ++j) {
        items[string_of(result.items[j].key)] = model_item_of(result.items[j]);
        copy.leases.insert(result.items[j].lease);
      }
      copy.has_more = result.more != 0;
    }
    done_(copy);
    delete this;
  }

  const KeyspaceResponder done_;
  bool is_txn_ = false;
};

}  // namespace

void send_keyspace_call(SimCluster* cluster, testkit::SimRandom* random,
                        const std::string& keyspace, const ModelRequest& request,
                        KeyspaceResponder done) {
  SimDaemon* daemon = cluster->any_daemon(random);
  const auto respond = expect_response<KeyspaceResponse>(
      cluster, daemon, kKeyspaceTimeoutMs + request.grace_ms, std::move(done));
  if (!daemon) return;
  daemon->on_service([keyspace, request, respond](Loop* loop, KvService* service) {
    if (!service) return respond({KvCode::starting});
    (new PendingKeyspaceCall(respond))->submit(service, loop, keyspace, request);
  });
}

}  // namespace grey::sim
