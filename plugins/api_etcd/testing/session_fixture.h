// The base of tests that drive sessions. Each also checks that everything is released in the end.
#ifndef GREY_PLUGINS_API_ETCD_TESTING_SESSION_FIXTURE_H_
#define GREY_PLUGINS_API_ETCD_TESTING_SESSION_FIXTURE_H_

#include <gtest/gtest.h>

#include "grey/kv_watch.h"
#include "testing/clients.h"

namespace grey::etcd {

inline constexpr char kKeyA[] = R"({"key":"YQ=="})";
inline constexpr uint64_t kKiB = 1 << 10;
inline constexpr uint64_t kMiB = 1 << 20;

class SessionFixture : public ::testing::Test, public TestServer {
 protected:
  explicit SessionFixture(uint64_t memory_bytes = 64 * kMiB, const Settings& settings = {})
      : TestServer(memory_bytes, settings) {}
  void TearDown() override { EXPECT_EQ(stop(), ""); }

  // What the stream has received since the last call, once everything is idle.
  Lines responses(Reply& watch) {
    settle();
    return watch.take_watch_responses();
  }
  // Drops the response that says so.
  template <typename Watch>
  Watch& created(Watch& watch) {
    const Lines lines = responses(watch);
    EXPECT_TRUE(lines.size() == 1 && lines[0].ends_with(" created"));
    return watch;
  }

  Http2Client& grpc = connect<Http2Client>();
};

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_TESTING_SESSION_FIXTURE_H_
