// The parts of a stale backup: the choice of sources and the view that includes a log tail.
#include <gtest/gtest.h>

#include <random>

#include "backup/backup_job.h"
#include "backup/overlay_view.h"
#include "backup/stale_survey.h"
#include "grey/glue/bytes.h"
#include "testing/service_fixture.h"

namespace grey::kv {
namespace {

struct StaleSurveyTest : ::testing::Test {
  static std::shared_ptr<const Topology> three_members() {
    auto control = std::make_shared<ControlState>();
    auto topology = std::make_shared<Topology>();
    static const std::array<Member, 3> members = [] {
      std::array<Member, 3> made;
      for (uint32_t i = 0; i < made.size(); ++i) made.at(i).number = i + 1;
      return made;
    }();
    for (const Member& member : members) topology->members.push_back(&member);
    topology->control = control;
    topology->own_number = 1;
    topology->record.settings.shards = 2;
    topology->map = ShardMap(2);
    return topology;
  }
  void offer(uint32_t node, std::vector<StaleCopy> copies) {
    StaleOffer decoded;
    const std::string message = encode_stale_offer({{}, true, std::move(copies)});
    ASSERT_TRUE(decode_stale_offer(view_of(message), &decoded));
    survey.offered(node, decoded, 0);
  }
  std::vector<std::vector<uint32_t>> chosen_nodes() const {
    std::vector<std::vector<uint32_t>> nodes;
    for (const StalePiece& piece : survey.plan().pieces) nodes.push_back(piece.nodes);
    return nodes;
  }
  StaleSurvey survey{three_members(), 0};
};

TEST_F(StaleSurveyTest, TheNewestTermWinsOverTheLongestLog) {
  offer(1, {{1, true, 2, 90}, {2, true, 3, 10}});
  offer(2, {{1, true, 3, 50}, {2, true, 3, 10}});
  EXPECT_EQ(survey.pending(0), std::vector<uint32_t>{3});
  const StalePlan plan = survey.plan();
  EXPECT_EQ(chosen_nodes(), (std::vector<std::vector<uint32_t>>{{2}, {1, 2}}));
  EXPECT_EQ(plan.highest_revision, 50u);
}

TEST_F(StaleSurveyTest, AnOutvotedReplicaIsUsedOnlyIfItHasTheNewestLog) {
  offer(1, {{1, true, 2, 90, 0, 0, true}, {2, true, 3, 11, 0, 0, true}});
  offer(2, {{1, true, 2, 90}, {2, true, 3, 10}});
  EXPECT_EQ(chosen_nodes(), (std::vector<std::vector<uint32_t>>{{2}, {1}}));
}

TEST_F(StaleSurveyTest, AShardIsLeftOutOnlyIfNoRunningNodeMayHaveIt) {
  offer(1, {{1, true, 2, 90}});
  EXPECT_EQ(survey.plan().error, "");
  survey.reached(2);
  EXPECT_NE(survey.plan().error.find("does not respond"), std::string::npos);
  offer(2, {{2, false}});
  EXPECT_EQ(survey.plan().error, "");
  EXPECT_EQ(survey.plan().staleness.unreadable.size(), 1U);
}

// Group 1 splits into 3 and 4, which the coordinator does not know.
struct StaleSplitTest : StaleSurveyTest {
  static constexpr SlotRange kParent{0, 8192};
  static constexpr SlotRange kFirst{0, 4000};
  static constexpr SlotRange kSecond{4000, 8192};

