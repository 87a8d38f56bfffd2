// Transactions of clients through whole nodes.
#include "grey/kv_txn.h"
#include "testing/service_fixture.h"

namespace grey::kv {
namespace {

struct TxnAnswer final : KvTxnDone {
  void done(KvCode answer, const char* why, uint32_t compares_held, const KvTxnResult* results,
            uint32_t count) noexcept override {
    ++calls;
    code = answer;
    message = why;
    held = compares_held != 0;
    for (uint32_t i = 0; i < count; ++i) values.push_back(string_of(results[i].value));
  }
  int calls = 0;
  KvCode code = KvCode::internal;
  std::string message;
  bool held = false;
  std::vector<std::string> values;
};

struct TxnServiceTest : ServiceTest {
  static KvTxnOperation operation(KvTxnVerb what, std::string_view key, std::string_view value) {
    return {what,
            0,
            0,
            {},
            {view_of(key).data, key.size(), nullptr},
            {view_of(value).data, value.size(), nullptr}};
  }
  // If `key` is missing, puts both; else gets both.
  TxnAnswer create(uint32_t server, std::string_view key, std::string_view other) {
    const KvCompare missing{
        KvCompareKind::missing, 0, 0, {view_of(key).data, key.size(), nullptr}, {}};
    const KvTxnOperation then[] = {operation(KvTxnVerb::put, key, "1"),
                                   operation(KvTxnVerb::put, other, "2")};
    const KvTxnOperation otherwise[] = {operation(KvTxnVerb::get, key, ""),
                                        operation(KvTxnVerb::get, other, "")};
    KvTxnRequest request{};
    request.struct_size = sizeof(request);
    request.deadline_ns = world.now_ns + 1'000'000'000;
    request.compares = &missing;
    request.compare_count = 1;
    request.then_operations = then;
    request.then_count = 2;
    request.else_operations = otherwise;
    request.else_count = 2;
    TxnAnswer answer;
    Server& at = *servers[server - 1];
    const auto txns = query_interface<KvTxns>(at.plugin.get());
    txns->submit(at.loop(), &request, &answer);
    EXPECT_EQ(answer.calls, 0) << "answered inside submit";
    EXPECT_TRUE(world.run_until([&] { return answer.calls != 0; }));
    return answer;
  }
};

TEST_F(TxnServiceTest, AnyNodeHasThemDone) {
  make(3, 2);
  for (const uint32_t server : {1u, 2u, 3u}) {
    const std::string tag = "{" + std::to_string(server) + "}";
    const TxnAnswer first = create(server, tag + "a", tag + "b");
    EXPECT_EQ(first.code, KvCode::ok) << first.message;
    EXPECT_TRUE(first.held);
    const TxnAnswer second = create(1 + server % 3, tag + "a", tag + "b");
    EXPECT_FALSE(second.held);
    EXPECT_EQ(second.values, (std::vector<std::string>{"1", "2"}));
  }
}

TEST_F(TxnServiceTest, WhatCannotBeDoneWritesNothing) {
  make(3);
  TxnAnswer answer = create(1, "a", "b");
  EXPECT_EQ(answer.code, KvCode::not_implemented);
  EXPECT_NE(answer.message.find("cluster finalize"), std::string::npos) << answer.message;
  EXPECT_EQ(create(1, "{x}a", "").code, KvCode::bad_request);
  EXPECT_EQ(get(1, "a").code, KvCode::not_found);
  decree.lead_all(10, 0);
  answer = create(1, "{x}a", "{x}b");
  EXPECT_EQ(answer.code, KvCode::read_only) << answer.message;
}

}  // namespace
}  // namespace grey::kv
