#include <gmock/gmock.h>

#include <boost/json.hpp>

#include "doctor/checks.h"

namespace greyctl::doctor {
namespace {

std::vector<Finding> keyspace_findings(const std::string& fields) {
  Documents documents;
  documents.keyspaces.body = boost::json::parse(R"({"keyspaces":[{"name":"k",)" + fields + "}]}");
  return check_keyspaces(documents).findings;
}

TEST(DoctorKeyspaces, NamesAnUnfinishedImport) {
  EXPECT_EQ(keyspace_findings(R"("state":"importing")").at(0).id, "keyspaces.importing");
}

TEST(DoctorKeyspaces, AdvisesAPortOnlyIfNoNodeCanBeServingIt) {
  const std::string active = R"("state":"active", "history_limit_bytes":100)";
  EXPECT_EQ(keyspace_findings(active + R"(, "listeners":[], "port":null)").at(0).command,
            "greyctl etcd keyspace create k --port PORT");
  EXPECT_THAT(keyspace_findings(active + R"(, "listeners":[], "port":5)").at(0).remedy,
              testing::HasSubstr("plugins.api"));
  EXPECT_TRUE(keyspace_findings(active + R"(, "listeners":[{"node":"a"}])").empty());
  EXPECT_TRUE(keyspace_findings(active).empty());
  EXPECT_TRUE(keyspace_findings(R"("state":"active", "listeners":[])").empty());
}

}  // namespace
}  // namespace greyctl::doctor
