// The verb that splits shards.
#include "cluster/cluster_verbs.h"
#include "cluster/split_view.h"
#include "cluster/verb_fields.h"

namespace grey::kv {
namespace {

namespace json = boost::json;

// Returns the refusal, if any. A misspelled "dry_run" must not start a split.
std::optional<Document> read_split_subject(const json::object& fields, const ControlState& state,
                                           uint32_t* subject) {
  for (const auto& field : fields) {
    if (field.key() == "shard" || (field.key() == "dry_run" && field.value().is_bool())) continue;
    return error_document(400, "bad_request",
                          "invalid field \"" + std::string(field.key()) +
                              "\": the body has \"shard\", and optionally the boolean \"dry_run\"",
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

void ClusterVerbs::split(const VerbRequest& request, Done done) {
  const Done respond = std::move(done);
  with_current_reports(respond, [this, request, respond] { split_as_seen(request, respond); });
}

// Responds as soon as the job exists. A client that waited for its end, and lost the response,
// would split all shards again.
void ClusterVerbs::split_as_seen(const VerbRequest& request, Done done) {
  const json::object fields = fields_of(request.body);
  uint32_t subject = kAllShards;
  if (auto refusal = read_split_subject(fields, *state(), &subject)) return done(*refusal);
  if (state()->cluster.level < kSplitLevel) {
    return done(level_unavailable(*state(), kSplitLevel, "shard splits"));
  }
  const Observations& seen = scheduler_->latest()->seen;
  if (flag_at(fields, "dry_run")) {
    return done({200, json::serialize(describe_split_plan({*state(), seen}, subject))});
  }
  const auto start = [subject, seen, now_ms = shared_->host->clock()->wall_ms()](
                         ControlState* state, std::string* refusal) {
    if (const Job* job = running_split_job(*state, subject)) return job->id;
    *refusal = why_not_split({*state, seen}, subject);
    return refusal->empty() ? begin_split_job(state, subject, false, now_ms).id : uint64_t{0};
  };
  begin(subject == kAllShards ? "all shards" : shard_list({subject}), start, request.deadline_ns,
        std::move(done), JobWait::until_begun);
}

}  // namespace grey::kv