  static StaleCopy copy(uint32_t group, StaleLineage lineage) {
    return {.group = group, .readable = true, .term = 1, .index = 9, .lineage = lineage};
  }
  std::vector<uint32_t> shards() const { return survey.plan().staleness.numbers; }
};

TEST_F(StaleSplitTest, CompleteChildrenReplaceASealedParent) {
  offer(1, {copy(1, {kParent, true, 0, 100}), {2, true, 1, 5}});
  offer(2, {copy(3, {kFirst, false, 100, 130}), copy(4, {kSecond, false, 100, 100})});
  EXPECT_EQ(shards(), (std::vector<uint32_t>{2, 3, 1}));
  EXPECT_EQ(survey.plan().highest_revision, 130U);
  EXPECT_TRUE(survey.plan().has_heirs_of(1, ShardMap(2)));
}

TEST_F(StaleSplitTest, TheParentProvidesOnlyTheSlotsOfAMissingChild) {
  offer(1, {{1, true, 1, 80}, {2, true, 1, 5}, copy(3, {kFirst, true, 100, 130})});
  EXPECT_EQ(shards(), (std::vector<uint32_t>{2, 0, 1}));
  const StalePlan plan = survey.plan();
  EXPECT_EQ(plan.pieces[1].slots, kSecond);
  EXPECT_FALSE(plan.pieces[1].is_whole);
  EXPECT_FALSE(plan.has_heirs_of(1, ShardMap(2)));
}

TEST_F(StaleSplitTest, AParentThatServedAgainOutranksItsAbandonedChildren) {
  offer(1, {{1, true, 1, 120}, {2, true, 1, 5}, copy(3, {kFirst, false, 100, 140})});
  EXPECT_TRUE(shards().empty());
  EXPECT_EQ(chosen_nodes().size(), 2U);
}

struct OfferRequests final : BackupHost {
  bool ask_offer(uint32_t, const FenceId& id) override {
    backup = id;
    return true;
  }
  void lease(const FenceId&, uint64_t) override {}
  std::string access_rules() override { return ""; }
  FenceId backup{};
};

TEST_F(ServiceTest, APausedClientDoesNotUseUpTheRetriesOfABackup) {
  make(1);
  OfferRequests requests;
  backup::PartBuilder builder;
  builder.add({view_of("key"), view_of("value"), 1, 0});
  const ViewPage busy{ViewPageStatus::busy, false, {}, {}};
  const ViewPage filled{ViewPageStatus::ok, true, "key", builder.pack(1).value_or("")};
  // The second shard fills the queue, after which the first is not retried.
  PeerRpc rpc(servers[0]->node.host.get());
  rpc.set_own_number(1);
  bool resumed = false;
  rpc.listen(MessageType::view_page_request, [&](const PeerMessage& message) {
    ViewPageRequest request;
    if (!decode_view_page_request(message.bytes, &request)) return false;
    return (resumed && request.group == 2) ||
           rpc.send(1, encode_view_page_reply(request.id, request.group == 1 ? busy : filled));
  });
  BackupJob job(
      servers[0]->node.host.get(), nullptr, &rpc, &requests, StaleSurveyTest::three_members(),
      [](const Buffer&) {}, [](KvCode, const std::string&) {});
  const Async<> running = job.run({KvConsistency::stale});
  job.offered(1, {requests.backup, true, {{1, true, 1, 1}, {2, true, 1, 1}}});
  for (const uint32_t node : {2, 3}) job.offered(node, {requests.backup, true, {}});
  world.run_for(20'000);
  resumed = true;
  job.next();
  job.next();
  world.run_for(5'000);
  EXPECT_FALSE(job.over());
  world.run_for(11'000);
  EXPECT_TRUE(job.over());
  rpc.stop();
}

using ViewContent = std::map<std::string, std::string>;

struct MapView final : Implements<StorageView> {
  explicit MapView(ViewContent initial) : content(std::move(initial)) {}
  void position(uint64_t* index, uint64_t* term) noexcept override { *index = *term = 1; }
  void submit_scan(Loop*, const ScanRequest* request, ScanDone* done) noexcept override {
    std::vector<ScanItem> items;
    auto next = content.lower_bound(string_of(request->start));
    for (; next != content.end() && items.size() < request->max_items; ++next) {
      items.push_back({view_of(next->first), view_of(next->second)});
    }
    done->page(ok_status(), items.data(), static_cast<uint32_t>(items.size()),
               next != content.end());
  }
  ViewContent content;
};

struct PagedReader final : ScanDone {
  PagedReader(StorageView* view, uint32_t page_items) {
    ScanRequest request{};
    request.max_items = page_items;
    request.max_bytes = 100;
    while (more) {
      const std::string start = seen.empty() ? "" : seen.rbegin()->first + '\0';
      request.start = view_of(start);
      view->submit_scan(nullptr, &request, this);
    }
  }
  void page(Status, const ScanItem* items, uint32_t count, bool has_more) noexcept override {
    more = has_more && count != 0;
    for (uint32_t i = 0; i < count; ++i) {
      EXPECT_TRUE(seen.empty() || seen.rbegin()->first < text_of(items[i].key));
      seen[string_of(items[i].key)] = string_of(items[i].value);
    }
  }
  ViewContent seen;
  bool more = true;
};

TEST(OverlayViewTest, PagesMatchAMapWithTheSameWrites) {
  for (uint32_t seed = 0; seed < 200; ++seed) {
    std::mt19937 random(seed);
    const auto word = [&] { return std::to_string(random() % 30); };
    ViewContent model;
    for (int i = 0; i < 15; ++i) model[word()] = "base";
    const auto view = make_ref<OverlayView>(Ref<StorageView>::adopt(new MapView(model)));
    for (int i = 0; i < 15; ++i) {
      const std::string key = word();
      const std::string value = word();
      const WriteOp op{static_cast<WriteKind>(random() % 5 % 3), 0, view_of(key), view_of(value)};
      view->write({sizeof(WriteBatch), 0, 2, 1, &op, 1, 0});
      if (op.kind == WriteKind::put) model[key] = value;
      if (op.kind == WriteKind::erase) model.erase(key);
      if (op.kind == WriteKind::erase_range && key < value) {
        model.erase(model.lower_bound(key), model.lower_bound(value));
      }
      ASSERT_EQ(PagedReader(view.get(), 1 + seed % 4).seen, model) << "seed " << seed;
    }
  }
}

}  // namespace
}  // namespace grey::kv
