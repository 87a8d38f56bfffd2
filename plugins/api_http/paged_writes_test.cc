#include "paged_writes.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "grey/testkit/fake_host.h"
#include "grey/testkit/service.h"

namespace grey::http {
namespace {

// A key's first character is its shard.
struct TwoShards final : testkit::Service<KvBatching> {
  uint32_t shard_of(ByteView key) noexcept override { return key.data[0]; }
  uint32_t has_watch_flags() noexcept override { return is_finalized ? 1 : 0; }
  void refund(uint64_t requests) noexcept override { refunded += requests; }
  KvCode charge(uint64_t, const char**) noexcept override { return KvCode::ok; }

  bool is_finalized = true;
  uint64_t refunded = 0;
};

struct PageService final : testkit::Service<KvTransactions> {
  Object* query(const char* id) noexcept override {
    return std::string_view(id) == KvBatching::kInterfaceId ? &batching : nullptr;
  }
  void submit(Loop* loop, const KvTxnRequest* request, const KvTxnOptions* options,
              KvTransactionDone* done) noexcept override {
    EXPECT_EQ(options->request_count, request->then_count);
    pages.push_back(request->then_count);
    post(loop, [this, done, count = request->then_count] {
      const std::vector<KvTxnResult> results(count, {KvCode::ok, 0, 7, 0, {}});
      KvTxnResponse response = {};
      response.code = code;
      response.message = "";
      response.held = holds ? 1 : 0;
      response.results = results.data();
      response.result_count = holds ? count : 0;
      done->done(&response);
    });
  }

  TwoShards batching;
  std::vector<uint32_t> pages;
  KvCode code = KvCode::ok;
  bool holds = true;
};

struct SingleService final : testkit::Service<KvService> {
  void submit(Loop* loop, const KvRequest*, KvDone* done) noexcept override {
    ++writes;
    post(loop, [done] {
      KvResponse response = {};
      response.revision = 1;
      done->done(&response);
    });
  }
  void submit_range(Loop*, const KvRangeRequest*, KvRangeDone*) noexcept override { ADD_FAILURE(); }
  void document(Loop*, const char*, KvDocumentDone*) noexcept override { ADD_FAILURE(); }
  void act(Loop*, const char*, ByteView, uint64_t, KvDocumentDone*) noexcept override {
    ADD_FAILURE();
  }

  int writes = 0;
};

struct PagedWritesTest : testing::Test, KvDone {
  void done(const KvResponse* response) noexcept override { codes.push_back(response->code); }

  // Two writes go to one shard, and the others to a second one.
  void write(size_t count) {
    ApiContext context;
    context.kv = &singles;
    context.txns = &service;
    PagedWrites writes(&context, host.loop(0));
    for (size_t i = 0; i < count; ++i) {
      const Buffer key = Buffer::copy_of((i < 2 ? "a" : "b") + std::to_string(i));
      KvRequest request = {};
      request.operation = KvOperation::put;
      request.key = key.ref();
      writes.add(request, this);
    }
    writes.submit();
    ASSERT_TRUE(host.fake_loop().run_until([&] { return codes.size() == count; }));
  }

  testkit::FakeHost host;
  PageService service;
  SingleService singles;
  std::vector<KvCode> codes;
};

TEST_F(PagedWritesTest, EachShardGetsPagesThatFitInATransaction) {
  write(kMaxTxnParts + 5);
  EXPECT_EQ(service.pages, (std::vector<uint32_t>{kMaxTxnParts, 2, 3}));
  EXPECT_EQ(singles.writes, 0);
}

TEST_F(PagedWritesTest, ADeclinedPageIsWrittenKeyByKeyAndCountedOnce) {
  service.holds = false;
  write(5);
  EXPECT_EQ(singles.writes, 5);
  EXPECT_EQ(service.batching.refunded, 5U);
  EXPECT_EQ(codes, std::vector<KvCode>(5, KvCode::ok));
}

TEST_F(PagedWritesTest, APageWithAnUnknownOutcomeIsNotRepeated) {
  service.code = KvCode::unknown_outcome;
  write(5);
  EXPECT_EQ(singles.writes, 0);
  EXPECT_EQ(codes, std::vector<KvCode>(5, KvCode::unknown_outcome));
}

TEST_F(PagedWritesTest, AnOldFeatureLevelGetsSingleWrites) {
  service.batching.is_finalized = false;
  write(5);
  EXPECT_EQ(singles.writes, 5);
  EXPECT_TRUE(service.pages.empty());
}

}  // namespace
}  // namespace grey::http
