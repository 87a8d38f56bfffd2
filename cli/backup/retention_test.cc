#include "backup/retention.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>

#include "backup/restore_points.h"
#include "clock.h"
#include "repository/memory_store.h"

namespace greyctl::backups {
namespace {

using testing::ElementsAre;

constexpr uint64_t kEpochMs = 1000 * kDayMs;

// Builds a repository's names. Times are relative to kEpochMs.
class HistoryTest : public testing::Test {
 protected:
  Stamp stamp_at(uint64_t time_ms) { return {kEpochMs + time_ms, ++last_id_}; }

  Full add_full(uint64_t time_ms, std::optional<Anchor> anchor = std::nullopt) {
    Full full{cluster_, stamp_at(time_ms), anchor};
    store_.put(object_name(full), "");
    store_.put(object_name(Piece{cluster_, full.stamp, 0}), "");
    return full;
  }

  Full add_full(uint64_t time_ms, Origin origin) {
    Full full{cluster_, {kEpochMs + time_ms, new_stamp_id(origin)}, std::nullopt};
    store_.put(object_name(full), "");
    return full;
  }

  Anchor add_record(uint64_t chain, const Record& record) {
    last_name_ = object_name(ChainRecord{cluster_, chain, record});
    store_.put(last_name_, "");
    return {chain, record.sequence, record.stamp.id};
  }

  Anchor start_chain(uint64_t time_ms) {
    return add_record(++last_id_, {0, Record::Kind::increment, stamp_at(time_ms), 0});
  }

  Anchor add_point(uint64_t time_ms, const Anchor& parent) {
    return add_record(parent.chain,
                      {parent.sequence + 1, Record::Kind::increment, stamp_at(time_ms), parent.id});
  }

  void add_note(uint64_t time_ms, const Anchor& parent, Record::Kind kind) {
    add_record(parent.chain, {parent.sequence, kind, stamp_at(time_ms), parent.id});
  }

  std::vector<uint64_t> full_times() {
    std::vector<uint64_t> times;
    for (const Full& full : list_history(store_, cluster_).fulls) {
      times.push_back(full.stamp.time_ms - kEpochMs);
    }
    return times;
  }

  // As fetch finds it.
  std::optional<RestorePoint> point_at(uint64_t time_ms) {
    History history = list_history(store_, cluster_);
    list_all_chains(store_, history);
    return last_point(history, kEpochMs + time_ms);
  }

  std::vector<PointRange> ranges() {
    History history = list_history(store_, cluster_);
    list_all_chains(store_, history);
    return point_ranges(history);
  }

