#include "etcd/keyspace_ports.h"

#include <gtest/gtest.h>

#include <boost/json.hpp>
#include <sstream>

#include "failure.h"

namespace greyctl {
namespace {

TEST(KeyspacePorts, ReportsEveryNode) {
  const boost::json::value keyspace = boost::json::parse(R"({"name":"k", "port":7,
      "listeners":[{"node":"a", "address":"[::]:7", "error":null},
                   {"node":"a", "address":"h:8", "error":null},
                   {"node":"b", "address":"h:7", "error":"in use\u001b"}],
      "missing_nodes":[{"node":"c", "reason":"no_plugin"}]})");
  std::ostringstream out;
  std::ostringstream err;
  print_listeners(keyspace, out, err);
  EXPECT_EQ(out.str(), "a serves it on [::]:7.\na serves it on h:8.\n");
  EXPECT_EQ(err.str(),
            "greyctl: warning: b keeps trying: in use\\x1B\n"
            "greyctl: warning: c does not load the etcd plugin\n");
  EXPECT_EQ(ports_cell(keyspace), "7,8");
  EXPECT_EQ(serving_nodes_cell(keyspace), "1 node, 1 failing");
  EXPECT_NO_THROW(require_a_listener(keyspace));
}

TEST(KeyspacePorts, AnotherPortDoesNotCount) {
  EXPECT_THROW(require_a_listener(boost::json::parse(
                   R"({"port":7, "listeners":[{"node":"a", "address":"h:77", "error":null}]})")),
               Failure);
}

TEST(KeyspacePorts, AnOlderReleaseHasNone) {
  const boost::json::value keyspace = boost::json::parse(R"({"name":"k"})");
  EXPECT_THROW(require_port_support(keyspace), Failure);
  EXPECT_EQ(ports_cell(keyspace) + serving_nodes_cell(keyspace), "--");
}

}  // namespace
}  // namespace greyctl
