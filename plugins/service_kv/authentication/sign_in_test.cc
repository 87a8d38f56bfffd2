// External tokens as the SDK interfaces of a whole node show them.
#include <deque>

#include "access/secrets.h"
#include "grey/common/client_identity.h"
#include "grey/glue/sign_in.h"
#include "grey/plugin_list.h"
#include "layout/access_file.h"
#include "testing/watch_client.h"

namespace grey::kv {
namespace {

// It responds when the test tells it to.
struct ManualAuthenticator final : testkit::Service<Authenticator> {
  void authenticate(ByteView token, AuthDone* done) noexcept override {
    tokens.push_back(string_of(token));
    calls.push_back(done);
  }
  void respond(AuthOutcome outcome, uint64_t expires_ms = 0) {
    const ByteView group = view_of("shoppers");
    const AuthResult result{sizeof(result), outcome, "", view_of("alice"), &group, 1, expires_ms};
    for (AuthDone* call : std::exchange(calls, {})) call->done(&result);
  }

  std::vector<std::string> tokens;
  std::vector<AuthDone*> calls;
};

struct TwoAuthenticators final : testkit::Service<PluginList> {
  Object* provider(const char* /*id*/, uint32_t index, const char** name) noexcept override {
    *name = "manual";
    return index < count ? &plugins.at(index) : nullptr;
  }

  std::array<ManualAuthenticator, 2> plugins;
  uint32_t count = 1;
};

struct SignInTest : ServiceTest {
  void start() {
    prepare = [this](Server& server) {
      AccessRules rules{1, KvAccessMode::enforced, true, {}, {}, {}};
      rules.roles["shop"] = {{"shop/"}, {"shop/"}};
      rules.grants["group:shoppers"] = {"shop"};
      rules.tokens["root"] = {sha256("root"), {"admin"}, 0, 0};
      server.node.identity.level = server.node.identity.highest_level = kTxnLevel;
      server.node.plugin_list = &list;
      ASSERT_TRUE(save_access_file(&server.node.files, nullptr, encode_access_rules(rules)).ok());
    };
    make(1, 2);
  }
  void TearDown() override {
    world.run_for(10);
    for (ManualAuthenticator& each : list.plugins) each.respond(AuthOutcome::unavailable);
    ServiceTest::TearDown();
    callers.clear();
  }

  Loop* loop() { return servers[0]->loop(1); }
  uint64_t wall_ms() { return servers[0]->node.host->clock()->wall_ms(); }
  KvCaller* sign_in(std::string_view token, const char* address = "192.0.2.1:5") {
    KvCredentials credentials{};
    credentials.struct_size = sizeof(credentials);
    credentials.remote_address = address;
    credentials.has_token = 1;
    credentials.token = view_of(token);
    const auto access = query_interface<KvAccess>(servers[0]->kv.get());
    return callers.emplace_back(Ref<KvCaller>::adopt(access->sign_in(loop(), &credentials))).get();
  }
  // Submits a request, and lets some time pass.
  Answer& send(KvCaller* caller, KvOperation operation = KvOperation::put,
               std::string_view value = "1", std::string_view key = "shop/a") {
    const KvRequest request = request_for(operation, key, value);
    query_interface<KvService>(caller)->submit(loop(), &request, &answers.emplace_back());
    world.run_for(100);
    return answers.back();
  }
  void respond(AuthOutcome outcome, uint64_t expires_ms = 0) {
    list.plugins[0].respond(outcome, expires_ms);
    world.run_for(100);
  }
  KvCaller* accepted_caller(uint64_t expires_ms = 0) {
    KvCaller* caller = sign_in("token");
    send(caller);
    respond(AuthOutcome::accepted, expires_ms);
    return caller;
  }

