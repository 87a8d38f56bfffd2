#include <gtest/gtest.h>

#include <future>
#include <string>
#include <utility>

#include "host/net_harness.h"

namespace greyd {
namespace {

TEST(LoopPorts, ANodesLinkIsAcceptedOnTheLoopThatDialledIt) {
  constexpr int kConnections = 40;
  NetOptions options;
  options.links_address = "127.0.0.1:0";
  NetHarness harness(4, options);
  std::promise<uint32_t> accepted_on;
  FunctionAcceptor acceptor;
  acceptor.accepted = [&](const grey::Ref<grey::Stream>& stream) {
    std::exchange(accepted_on, {}).set_value(stream->loop()->index());
  };
  const std::string address = harness.listen(&acceptor);
  int paired = 0;
  for (int i = 0; i < kConnections; ++i) {
    const auto loop = static_cast<uint32_t>(i / 10);
    std::future<uint32_t> accepted = accepted_on.get_future();
    ASSERT_TRUE(harness.connect(loop, address, &harness.new_peer()).ok());
    paired += accepted.get() == loop ? 1 : 0;
  }
  harness.loops.stop();
  EXPECT_GE(paired, kConnections - 2);  // the search for a port is random and bounded
}

}  // namespace
}  // namespace greyd
