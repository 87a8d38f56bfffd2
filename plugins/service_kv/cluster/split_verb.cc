// The verb that splits shards.
#include "cluster/cluster_verbs.h"
#include "cluster/split_view.h"

namespace grey::kv {
namespace {

// Returns the refusal, if any.
std::optional<Document> find_split_subject(const NumberOrName& shard, const ControlState& state,
                                           uint32_t* subject) {
  *subject = kAllShards;
  if (shard == NumberOrName("all")) return std::nullopt;
  const int64_t* number = std::get_if<int64_t>(&shard);
  if (!number || *number < 0) return bad_request(R"("shard" must be a shard number or "all")");
  if (static_cast<uint64_t>(*number) + 1 >= state.groups.size()) {
    return error_document(KvCode::not_found, "no such shard: " + std::to_string(*number) +
                                                 "; greyctl cluster replication lists them");
  }
  *subject = static_cast<uint32_t>(*number) + 1;
  return std::nullopt;
}

}  // namespace

// Responds as soon as the job exists. A client that waited for its end, and lost the response,
// would split all shards again.
Async<HandlerResult> ClusterVerbs::split(const action::Split& arguments, const ActionCall& call) {
  if (arguments.request_id.value_or(1) < 1)
    co_return bad_request(R"("request_id" must be positive)");
  const Failure failure = co_await refresh_reports();
  if (failure) co_return *failure;
  uint32_t subject = kAllShards;
  if (auto refusal = find_split_subject(arguments.shard, *state(), &subject)) co_return *refusal;
  const Observations& seen = scheduler_->latest()->seen;
  if (arguments.dry_run) co_return json_document(describe_split_plan({*state(), seen}, subject));
  const auto request_id = static_cast<uint64_t>(arguments.request_id.value_or(0));
  const auto start = [subject, seen, request_id, now_ms = shared_->host->clock()->wall_ms()](
                         ControlState* state, std::string* refusal) {
    for (const auto& [id, job] : state->jobs) {
      if (request_id != 0 && job.request_id == request_id && split_subject(job) == subject)
        return id;
    }
    if (const Job* job = running_split_job(*state, subject)) return job->id;
    *refusal = why_not_split({*state, seen}, subject);
    if (!refusal->empty()) return uint64_t{0};
    Job& job = begin_split_job(state, subject, false, now_ms);
    job.request_id = request_id;
    return job.id;
  };
  const std::string shards = subject == kAllShards ? "all shards" : shard_list({subject});
  PlannedChange change = begin(shards, start, call, JobWait::until_begun);
  if (subject == kAllShards && request_id == 0) {
    change.if_unconfirmed =
        "the control group did not confirm the split in time; check "
        "/v1/cluster/jobs first, because a retry may split all shards twice";
  }
  co_return change;
}

}  // namespace grey::kv
