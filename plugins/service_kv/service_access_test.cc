// Access control as the SDK interfaces of whole nodes show it.
#include "access/secrets.h"
#include "layout/access_file.h"
#include "testing/lease_holder.h"
#include "testing/watch_client.h"

namespace grey::kv {
namespace {

// About 20 s after the start of a test.
constexpr uint64_t kReaderExpiresMs = 1'700'000'021'000;

// The nodes start with enforced rules, as after a restore.
struct AccessTest : ServiceTest {
  void SetUp() override {
    settings["access_grace"] = "2000000000";
    prepare = [](Server& server) {
      AccessRules rules{1, KvAccessMode::enforced, false, {}, {}, {}};
      rules.roles["app"] = {{"app/"}, {"app/"}};
      rules.roles["app"].rate = 10;
      rules.roles["drop"] = {{}, {"drop/"}};
      rules.roles["drop"].rate = 10;
      rules.tokens["app"] = {sha256("secret"), {"app", "drop"}, 0, 0};
      rules.roles["reader"] = {{"app/"}, {}};
      rules.tokens["other"] = {sha256("other"), {"app"}, 0, 0};
      rules.tokens["reader"] = {sha256("reader"), {"reader"}, 0, kReaderExpiresMs};
      rules.tokens["root"] = {sha256("root"), {"admin"}, 0, 0};
      server.node.identity.level = server.node.identity.highest_level = kTxnLevel;
      ASSERT_TRUE(save_access_file(&server.node.files, nullptr, encode_access_rules(rules)).ok());
    };
    make(3);
  }
  void TearDown() override {
    ServiceTest::TearDown();
    caller = {};
  }

  void sign_in(const char* address, const char* secret = "secret") {
    KvCredentials credentials{};
    credentials.struct_size = sizeof(credentials);
    credentials.remote_address = address;
    credentials.has_token = 1;
    credentials.token = view_of(secret);
    const auto access = query_interface<KvAccess>(servers[0]->kv.get());
    caller = Ref<KvCaller>::adopt(access->sign_in(servers[0]->loop(), &credentials));
  }
  KvCode as_caller(const KvRequest& request) {
    Answer answer;
    query_interface<KvService>(caller.get())->submit(servers[0]->loop(), &request, &answer);
    EXPECT_TRUE(world.run_until([&] { return answer.calls != 0; }));
    return answer.code;
  }
  KvCode transact(const std::vector<KvCompare>& compares, const std::vector<KvTxnOperation>& then,
                  const KvTxnOptions* options = nullptr) {
    return TxnClient().run(&world, caller.get(), servers[0]->loop(), compares, then, options);
  }
  // It is valid until the next sign-in.
  LeaseHolder holder_with(const char* secret, const LeaseId& id = kNoLease) {
    sign_in("127.0.0.1:5", secret);
    return {&world, caller.get(), servers[0]->loop(), id};
  }

