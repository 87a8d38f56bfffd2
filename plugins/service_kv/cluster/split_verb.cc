// The verb that splits shards.
#include "cluster/cluster_verbs.h"
#include "cluster/split_view.h"
#include "cluster/verb_fields.h"

namespace grey::kv {
namespace {

namespace json = boost::json;

// 0 if it is missing or invalid.
uint64_t request_id_in(const json::object& fields) {
  const json::value* id = fields.if_contains("request_id");
  return id && id->is_int64() && id->get_int64() > 0 ? static_cast<uint64_t>(id->get_int64()) : 0;
}

// Returns the refusal, if any. A misspelled "dry_run" must not start a split.
std::optional<Document> read_split_subject(const json::object& fields, const ControlState& state,
                                           uint32_t* subject) {
  for (const auto& field : fields) {
    if (field.key() == "shard" || (field.key() == "dry_run" && field.value().is_bool())) continue;
    if (field.key() == "request_id" && request_id_in(fields) != 0) continue;
    return error_document(400, "bad_request",
                          "invalid field \"" + std::string(field.key()) +
                              "\": the body has \"shard\", and optionally the boolean \"dry_run\" "
                              "and the positive integer \"request_id\"",
                          false);
  }
  *subject = kAllShards;
  if (text_at(fields, "shard") == "all") return std::nullopt;
  const json::value* shard = fields.if_contains("shard");
  if (!shard || !shard->is_int64() || shard->get_int64() < 0) {
    return error_document(400, "bad_request", "\"shard\" must be a shard number or \"all\"", false);
  }
  if (static_cast<uint64_t>(shard->get_int64()) + 1 >= state.groups.size()) {
    return error_document(
        404, "not_found",
        "no such shard: " + json::serialize(*shard) + "; greyctl cluster replication lists them",
        false);
  }
  *subject = static_cast<uint32_t>(shard->get_int64()) + 1;
  return std::nullopt;
}

}  // namespace

// Responds as soon as the job exists. A client that waited for its end, and lost the response,
// would split all shards again.
Async<Document> ClusterVerbs::split(const VerbRequest& request) {
  const Failure failure = co_await refresh_reports();
  if (failure) co_return *failure;
  const json::object fields = fields_of(request.body);
  uint32_t subject = kAllShards;
  if (auto refusal = read_split_subject(fields, *state(), &subject)) co_return *refusal;
  if (state()->cluster.level < kSplitLevel) {
    co_return level_unavailable(*state(), kSplitLevel, "shard splits");
  }
  const Observations& seen = scheduler_->latest()->seen;
  if (flag_at(fields, "dry_run")) {
    co_return Document{200, json::serialize(describe_split_plan({*state(), seen}, subject))};
  }
  const auto start = [subject, seen, request_id = request_id_in(fields),
                      now_ms = shared_->host->clock()->wall_ms()](ControlState* state,
                                                                  std::string* refusal) {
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
  const bool is_repeatable = subject != kAllShards || request_id_in(fields) != 0;
  const std::string shards = subject == kAllShards ? "all shards" : shard_list({subject});
  const Document response = co_await begin(shards, start, request, JobWait::until_begun);
  if (response.http_status != 504 || is_repeatable) co_return response;
  co_return error_document(504, "unknown_outcome",
                           "the control group did not confirm the split in time; check "
                           "/v1/cluster/jobs first, because a retry may split all shards twice",
                           false);
}

}  // namespace grey::kv
