// Recovery plans and survey messages. The input is parsed as it is, and also used to mutate valid
// encodings, which reaches the nested fields.
#include <boost/json.hpp>
#include <cstdlib>

#include "grey/glue/bytes.h"
#include "recovery/plan.h"

namespace {

using namespace grey;
using namespace grey::kv;

void parse_all(const std::string& bytes) {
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
  reply.node.replicas.emplace_back().configuration = replicas;
  const RecoveryPlan plan{"id", 1, {{2, "b"}}, {{1, false, "a", {2, 3}, 4, 5, 6}}, {}};
  return {encode_survey_request({1, {{{1, 2, {3, 4}, 5, replicas}}, 6}}),
          encode_survey_reply(reply), boost::json::serialize(plan_to_json(plan))};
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