  Ref<KvCaller> caller;
};

TEST_F(AccessTest, TheUnboundInterfacesAreAnonymousAndUseOnlyReleasedCodes) {
  EXPECT_EQ(put(1, "app/a", "1").code, KvCode::bad_request);
  EXPECT_EQ(document(1, "cluster/status").status, 401U);
  EXPECT_EQ(transfer(1, "{}").status, 401U);
  sign_in("127.0.0.1:5");
  EXPECT_EQ(as_caller(request_for(KvOperation::get, "app/a", "")), KvCode::not_found);
  EXPECT_EQ(as_caller(request_for(KvOperation::get, "other", "")), kForbidden);
}

TEST_F(AccessTest, TokenRotationNeedsItsFeatureLevel) {
  sign_in("127.0.0.1:5", "root");
  ASSERT_EQ(as_caller(request_for(KvOperation::put, "app/a", "1")), KvCode::ok);
  JsonAnswer answer;
  query_interface<KvService>(caller.get())
      ->act(servers[0]->loop(), "access/tokens/rotate", view_of(R"({"name":"app"})"),
            world.now_ns + 2'000'000'000, &answer);
  ASSERT_TRUE(world.run_until([&] { return answer.calls != 0; }));
  EXPECT_EQ(answer.status, 501U);
  EXPECT_TRUE(answer.document["error"].at("message").as_string().starts_with(
      "token rotation requires feature level 4"));
}

TEST_F(AccessTest, APlaintextTokenFromAnotherMachineIsRefused) {
  sign_in("192.0.2.1:5");
  EXPECT_EQ(as_caller(request_for(KvOperation::put, "app/a", "1")), kUnauthenticated);
  sign_in("[::1]:5");
  EXPECT_EQ(as_caller(request_for(KvOperation::put, "app/a", "1")), KvCode::ok);
}

TEST_F(AccessTest, InternalOperationsCannotBeRequested) {
  sign_in("127.0.0.1:5");
  const auto scan = static_cast<KvOperation>(OperationKind::scan);
  EXPECT_EQ(as_caller(request_for(scan, "app/a", "")), KvCode::bad_request);
}

TEST_F(AccessTest, VersionsNeedReadPermission) {
  sign_in("127.0.0.1:5");
  EXPECT_EQ(transact({}, {TxnClient::operation(KvTxnVerb::put, "drop/a")}), KvCode::ok);
  EXPECT_EQ(transact({}, {TxnClient::version_get("drop/a")}), kForbidden);
  EXPECT_EQ(transact({TxnClient::version_is("drop/a", "")}, {}), kForbidden);
}

TEST_F(AccessTest, ATransactionTakesAllItsRequestsFromTheRateLimitOrNone) {
  sign_in("127.0.0.1:5");
  const auto send = [this](uint64_t requests, uint32_t struct_size = sizeof(KvTxnOptions)) {
    KvTxnOptions options{};
    options.struct_size = struct_size;
    options.request_count = requests;
    return transact({}, {TxnClient::operation(KvTxnVerb::put, "app/a")}, &options);
  };
  EXPECT_EQ(send(11), KvCode::busy);
  EXPECT_EQ(send(uint64_t{1} << 63), KvCode::busy);
  EXPECT_EQ(send(6), KvCode::ok);
  EXPECT_EQ(send(6), KvCode::busy);
  EXPECT_EQ(send(6, offsetof(KvTxnOptions, request_count)), KvCode::ok);
  EXPECT_EQ(send(3), KvCode::ok);
  EXPECT_EQ(send(0), KvCode::busy);
}

TEST_F(AccessTest, NamespacesAreNotSubjectToTheRules) {
  struct Inspection final : KvNamespaceDone {
    void done(KvCode given, const char*, KvNamespaceState) noexcept override { code = given; }
    std::optional<KvCode> code;
  } inspection;
  query_interface<KvNamespaces>(servers[0]->kv.get())
      ->inspect(servers[0]->loop(), "db1", KvConsistency::linearizable, &inspection);
  ASSERT_TRUE(world.run_until([&] { return inspection.code.has_value(); }));
  EXPECT_EQ(inspection.code, KvCode::ok);
}

TEST_F(AccessTest, OnlyTheOwnerOrAnAdminUsesALease) {
  EXPECT_EQ(holder_with("reader").grant(60'000), kForbidden);
  LeaseHolder owner = holder_with("secret");
  ASSERT_EQ(owner.grant(60'000), KvCode::ok);
  EXPECT_EQ(owner.owner, "token:app");
  EXPECT_EQ(owner.attach({"other"}), kForbidden);
  EXPECT_EQ(owner.attach({"app/a"}), KvCode::ok);
  LeaseHolder other = holder_with("other", owner.id);
  for (const auto verb : {KvLeaseVerb::keep_alive, KvLeaseVerb::inspect, KvLeaseVerb::revoke}) {
    EXPECT_EQ(other.run(verb), kForbidden);
  }
  EXPECT_EQ(other.attach({"app/b"}), kForbidden);
  EXPECT_EQ(holder_with("secret", owner.id).run(KvLeaseVerb::keep_alive), KvCode::ok);
  EXPECT_EQ(holder_with("root", owner.id).run(KvLeaseVerb::revoke), KvCode::ok);
}

TEST_F(AccessTest, AWatchNeedsItsWholePrefixAndEndsWithItsToken) {
  sign_in("127.0.0.1:5", "reader");
  WatchClient wide;
  wide.open(caller.get(), servers[0]->loop(), "app");
  EXPECT_EQ(wide.await_start(&world), kForbidden);
  WatchClient client;
  client.open(caller.get(), servers[0]->loop(), "app/");
  ASSERT_EQ(client.await_start(&world), KvCode::ok);
  sign_in("127.0.0.1:5");
  EXPECT_EQ(as_caller(request_for(KvOperation::put, "app/a", "1")), KvCode::ok);
  world.run_for(25'000);
  EXPECT_EQ(client.lines, Lines{"app/a=1"});
  EXPECT_EQ(client.end, kUnauthenticated);
}

// The shards keep their leader, so only the rules can stop the requests.
TEST_F(AccessTest, WithoutTheControlGroupTheRulesLastForTheGracePeriod) {
  sign_in("127.0.0.1:5");
  world.run_for(1000);
  decree.lead(kControlGroup, 0);
  KvRequest read = request_for(KvOperation::get, "app/a", "");
  EXPECT_EQ(as_caller(request_for(KvOperation::put, "app/a", "1")), KvCode::ok);
  world.run_for(3000);
  EXPECT_EQ(as_caller(request_for(KvOperation::put, "app/a", "2")), KvCode::read_only);
  EXPECT_EQ(as_caller(read), KvCode::no_quorum);
  read.consistency = KvConsistency::stale;
  EXPECT_EQ(as_caller(read), KvCode::ok);
  decree.lead(kControlGroup, 1);
  EXPECT_EQ(as_caller(request_for(KvOperation::put, "app/a", "3")), KvCode::ok);
}

}  // namespace
}  // namespace grey::kv