  MemoryStore store_;
  std::string cluster_ = std::string(32, 'c');
  uint64_t last_id_ = 0;
  std::string last_name_;
};

TEST_F(HistoryTest, ChoosesTheLastPointAtOrBeforeATime) {
  const Anchor start = start_chain(5);
  add_full(10, start);
  const Anchor first = add_point(20, start);
  add_full(25);
  add_note(50, add_point(30, first), Record::Kind::unchanged);
  EXPECT_FALSE(point_at(9));
  EXPECT_EQ(point_at(19).value().increments.size(), 0U);
  EXPECT_EQ(point_at(20).value().increments.size(), 1U);
  EXPECT_FALSE(point_at(29).value().full.anchor);
  EXPECT_EQ(point_at(40).value().time_ms, kEpochMs + 30);
  EXPECT_EQ(point_at(40).value().unchanged_until_ms, kEpochMs + 50);
  EXPECT_EQ(ranges()[0].points, 3U);
}

TEST_F(HistoryTest, FollowsOneBranchOfAFork) {
  const Anchor start = start_chain(5);
  add_full(10, start);
  const Anchor live = add_point(20, start);
  add_full(23, add_point(21, start));
  const Anchor last = add_point(30, live);
  const RestorePoint point = point_at(30).value();
  ASSERT_EQ(point.increments.size(), 2U);
  EXPECT_EQ(point.increments[0].stamp.id, live.id);
  EXPECT_EQ(point.increments[1].stamp.id, last.id);
  EXPECT_FALSE(point.cut_off_ms);
  EXPECT_EQ(ranges()[1].cut_off, 0U);
}

TEST_F(HistoryTest, NoticesAMissingIncrement) {
  const Anchor start = start_chain(5);
  add_full(10, start);
  const Anchor lost = add_point(30, add_point(20, start));
  store_.remove(last_name_);
  const Anchor later = add_point(40, lost);
  add_full(45, later);
  add_point(50, later);
  EXPECT_FALSE(point_at(39).value().cut_off_ms);
  EXPECT_EQ(point_at(44).value().cut_off_ms, kEpochMs + 40);
  EXPECT_FALSE(point_at(50).value().cut_off_ms);
  EXPECT_EQ(ranges()[0].cut_off, 1U);
  EXPECT_EQ(ranges()[1].cut_off, 0U);
}

TEST_F(HistoryTest, NoticesAMissingLastIncrementThatANoteOrABaseNames) {
  for (const bool has_note : {true, false}) {
    store_.objects.clear();
    const Anchor start = start_chain(5);
    add_full(10, start);
    const Anchor last = add_point(30, add_point(20, start));
    const std::string name = last_name_;
    if (has_note) add_note(40, last, Record::Kind::ended);
    if (!has_note) add_full(40, last);
    EXPECT_FALSE(ranges()[0].lost_last);
    store_.remove(name);
    EXPECT_TRUE(ranges()[0].lost_last);
    EXPECT_FALSE(point_at(15).value().lost_next);
    EXPECT_TRUE(point_at(35).value().lost_next);
    EXPECT_EQ(point_at(45).value().lost_next, has_note);
  }
}

TEST_F(HistoryTest, DeletesAbandonedUploadsWithoutANewBackup) {
  const Full known = add_full(0);
  store_.put(object_name(Piece{cluster_, stamp_at(0), 0}), "");
  store_.put(object_name(Piece{cluster_, stamp_at(9 * kDayMs), 0}), "");
  prune_abandoned(store_, cluster_, known, kEpochMs + 10 * kDayMs);
  EXPECT_EQ(store_.objects.size(), 3U);
  store_.remove(object_name(known));
  EXPECT_THROW(prune_abandoned(store_, cluster_, known, kEpochMs + 10 * kDayMs), Failure);
}

TEST_F(HistoryTest, PrunesOnlyOlderBackupsOfTheSameCluster) {
  const std::string own = std::exchange(cluster_, std::string(32, 'd'));
  add_full(1);
  cluster_ = own;
  add_full(10);
  add_full(20);
  const Full verified = add_full(30);
  add_full(40);
  EXPECT_EQ(prune(store_, verified, {.keep = 0}), 0U);
  EXPECT_EQ(prune(store_, verified, {.keep = 2}), 1U);
  EXPECT_THAT(full_times(), ElementsAre(20, 30, 40));
  EXPECT_EQ(store_.objects.size(), 2 * 4U);
}

TEST_F(HistoryTest, ManualAndScheduledBackupsExpireSeparately) {
  add_full(1, Origin::unknown);
  add_full(2, Origin::manual);
  add_full(3, Origin::scheduled);
  add_full(5, start_chain(4));
  prune(store_, add_full(30 * kDayMs, Origin::manual), {.keep = 1, .may_have_agent = false});
  EXPECT_THAT(full_times(), ElementsAre(1, 3, 5, 30 * kDayMs));
  prune(store_, add_full(31 * kDayMs, Origin::scheduled), {.keep = 1});
  EXPECT_THAT(full_times(), ElementsAre(30 * kDayMs, 31 * kDayMs));
}

TEST_F(HistoryTest, BackupsOfUnknownOriginAreManualOnlyWithoutAnAgent) {
  add_full(1, Origin::unknown);
  const Full manual = add_full(2, Origin::manual);
  EXPECT_EQ(prune(store_, manual, {.keep = 1}), 0U);
  EXPECT_EQ(prune(store_, manual, {.keep = 1, .may_have_agent = false}), 1U);
}

TEST_F(HistoryTest, ExtraBackupsDoNotShortenTheHistory) {
  for (const uint64_t time_ms : {0, 100, 200, 201, 202}) add_full(time_ms);
  prune(store_, add_full(203), {.keep = 2, .every = std::chrono::milliseconds(100)});
  EXPECT_THAT(full_times(), ElementsAre(100, 200, 201, 202, 203));
}

TEST_F(HistoryTest, KeepsAnOldBaseThatALaterPointNeeds) {
  const Anchor start = start_chain(5);
  add_full(10, start);
  add_point(40, add_point(20, start));
  prune(store_, add_full(30, add_point(21, start)), {.keep = 1});
  EXPECT_THAT(full_times(), ElementsAre(10, 30));
  EXPECT_EQ(point_at(40).value().increments.size(), 2U);
}

TEST_F(HistoryTest, APlainBackupSparesALiveChain) {
  const Anchor start = start_chain(5);
  add_full(10, start);
  prune(store_, add_full(100), {.keep = 1});
  add_note(29 * kDayMs, start, Record::Kind::unchanged);
  prune(store_, add_full(30 * kDayMs), {.keep = 1});
  EXPECT_THAT(full_times(), ElementsAre(10, 30 * kDayMs));
  prune(store_, add_full(40 * kDayMs), {.keep = 1});
  EXPECT_EQ(store_.objects.size(), 2U);
}

TEST_F(HistoryTest, SparesRunningUploadsAndForeignObjects) {
  const Full old = add_full(0);
  const std::string abandoned = object_name(Piece{cluster_, stamp_at(0), 0});
  const std::string partial = partial_name(stamp_at(0));
  const std::vector<std::string> spared{object_name(Piece{cluster_, stamp_at(4 * kDayMs), 0}),
                                        partial_name(stamp_at(4 * kDayMs)),
                                        object_name(old) + ".copy",
                                        abandoned + ".copy",
                                        "partial/notes",
                                        "chains/" + cluster_ + "/notes"};
  for (const std::string& name : spared) store_.put(name, "");
  for (const std::string& name : {abandoned, partial}) store_.put(name, "");
  prune(store_, add_full(10 * kDayMs), {.keep = 1});
  for (const std::string& name : spared) EXPECT_TRUE(store_.get(name)) << name;
  EXPECT_EQ(store_.objects.size(), spared.size() + 2);
}

// Random histories with forks and restarts, whose pruning may fail at any delete.
TEST_F(HistoryTest, PruningNeverChangesAPointFromTheOldestKeptBaseOn) {
  for (unsigned seed = 0; seed < 150; ++seed) {
    std::mt19937 random(seed);
    store_.objects.clear();
    Anchor tip = start_chain(0);
    std::vector<Full> bases{add_full(1, tip)};
    for (uint64_t time_ms = 2; time_ms < 24; ++time_ms) {
      const auto choice = random() % 10;
      if (choice < 5) tip = add_point(time_ms, tip);
      if (choice == 5) add_point(time_ms, tip);
      if (choice == 6) tip = start_chain(time_ms);
      if (choice > 6) bases.push_back(add_full(time_ms, tip));
    }
    const size_t verified = random() % bases.size();
    const size_t keep = 1 + random() % (verified + 1);
    const auto kept_points = [&] {
      std::vector<std::pair<Stamp, Records>> points;
      for (uint64_t at = bases[verified + 1 - keep].stamp.time_ms - kEpochMs; at < 24; ++at) {
        const RestorePoint point = point_at(at).value();
        points.emplace_back(point.full.stamp, point.increments);
      }
      return points;
    };
    const auto before = kept_points();
    store_.before_change = [left = random() % 12](const std::string&) mutable {
      if (left-- == 0) throw Failure(kFailed, "crash");
    };
    try {
      prune(store_, bases[verified], {.keep = keep});
    } catch (const Failure&) {
      for (const PointRange& range : ranges()) EXPECT_EQ(range.cut_off, 0U) << seed;
    }
    store_.before_change = [](const std::string&) {};
    for (const Full& full : list_history(store_, cluster_).fulls) {
      EXPECT_TRUE(store_.get(object_name(Piece{cluster_, full.stamp, 0}))) << seed;
    }
    prune(store_, bases[verified], {.keep = keep});
    EXPECT_TRUE(kept_points() == before) << seed;
    EXPECT_EQ(full_times().size(), bases.size() - (verified + 1 - keep)) << seed;
  }
}

}  // namespace
}  // namespace greyctl::backups
