#include <gtest/gtest.h>

#include "grey/testkit/fake_kv_access.h"
#include "grey/testkit/fake_load.h"
#include "grey/testkit/fake_net.h"

namespace grey::testkit {
namespace {

template <typename Done, typename Response>
struct KeptResponses final : Done {
  void done(const Response* response) noexcept override { all.push_back(*response); }
  std::vector<Response> all;
};

class FakesTest : public ::testing::Test {
 protected:
  template <typename Interface>
  Ref<Interface> of_caller() {
    return query_interface<Interface>(&caller_);
  }
  void iterate() {
    host_.fake_loop().run_until([] { return true; });
  }

  FakeHost host_;
  Loop* loop_ = host_.loop(0);
  FakeKvNode node_{&host_};
  FakeKvCaller caller_{&node_.access.rules, &node_.kv, loop_, {}};
  const char* message_ = "";
};

TEST_F(FakesTest, ACallerFollowsTheMode) {
  const KvCheck check{sizeof(check), KvPermission::admin, "flush", {}, 1, 0};
  EXPECT_EQ(caller_.check(&check, &message_), KvCode::ok);
  node_.access.rules.mode = KvAccessMode::audit_only;
  EXPECT_EQ(caller_.check(&check, &message_), KvCode::ok);
  node_.access.rules.mode = KvAccessMode::enforced;
  EXPECT_EQ(caller_.check(&check, &message_), KvCode{kKvUnauthenticated});
  node_.access.rules.permissions["anonymous"] = {KvPermission::admin};
  EXPECT_EQ(caller_.check(&check, &message_), KvCode::ok);
  EXPECT_EQ(caller_.denials.size(), 2u);
}

TEST_F(FakesTest, ACallersInterfacesShareItsStateAndReferences) {
  FakeKvAdmission& admission = caller_.admission;
  MemoryAccount* account = query_interface<ClientMemory>(&node_.kv)->open_account(loop_);
  of_caller<KvAccounting>()->charge_to(account);
  of_caller<KvQuotaCode>()->enable();
  EXPECT_TRUE(admission.account == account && admission.has_quota_code);
  const KvBulkDelete report{sizeof(report), KvBulkOutcome::complete, "me",
                            "flush",        view_of("a/"),           2};
  of_caller<KvAudit>()->record(&report);
  EXPECT_EQ(admission.bulk_deletes.at(0).object, "a/");
  admission.rules_code = KvCode::read_only;
  EXPECT_EQ(of_caller<KvRights>()->check_rules(&message_), KvCode::read_only);

  auto batching = of_caller<KvBatching>();
  admission.allowed_requests = 2;
  EXPECT_EQ(batching->charge(2, &message_), KvCode::ok);
  EXPECT_EQ(batching->charge(1, &message_), KvCode::busy);
  batching->refund(1);
  EXPECT_EQ(admission.counted_requests, 1u);
  caller_.release();
  EXPECT_FALSE(caller_.is_released());
  batching = {};
  EXPECT_TRUE(caller_.is_released());
}

TEST_F(FakesTest, AReservationCannotGrowWhilePausedAndOutlivesItsAccount) {
  auto memory = Ref<ConnectionMemory>::adopt(node_.budgets.open_account(loop_));
  const FakeMemoryAccount& account = node_.budgets.opened[0].account;
  auto reservation = Ref<MemoryReservation>::adopt(memory->reserve(ClaimKind::independent));
  EXPECT_EQ(reservation->try_resize(10), 1u);
  const MemoryUsage blocked{sizeof(blocked), 0, 7, 0, 0, 1, 0};
  memory->report(&blocked);
  EXPECT_EQ(reservation->try_resize(11), 0u);
  EXPECT_EQ(reservation->try_resize(5), 1u);
  memory = {};
  EXPECT_EQ(account.load.bytes + account.claimed_bytes(), 5u);
  reservation = {};
  EXPECT_TRUE(account.claims.empty());
}

TEST_F(FakesTest, ACountEndsWhenItIsNotWanted) {
  struct Counter final : KvCountDone, KvDemand {
    void counted(const KvCount* count) noexcept override { all.push_back(*count); }
    uint32_t is_wanted() noexcept override { return all.empty(); }
    std::vector<KvCount> all;
  } counter;
  const KvRangeRequest request{};
  for (int i = 0; i < 2; ++i) of_caller<KvRanges>()->count(&request, &counter, &counter);
  iterate();
  EXPECT_EQ(counter.all.at(0).keys, 2u);
  EXPECT_EQ(counter.all.at(1).code, KvCode::busy);
}

TEST_F(FakesTest, ARepeatedGrantReturnsTheSameLease) {
  const auto sessions = query_interface<KvLeaseSessions>(of_caller<KvLeases>().get());
  KeptResponses<KvLeaseDone, KvLeaseResponse> kept;
  const KvLeaseRequest grant{};
  for (const uint64_t serial : {1, 2, 1}) {
    const KvSession session{1, 0, {}, serial};
    sessions->submit(loop_, &grant, &session, &kept);
  }
  iterate();
  const auto lease = [&](size_t i) { return text_of(ByteView{kept.all.at(i).lease, 16}); };
  EXPECT_NE(lease(0), lease(1));
  EXPECT_EQ(lease(0), lease(2));
}

TEST_F(FakesTest, AChainDeliversPiecesUntilItEndsOrIsReleased) {
  struct Sink final : KvBackupSink {
    void piece(const BufferRef* bytes) noexcept override { text += text_of(*bytes); }
    void ended(KvCode, const char*) noexcept override { text += "."; }
    std::string text;
  } sink;
  node_.backups.chains.pieces = {"a", "b"};
  const auto chains = query_interface<KvBackupChains>(of_caller<KvBackups>().get());
  const KvChainRequest request{};
  Ref<KvBackup>::adopt(chains->open(loop_, &request, &sink))->next();
  const auto backup = Ref<KvBackup>::adopt(chains->open(loop_, &request, &sink));
  for (int i = 0; i < 3; ++i) {
    backup->next();
    iterate();
  }
  EXPECT_EQ(sink.text, "ab.");
}

TEST_F(FakesTest, KeyspaceRequestsAreCopiedAndCompleteLater) {
  std::string name = "a";
  KvVersionedOperation operation{};
  operation.key = view_of(name);
  const KvVersionedRequest request{sizeof(request), 0, view_of(name), &operation, 1, {}, 0};
  const KvProbeRequest probe{sizeof(probe), 0, view_of(name), 0, 0};
  KeptResponses<KvVersionedDone, KvVersionedResponse> responses;
  KeptResponses<KvProbeDone, KvKeyspaceReport> reports;
  node_.versioned.response.leader = node_.probe.report.leader = 3;
  of_caller<KvVersioned>()->submit(loop_, &request, &responses);
  of_caller<KvKeyspaceProbe>()->probe(loop_, &probe, &reports);
  name[0] = 'b';
  EXPECT_TRUE(responses.all.empty() && reports.all.empty());
  iterate();
  EXPECT_EQ(text_of(node_.versioned.requests.at(0).operations[0].key), "a");
  EXPECT_EQ(text_of(node_.probe.requests.at(0).keyspace), "a");
  EXPECT_TRUE(responses.all.at(0).leader == 3 && reports.all.at(0).leader == 3);
}

TEST_F(FakesTest, ARefusalPausesAWatch) {
  struct Watcher final : KvVersionedWatcher {
    void opened(const KvKeyspaceStatus*) noexcept override { calls += "o"; }
    bool events(const KvVersionedEvent*, uint64_t, const KvKeyspaceStatus*) noexcept override {
      return (calls += "e") != "oe";
    }
    void ended(KvCode, const char*, const KvKeyspaceStatus*) noexcept override { calls += "."; }
    std::string calls;
  } watcher;
  const KvVersionedWatchRequest request{};
  node_.versioned.watch(loop_, &request, &watcher);
  FakeKvVersionedWatch& watch = node_.versioned.watches.at(0);
  watch.open();
  for (int i = 0; i < 2; ++i) EXPECT_FALSE(watch.deliver({}));
  watch.resume();
  EXPECT_TRUE(watch.deliver({}));
  watch.end(KvCode::starting);
  EXPECT_FALSE(watch.deliver({}));
  EXPECT_EQ(watcher.calls, "oee.");
}

TEST_F(FakesTest, PortsReachTheObserver) {
  struct Observer final : KvKeyspacePortObserver {
    void ports_changed(const KvKeyspacePort*, uint32_t count) noexcept override {
      counts.push_back(count);
    }
    std::vector<uint32_t> counts;
  } observer;
  const auto ports = query_interface<KvKeyspacePorts>(&node_.kv);
  ports->set_observer(&observer);
  node_.ports.assign({{"a", 2400}});
  ports->set_observer(nullptr);
  EXPECT_EQ(observer.counts, (std::vector<uint32_t>{0, 1}));
  const KvKeyspaceListener listener{"a", "127.0.0.1:2400", "in use", 0, 0};
  ports->report(&listener, 1);
  EXPECT_EQ(node_.ports.reported.at(0).error, "in use");
}

TEST_F(FakesTest, AnInterfaceCanBeOfferedAndWithdrawn) {
  FakeStream stream(loop_);
  FakeStreamPriority priority;
  stream.offer(&priority);
  query_interface<StreamPriority>(&stream)->prioritize();
  EXPECT_TRUE(priority.is_prioritized);
  stream.offer<StreamPriority>(nullptr);
  EXPECT_FALSE(query_interface<StreamPriority>(&stream));
}

TEST_F(FakesTest, AnExpiredTimerFiresOnceInTheNextTurn) {
  struct CountingTask final : Task {
    void run() noexcept override { ++runs; }
    int runs = 0;
  } task;
  const auto timer = Ref<Timer>::adopt(loop_->make_timer(&task));
  const uint64_t in_an_hour_ns = loop_->now_ns() + 3'600'000'000'000;
  timer->arm(in_an_hour_ns);
  host_.fake_loop().expire_timers();
  EXPECT_EQ(task.runs, 0);
  iterate();
  EXPECT_EQ(task.runs, 1);

  timer->arm(in_an_hour_ns);
  iterate();
  EXPECT_EQ(task.runs, 1);
}

TEST_F(FakesTest, ThrottlesRecordTheirCalls) {
  FakeStorageThrottle storage;
  EXPECT_EQ(storage.admit_large_write(5, 0), 1u);
  storage.admits = false;
  EXPECT_EQ(storage.admit_large_write(7, 0), 0u);
  FakeSnapshotThrottle snapshots;
  snapshots.override_rate(9);
  snapshots.set_extra_transfers(2);
  EXPECT_TRUE(storage.admitted_bytes == 5 && snapshots.rate == 9 && snapshots.extra_transfers == 2);
}

}  // namespace
}  // namespace grey::testkit