  TwoAuthenticators list;
  ManualAuthenticator& first = list.plugins[0];
  std::vector<Ref<KvCaller>> callers;
  std::deque<Answer> answers;
};

TEST_F(SignInTest, RequestsWaitInOrderForOneVerification) {
  start();
  KvCaller* caller = sign_in("token");
  const Answer& written = send(caller, KvOperation::put, "1");
  send(caller, KvOperation::put, "2");
  const Answer& read = send(caller, KvOperation::get);
  const Answer& denied = send(sign_in("token"), KvOperation::get, "", "payroll");
  EXPECT_EQ(written.calls, 0);
  EXPECT_TRUE(is_signing_in(caller));
  respond(AuthOutcome::accepted);
  EXPECT_EQ(written.code, KvCode::ok);
  EXPECT_EQ(read.value, "2");
  EXPECT_EQ(denied.code, kForbidden);
  EXPECT_STREQ(caller->identity(), "user:alice");
  EXPECT_EQ(send(sign_in("token")).code, KvCode::ok);
  EXPECT_EQ(first.tokens.size(), 1U);
}

TEST_F(SignInTest, GreysTokensNeverReachAnAuthenticator) {
  start();
  EXPECT_EQ(send(sign_in("root")).code, KvCode::ok);
  EXPECT_EQ(send(sign_in("grey_mistyped")).code, kUnauthenticated);
  EXPECT_EQ(send(sign_in(std::string(kMaxExternalTokenBytes + 1, 'a'))).code, kUnauthenticated);
  EXPECT_TRUE(first.tokens.empty());
}

TEST_F(SignInTest, ASilentAuthenticatorMakesRequestsBusyAndItsLateResultCounts) {
  start();
  KvCaller* caller = sign_in("token");
  const Answer& answer = send(caller);
  world.run_for(4100);
  EXPECT_EQ(answer.code, KvCode::busy);
  respond(AuthOutcome::accepted);
  EXPECT_EQ(send(caller).code, KvCode::ok);
}

TEST_F(SignInTest, TheNextAuthenticatorGetsOnlyUndecidedTokens) {
  list.count = 2;
  start();
  const Answer& rejected = send(sign_in("one"));
  respond(AuthOutcome::rejected);
  EXPECT_EQ(rejected.code, kUnauthenticated);
  const Answer& undecided = send(sign_in("two"));
  respond(AuthOutcome::unavailable);
  list.plugins[1].respond(AuthOutcome::unrecognized);
  world.run_for(100);
  EXPECT_EQ(undecided.code, KvCode::busy);
  EXPECT_EQ(list.plugins[1].tokens, std::vector<std::string>{"two"});
}

TEST_F(SignInTest, ExpiryEndsAWatch) {
  start();
  WatchClient watcher;
  watcher.open(accepted_caller(wall_ms() + 5000), loop(), "shop/");
  ASSERT_EQ(watcher.await_start(&world), KvCode::ok);
  world.run_for(4000);
  EXPECT_FALSE(watcher.end);
  world.run_for(6000);  // an idle watch is checked every four seconds
  EXPECT_EQ(watcher.end, kUnauthenticated);
  watcher.watch = {};
}

TEST_F(SignInTest, AnOpenConnectionSurvivesAnOutageButNotARevocation) {
  start();
  KvCaller* caller = accepted_caller();
  world.run_for(kAcceptedTokenCacheMs);
  EXPECT_EQ(send(caller).code, KvCode::ok) << "it is verified again in the background";
  ASSERT_EQ(first.calls.size(), 1U);
  respond(AuthOutcome::unavailable);
  world.run_for(kRefusedTokenCacheMs);
  EXPECT_EQ(send(caller).code, KvCode::ok);
  respond(AuthOutcome::rejected);
  EXPECT_EQ(send(caller).code, kUnauthenticated);

  world.run_for(kRefusedTokenCacheMs);
  const Answer& retried = send(caller);
  respond(AuthOutcome::accepted);
  EXPECT_EQ(retried.code, KvCode::ok) << "a rejection is not permanent either";
}

TEST_F(SignInTest, AFinalCheckDoesNotTrustTheOldVerdictOfAnIdleConnection) {
  start();
  KvCaller* caller = accepted_caller();
  const auto check = [caller] {
    const auto denial = check_permission(caller, KvPermission::write_key, "put", true, "shop/a");
    return denial ? denial->code : KvCode::ok;
  };
  EXPECT_EQ(check(), KvCode::ok);
  world.run_for(3 * kAcceptedTokenCacheMs);
  EXPECT_EQ(check(), KvCode::busy);
  world.run_for(10);
  respond(AuthOutcome::rejected);
  EXPECT_EQ(check(), kUnauthenticated);
}

TEST_F(SignInTest, AFloodDoesNotPostponeARevocation) {
  start();
  KvCaller* caller = accepted_caller();
  world.run_for(kAcceptedTokenCacheMs);
  for (size_t i = 0; i < TokenVerifier::kMaxRunningPerHost; ++i) {
    EXPECT_TRUE(is_signing_in(sign_in("bad-" + std::to_string(i))));
  }
  send(caller);
  respond(AuthOutcome::rejected);
  EXPECT_EQ(send(caller).code, kUnauthenticated);
}

TEST_F(SignInTest, OneMachinesFloodLeavesCapacityForOthers) {
  start();
  for (size_t i = 0; i < TokenVerifier::kMaxRunningPerHost; ++i) {
    EXPECT_TRUE(is_signing_in(sign_in("bad-" + std::to_string(i))));
  }
  EXPECT_EQ(send(sign_in("one-more")).code, KvCode::busy);
  EXPECT_EQ(first.calls.size(), TokenVerifier::kMaxRunningPerHost);
  EXPECT_TRUE(is_signing_in(sign_in("token", "192.0.2.2:5")));
}

}  // namespace
}  // namespace grey::kv
