// Runs one check on a local replica and reports what it finds to the replica's health.
#ifndef GREY_SERVICE_KV_REPLICA_INSPECTOR_H_
#define GREY_SERVICE_KV_REPLICA_INSPECTOR_H_

#include "backup/inspection.h"
#include "grey/storage_integrity.h"
#include "grey/storage_verify_runs.h"
#include "request/router.h"

namespace grey::kv {

// On the group's loop. Call one of the public methods. Reads end early when the router stops.
class ReplicaInspector {
 public:
  // Within a `run` other than 0, the engine checks each file once, at a limited rate.
  ReplicaInspector(RouterShared* shared, uint32_t group, uint64_t run);

  // `view` is that of the request's fence, or null.
  Async<> inspect(InspectionStep step, const FencedView* view, Inspection* result);
  // Reads the whole replica as it is now. Marks it corrupt, or removes such a mark.
  Async<> scrub();
  // Saves the readable keys of a replica that a snapshot is about to replace.
  Async<> save();
  Async<> yield_leadership();

 private:
  bool same_replica() const;
  Async<ViewPageStatus> run_step(InspectionStep step, Inspection* result);
  Async<ViewPageStatus> check_engine();
  Async<Status> check_in_steps(StorageVerifyRuns* runs);
  Async<Status> check_at_once(ErrorText* error);
  Async<ViewPageStatus> take_digest(Ref<StorageView> view, ViewDigest* out);
  Async<bool> replace();
  ViewPageStatus failed(Status status);

  RouterShared* shared_;
  const uint32_t group_;
  const uint64_t run_;
  Router* router_;
  ShardReplica* replica_;
  const uint64_t generation_;
  Ref<StorageIntegrity> integrity_;  // may be null
  FencedView view_{};                // of the fence, if there is one
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_REPLICA_INSPECTOR_H_
