#include "recovery/survey.h"

#include "layout/field_codec.h"

namespace grey::kv {
namespace {

constexpr auto kPlacementFields = [](auto& codec, Is<ReplicaPlacement> auto& replica) {
  codec(replica.replica_id, replica.node_number);
  codec.enumerator(replica.role, ReplicaRole::outgoing);
};

constexpr auto kForceOrderFields = [](auto& codec, Is<ForceOrder> auto& order) {
  codec(order.group, order.term, order.last.term, order.last.index, order.retired);
  codec.list(order.replicas, kPlacementFields);
};

constexpr auto kSurveyRequestFields = [](auto& codec, Is<SurveyRequest> auto& request) {
  codec.header(MessageType::survey_request);
  codec(request.round, request.orders.control_replica);
  codec.list(request.orders.forces, kForceOrderFields);
};

constexpr auto kSurveyedSplitFields = [](auto& codec, Is<SurveyedSplit> auto& known) {
  codec(known.children);
  kSplitFields(codec, known.split);
  for (auto& target : known.targets) {
    codec(target.generation, target.next_replica_id);
    codec.list(target.replicas, kPlacementFields);
    codec.list(target.former);
  }
};

constexpr auto kSurveyReplyFields = [](auto& codec, Is<SurveyReply> auto& reply) {
  codec.header(MessageType::survey_reply);
  codec(reply.round, reply.node.level, reply.node.epoch);
  codec.list(reply.node.linked);
  const uint32_t level = reply.node.level;
  codec.list(reply.node.replicas, [level](auto& item, Is<SurveyedReplica> auto& each) {
    item(each.group, each.id, each.intact, each.eligible, each.settling, each.corrupt,
         each.configuration_committed, each.leader, each.term, each.last.term, each.last.index,
         each.last_entry_ms, each.commit_index, each.heard_commit_index, each.age_ms, each.retired,
         each.problem);
    item.list(each.configuration, kPlacementFields);
    if (level >= kDurableDiscardLevel) item(each.durable_lowest_id);
    if (level < kSplitLevel) return;
    item(each.sealed, each.complete, each.current, each.parent_seal_revision, each.last_revision);
  });
  if (level >= kSplitLevel) codec.list(reply.node.splits, kSurveyedSplitFields);
};

}  // namespace

std::set<uint32_t> configured_members(const NodeSurvey& node) {
  std::set<uint32_t> numbers;
  for (const SurveyedReplica& replica : node.replicas) {
    for (const ReplicaPlacement& member : replica.configuration) numbers.insert(member.node_number);
  }
  return numbers;
}

std::string encode_survey_request(const SurveyRequest& request) {
  return encode_fields(kSurveyRequestFields, request);
}

std::string encode_survey_reply(const SurveyReply& reply) {
  return encode_fields(kSurveyReplyFields, reply);
}

bool decode_survey_request(ByteView bytes, SurveyRequest* out) {
  return decode_fields(bytes, kSurveyRequestFields, out);
}

bool decode_survey_reply(ByteView bytes, uint32_t sender, SurveyReply* out) {
  if (!decode_fields(bytes, kSurveyReplyFields, out)) return false;
  for (SurveyedReplica& replica : out->node.replicas) replica.node = sender;
  return true;
}

}  // namespace grey::kv
