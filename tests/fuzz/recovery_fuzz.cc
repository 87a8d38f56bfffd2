// Recovery plans, survey messages and the restore marker. The input is parsed as it is, and also
// used to mutate valid encodings, which reaches the nested fields.
#include <boost/json.hpp>
#include <cstdlib>

#include "backup/restored_file.h"
#include "grey/glue/bytes.h"
#include "grey/glue/crc32c.h"
#include "grey/glue/wire.h"
#include "recovery/plan.h"

namespace {

using namespace grey;
using namespace grey::kv;

// Appends the checksum, which mutations would hardly ever get right.
void parse_restore_marker(std::string bytes) {
  WireWriter(&bytes).number(crc32c(view_of(bytes)));
  RestoredFile file;
  if (!decode_restored_file(view_of(bytes), &file).ok()) return;
  const std::vector<uint8_t> again = encode_restored_file(file);
  RestoredFile copy;
  if (!decode_restored_file({again.data(), again.size()}, &copy).ok()) std::abort();
}

std::string valid_restore_marker() {
  RestoredFile file{.settings = {}, .number = 1, .revisions = RestoredRevisions{1, 2, 3}};
  file.settings.shards = file.settings.replication_factor = 1;
  const std::vector<uint8_t> bytes = encode_restored_file(file);
  return {bytes.begin(), bytes.end() - sizeof(uint32_t)};
}

void parse_all(const std::string& bytes) {
  parse_restore_marker(bytes);
  SurveyRequest request;
  if (decode_survey_request(view_of(bytes), &request) && encode_survey_request(request) != bytes) {
    std::abort();
  }
  SurveyReply reply;
  decode_survey_reply(view_of(bytes), 1, &reply);
  boost::json::error_code error;
  const auto plan = plan_from_json(boost::json::parse(bytes, error));
  if (plan && !plan_from_json(plan_to_json(*plan))) std::abort();
}

std::vector<std::string> valid_encodings() {
  const std::vector<ReplicaPlacement> replicas{{1, 1, ReplicaRole::voter}};
  SurveyReply reply;
  reply.node.level = kDurableDiscardLevel;
  reply.node.replicas.emplace_back().configuration = replicas;
  const Split split{.parent = 1, .boundary = 2};
  const GroupTarget target{1, 2, replicas, {3}};
  reply.node.splits = {{2, split, {target, target}}};
  const PlannedGroup group{1, false, "a", {2, 3}, 4, 5, 6, SplitData::reloaded};
  const RecoveryPlan plan{"id", 1, {{2, "b"}}, {group}, {}, {{2, split}}};
  return {encode_survey_request({1, {{{1, 2, {3, 4}, 5, replicas}}, 6}}),
          encode_survey_reply(reply), boost::json::serialize(plan_to_json(plan)),
          valid_restore_marker()};
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  parse_all(string_of({data, size}));
  for (std::string bytes : valid_encodings()) {
    for (size_t i = 0; i < size && i < bytes.size(); ++i) {
      bytes[i] = static_cast<char>(bytes[i] ^ data[i]);
    }
    parse_all(bytes);
  }
  return 0;
}
