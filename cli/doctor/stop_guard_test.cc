#include "doctor/doctor_fixture.h"

namespace greyctl::doctor {
namespace {

using testing::HasSubstr;
using testing::Not;

TEST_F(Doctor, WithholdsARestartOnlyOfANodeThatMustKeepRunning) {
  set("/nodes/1/restart_pending", true);
  json::value& warnings = documents_.status.body.as_object()["stop_warnings"];
  warnings = json::parse(R"([{"node":"a", "warning":"Keep it."}])");
  EXPECT_THAT(text(), HasSubstr("systemctl restart"));
  warnings.at(0).at("node") = "b";
  EXPECT_THAT(text(), Not(HasSubstr("systemctl restart")));
  EXPECT_THAT(text(), HasSubstr("Keep it. Only then: "));
  EXPECT_THAT(text(), HasSubstr("greyctl cluster replication --endpoint E\n"));
}

TEST_F(Doctor, WithoutStopWarningsARestartNeedsAKnownFaultTolerance) {
  add_finding("config.restart_pending", "a");
  documents_.status.body.at_pointer("/findings/0/command") = "systemctl restart greyd";
  EXPECT_THAT(text(), HasSubstr("systemctl restart"));
  for (const json::value& tolerance : {json::value(0), json::value()}) {
    documents_.status.body.at("fault_tolerance") = tolerance;
    EXPECT_THAT(text(), Not(HasSubstr("systemctl restart")));
  }
}

TEST_F(Doctor, AFailedReplicaComesBeforeOtherWarnings) {
  set("/nodes/1/restart_pending", true);
  add_finding("replicas.failed", "c");
  EXPECT_EQ(findings().at(0), "warning status.problem c");
}

}  // namespace
}  // namespace greyctl::doctor
