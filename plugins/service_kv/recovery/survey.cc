#include "recovery/survey.h"

#include "grey/glue/wire.h"
#include "layout/message.h"

namespace grey::kv {
namespace {

// The field lists below are written once and run with either of these two codecs.
class SurveyEncoder {
 public:
  explicit SurveyEncoder(std::string* out) : writer_(out) {}

  template <typename... Fields>
  void operator()(const Fields&... fields) {
    (put(fields), ...);
  }
  template <typename Item, typename Each>
  void list(const std::vector<Item>& items, Each each) {
    put(static_cast<uint32_t>(items.size()));
    for (const Item& item : items) each(item);
  }
  void header(MessageType type) { (*this)(static_cast<uint8_t>(type), kMessageVersion); }

 private:
  template <std::unsigned_integral Number>
  void put(Number value) {
    writer_.number(value);
  }
  void put(ReplicaRole role) { put(static_cast<uint8_t>(role)); }
  void put(const Split& split) { encode(split, &writer_); }
  void put(const std::string& text) { writer_.text(text); }

  WireWriter<std::string> writer_;
};

class SurveyDecoder {
 public:
  explicit SurveyDecoder(ByteView bytes) : reader_(bytes) {}

  template <typename... Fields>
  void operator()(Fields&... fields) {
    (get(&fields), ...);
  }
  template <typename Item, typename Each>
  void list(std::vector<Item>& items, Each each) {
    const auto count = reader_.number<uint32_t>();
    for (uint32_t i = 0; i < count && reader_.ok(); ++i) each(items.emplace_back());
  }
  void header(MessageType type) {
    if (reader_.number<uint8_t>() != static_cast<uint8_t>(type)) reader_.spoil();
    if (reader_.number<uint8_t>() != kMessageVersion) reader_.spoil();
  }
  bool done() const { return reader_.done(); }

 private:
  template <std::unsigned_integral Number>
  void get(Number* value) {
    *value = reader_.number<Number>();
  }
  void get(bool* flag) { *flag = reader_.number<uint8_t>() != 0; }
  void get(ReplicaRole* role) {
    *role = static_cast<ReplicaRole>(reader_.number<uint8_t>());
    if (*role > ReplicaRole::outgoing) reader_.spoil();
  }
  void get(Split* split) {
    if (!decode(&reader_, split)) reader_.spoil();
  }
  void get(std::string* text) { *text = reader_.text(); }

  WireReader reader_;
};

void placement_fields(auto& codec, auto& replicas) {
  codec.list(replicas, [&](auto& each) { codec(each.replica_id, each.node_number, each.role); });
}

void survey_request_fields(auto& codec, auto& request) {
  codec.header(MessageType::survey_request);
  codec(request.round, request.orders.control_replica);
  codec.list(request.orders.forces, [&](auto& order) {
    codec(order.group, order.term, order.last.term, order.last.index, order.retired);
    placement_fields(codec, order.replicas);
  });
}

void surveyed_split_fields(auto& codec, auto& known) {
  codec(known.children, known.split);
  for (auto& target : known.targets) {
    codec(target.generation, target.next_replica_id);
    placement_fields(codec, target.replicas);
    codec.list(target.former, [&](auto& node) { codec(node); });
  }
}

void survey_reply_fields(auto& codec, auto& reply) {
  codec.header(MessageType::survey_reply);
  codec(reply.round, reply.node.level, reply.node.epoch);
  codec.list(reply.node.linked, [&](auto& number) { codec(number); });
  codec.list(reply.node.replicas, [&](auto& each) {
    codec(each.group, each.id, each.intact, each.eligible, each.settling, each.corrupt,
          each.configuration_committed, each.leader, each.term, each.last.term, each.last.index,
          each.last_entry_ms, each.commit_index, each.heard_commit_index, each.age_ms, each.retired,
          each.problem);
    placement_fields(codec, each.configuration);
    if (reply.node.level >= kDurableDiscardLevel) codec(each.durable_lowest_id);
    if (reply.node.level < kSplitLevel) return;
    codec(each.sealed, each.complete, each.current, each.parent_seal_revision, each.last_revision);
  });
  if (reply.node.level < kSplitLevel) return;
  codec.list(reply.node.splits, [&](auto& each) { surveyed_split_fields(codec, each); });
}

}  // namespace

std::set<uint32_t> configured_members(const NodeSurvey& node) {
  std::set<uint32_t> numbers;
  for (const SurveyedReplica& replica : node.replicas) {
    for (const ReplicaPlacement& member : replica.configuration) numbers.insert(member.node_number);
  }
  return numbers;
}

std::string encode_survey_request(const SurveyRequest& request) {
  std::string bytes;
  SurveyEncoder encoder(&bytes);
  survey_request_fields(encoder, request);
  return bytes;
}

std::string encode_survey_reply(const SurveyReply& reply) {
  std::string bytes;
  SurveyEncoder encoder(&bytes);
  survey_reply_fields(encoder, reply);
  return bytes;
}

bool decode_survey_request(ByteView bytes, SurveyRequest* out) {
  SurveyDecoder decoder(bytes);
  survey_request_fields(decoder, *out);
  return decoder.done();
}

bool decode_survey_reply(ByteView bytes, uint32_t sender, SurveyReply* out) {
  SurveyDecoder decoder(bytes);
  survey_reply_fields(decoder, *out);
  for (SurveyedReplica& replica : out->node.replicas) replica.node = sender;
  return decoder.done();
}

}  // namespace grey::kv
