// Runs one check on a local replica and reports what it finds to the replica's health.
#ifndef GREY_SERVICE_KV_REPLICA_INSPECTOR_H_
#define GREY_SERVICE_KV_REPLICA_INSPECTOR_H_

#include <atomic>
#include <functional>
#include <memory>
#include <string>

#include "backup/inspection.h"
#include "grey/storage_integrity.h"
#include "request/router.h"

namespace grey::kv {

// On the group's loop. Call one of the public methods; `done` is called once, perhaps inside it.
class ReplicaInspector : public std::enable_shared_from_this<ReplicaInspector> {
 public:
  using Done = std::function<void(const Inspection&)>;

  ReplicaInspector(RouterShared* shared, uint32_t group, const std::atomic<bool>* stop, Done done);

  // `view` is that of the request's fence, or null.
  void inspect(InspectionStep step, const FencedView* view);
  // Reads the whole replica as it is now. Marks it corrupt, or removes such a mark.
  void scrub();
  // Saves the readable keys of a replica that a snapshot is about to replace.
  void save();
  void yield_leadership();

 private:
  bool same_replica() const;
  void check_engine(bool required, std::function<void()> next);
  void take_digest();
  void replace();
  void saved(Status status, const std::string& where);
  void failed(Status status);
  void finish(ViewPageStatus status);

  RouterShared* shared_;
  const uint32_t group_;
  const std::atomic<bool>* stop_;
  Done done_;
  Router* router_;
  ShardReplica* replica_;
  const uint64_t generation_;
  Ref<StorageIntegrity> integrity_;  // may be null
  bool scrubbing_ = false;
  FencedView view_{};
  ErrorText error_ = empty_error_text();
  Inspection result_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_REPLICA_INSPECTOR_H_
