// A test fixture with one session on a fake stream and a fake service.
#ifndef GREY_PLUGINS_API_RESP_TESTING_SESSION_H_
#define GREY_PLUGINS_API_RESP_TESTING_SESSION_H_

#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "grey/common/memory_budget.h"
#include "grey/testkit/fake_kv.h"
#include "grey/testkit/fake_server.h"
#include "session.h"
#include "testing_service.h"

namespace grey::resp {

class RespSessionTest : public testing::Test {
 protected:
  explicit RespSessionTest(bool is_loading = false)
      : context_{&host_, {&kv_, &txns_, &namespaces_, is_loading ? &access_ : nullptr}, {}} {
    session_ = server_.open(&stream_);
  }
  ~RespSessionTest() override {
    context_.stopping = true;
    if (session_) session_->give_up();
    session_.reset();
    bool stopped = false;
    context_.stop(completion([&stopped](Status) { stopped = true; }));
    EXPECT_TRUE(host_.fake_loop().run_until([&stopped] { return stopped; }));
    EXPECT_EQ(budget_.used(), 0u);
  }
  void turn() {
    for (int i = 0; i < 16; ++i) (void)host_.fake_loop().run_until([] { return true; });
  }
  // What is answered to these lines.
  std::string say(const std::string& lines) {
    stream_.sent.clear();
    stream_.receive(lines);
    turn();
    std::string text;
    for (const char byte : stream_.sent) {
      if (byte != '\r') text += byte == '\n' ? '|' : byte;
    }
    return text;
  }

  testkit::FakeHost host_;
  testkit::FakeKv kv_;
  FakeTransactions txns_;
  FakeNamespaces namespaces_;
  LoadingAccess access_{&kv_, &txns_};
  Context context_;
  MemoryBudget budget_{host_.loop(0), 64 << 20};
  testkit::FakeStream stream_{host_.loop(0)};
  testkit::FakeServer<Session> server_{&host_, [this](Stream* stream) {
                                         return std::make_shared<Session>(
                                             &context_, budget_.open_account(), stream);
                                       }};
  std::shared_ptr<Session> session_;
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_TESTING_SESSION_H_
