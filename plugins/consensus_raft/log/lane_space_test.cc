// A lane on a disk without room, and one whose segments nobody lets go of.
#include <gtest/gtest.h>

#include "testing/lane_fixture.h"

namespace grey::raft::testing {
namespace {

class LaneSpaceTest : public LaneTest {
 protected:
  bool vote_is_written(LaneGroup* group, Client* client, uint64_t term) {
    Effects vote;
    vote.sequence = ++sequence_;
    vote.hard_state = HardState{Term(term), ReplicaId(2), LogIndex(0)};
    lane_->append(group, vote);
    return world_.run_until([&] { return client->persisted == vote.sequence; }, 30 * kSecond);
  }
  // Entries of one group until the lane takes no more, from the disk's last byte on.
  uint64_t fill_up(LaneGroup* group, Client* client, uint64_t index) {
    disk_.free_bytes = 0;
    while (lane_->has_room(4400, AppendFor::proposals) && index < 5000) {
      write(group, client, entries(1, index, 4, 1000));
      index += 4;
    }
    settle();
    EXPECT_TRUE(lane_->short_of_space());
    return index;
  }
};

TEST_F(LaneSpaceTest, ReservedSpaceIsNotPromisedTwice) {
  open();
  Client client;
  fill_up(add(1, &client), &client, 1);
  ASSERT_TRUE(lane_->reserve(7000, AppendFor::replication));
  EXPECT_FALSE(lane_->reserve(7000, AppendFor::replication));
  lane_->unreserve(7000);
  EXPECT_TRUE(lane_->reserve(7000, AppendFor::replication));
}

TEST_F(LaneSpaceTest, SegmentsGetHeadroomOnlyOnADiskWithPlentyOfSpace) {
  const auto used_after_two_large_entries = [this](uint64_t free_bytes) {
    disk_ = TestDisk{};
    open();
    disk_.free_bytes = free_bytes;
    Client client;
    LaneGroup* group = add(1, &client);
    write(group, &client, entries(1, 1, 1));
    settle();
    lane_->append(group, entries(1, 2, 1, 3 << 20));
    world_.run_for(10'000);  // the first enlargement is still in progress
    lane_->append(group, entries(1, 3, 1, 3 << 20));
    EXPECT_TRUE(world_.run_until([&] { return client.persisted == sequence_; }, kSecond));
    const uint64_t used = lane_->used_bytes();
    power_cut();
    return used;
  };
  EXPECT_GT(used_after_two_large_entries(1 << 30), 12U << 20);
  EXPECT_LT(used_after_two_large_entries(32 << 20), 7U << 20);
}

// A group without quorum lets go of nothing, and would take what is left if it was carried forward.
TEST_F(LaneSpaceTest, B27_WhatPinsTheLogTakesNoRoomFromVotes) {
  for (const bool engine_catches_up : {false, true}) {
    disk_ = TestDisk{};
    options_.budget_bytes = 400 << 10;
    open();
    Client pinned, busy;
    LaneGroup* pins = add(1, &pinned);
    LaneGroup* group = add(2, &busy);
    for (uint64_t index = 1; index <= 40; ++index) {
      write(pins, &pinned, entries(1, index, 1, 1000));
    }
    uint64_t index = 1;
    for (; lane_->used_bytes() < (500 << 10); index += 4) {
      write(group, &busy, entries(1, index, 4, 1000));
    }
    index = fill_up(group, &busy, index);
    EXPECT_TRUE(vote_is_written(group, &busy, 2));
    if (engine_catches_up) busy.durable = LogIndex(index - 1);
    lane_->reclaim();
    settle();
    EXPECT_TRUE(vote_is_written(group, &busy, 3)) << engine_catches_up;
    EXPECT_TRUE(vote_is_written(pins, &pinned, 3)) << engine_catches_up;
    EXPECT_FALSE(lane_->hangs(world_.now_ns(), kSecond));
    power_cut();
    open();
    EXPECT_EQ(last_of(1), 40u);
    EXPECT_EQ(last_of(2), index - 1);
    kill();
  }
}

TEST_F(LaneSpaceTest, LowDiskSpaceShrinksTheLogToWhatIsNeeded) {
  open();
  Client client;
  LaneGroup* group = add(1, &client);
  for (uint64_t index = 1; index <= 800; index += 4)
    write(group, &client, entries(1, index, 4, 1000));
  const auto truncated_to = [&](LogRetention retention) {
    for (int i = 0; i < 3; ++i) {
      lane_->retain(retention);
      settle();
    }
    return client.compacted.position.index.value();
  };
  client.durable = LogIndex(600);
  client.on_followers = LogIndex(300);
  EXPECT_EQ(truncated_to(LogRetention::budget), 0u);
  EXPECT_NEAR(static_cast<double>(truncated_to(LogRetention::unreplicated)), 265, 35);
  EXPECT_NEAR(static_cast<double>(truncated_to(LogRetention::none)), 565, 35);
  client.durable = LogIndex(800);
  truncated_to(LogRetention::none);
  const auto is_segment = [](const auto& file) { return file.first.starts_with("lane/segment-"); };
  EXPECT_EQ(std::ranges::count_if(disk_.files, is_segment), 2) << "the current one and the next";
  power_cut();
  open();
  EXPECT_EQ(last_of(1), 800u);
}

// On a copy-on-write file system even a write into a preallocated file needs space.
TEST_F(LaneSpaceTest, AnOverwriteRefusedForSpaceIsRetried) {
  open();
  Client client;
  LaneGroup* group = add(1, &client);
  uint64_t index = 0;
  for (const DiskOp refused : {DiskOp::write, DiskOp::sync}) {
    write(group, &client, entries(1, ++index, 1));
    disk_.on_operation = [=](DiskOp op, const std::string&, FileContent*, uint64_t, ByteView) {
      return op == refused ? make_status(StatusCode::no_space) : ok_status();
    };
    const Effects waiting = entries(1, ++index, 1);
    lane_->append(group, waiting);
    world_.run_for(5 * kSecond);
    ASSERT_FALSE(lane_->failed());
    EXPECT_LT(client.persisted, waiting.sequence);
    EXPECT_FALSE(lane_->has_room(1, AppendFor::proposals));
    EXPECT_FALSE(lane_->hangs(world_.now_ns(), kSecond));
    disk_.on_operation = nullptr;
    settle();
    EXPECT_EQ(client.persisted, waiting.sequence);
    EXPECT_FALSE(lane_->short_of_space());
  }
  power_cut();
  open();
  EXPECT_EQ(last_of(1), index);
  EXPECT_EQ(lane_->damage(), "");
}

TEST_F(LaneSpaceTest, AManifestRefusedWhileRemovingSpareFilesIsRetried) {
  open();
  Client client;
  LaneGroup* group = add(1, &client);
  for (uint64_t index = 1; index < 200; index += 4) {
    write(group, &client, entries(1, index, 4, 1000));
  }
  client.durable = LogIndex(200);
  lane_->retain(LogRetention::none);
  settle();
  disk_.on_operation = [](DiskOp op, const std::string&, FileContent*, uint64_t, ByteView) {
    return op == DiskOp::write ? make_status(StatusCode::no_space) : ok_status();
  };
  lane_->retain(LogRetention::none);
  settle();
  ASSERT_TRUE(lane_->short_of_space());
  disk_.on_operation = nullptr;
  settle();
  EXPECT_FALSE(lane_->short_of_space());
}

TEST_F(LaneSpaceTest, ClosingDoesNotWaitForARefusedOverwrite) {
  open();
  Client client;
  LaneGroup* group = add(1, &client);
  write(group, &client, entries(1, 1, 1));
  disk_.on_operation = [](DiskOp op, const std::string&, FileContent*, uint64_t, ByteView) {
    return op == DiskOp::write ? make_status(StatusCode::no_space) : ok_status();
  };
  lane_->append(group, entries(1, 2, 1));
  settle();
  bool closed = false;
  lane_->close([&] { closed = true; });
  EXPECT_TRUE(world_.run_until([&] { return closed; }, kSecond));
}

// Little of it does fit, and gives a whole segment back.
TEST_F(LaneSpaceTest, LittleThatPinsTheLogIsCarriedForwardOnAFullDiskToo) {
  open();
  Client pinned, busy;
  LaneGroup* pins = add(1, &pinned);
  LaneGroup* group = add(2, &busy);
  write(pins, &pinned, entries(1, 1, 3));
  uint64_t index = 1;
  for (; lane_->used_bytes() < (200 << 10); index += 4) {
    write(group, &busy, entries(1, index, 4, 1000));
  }
  index = fill_up(group, &busy, index);
  busy.durable = LogIndex(index - 1);
  lane_->reclaim();
  settle();
  EXPECT_FALSE(lane_->short_of_space());
  EXPECT_TRUE(lane_->has_room(4400, AppendFor::proposals));
  power_cut();
  open();
  EXPECT_EQ(last_of(1), 3u);
  EXPECT_EQ(lane_->find(1)->problem, "");
}

TEST_F(LaneSpaceTest, ACloseDoesNotWaitForTheDiskToHaveRoom) {
  open();
  Client client;
  LaneGroup* group = add(1, &client);
  write(group, &client, entries(1, 1, 1));
  disk_.free_bytes = 0;
  lane_->append(group, entries(1, 2, 1, 1 << 20));
  settle();
  bool closed = false;
  lane_->close([&] { closed = true; });
  EXPECT_TRUE(world_.run_until([&] { return closed; }, kSecond));
  kill();
  open();
  EXPECT_EQ(lane_->damage(), "");
  EXPECT_EQ(last_of(1), 1u);
}

// A drop is asked for while a segment is being prepared for which there is no room.
TEST_F(LaneSpaceTest, WhatIsLetGoOfMakesRoomForTheNextSegmentWhateverElseFails) {
  TestHost host(&world_, 1, &disk_);
  world_.attach(1, &host);
  SegmentKeeper keeper(&host, "lane", 64 << 10, nullptr);
  ASSERT_TRUE(keeper.create(0, 7).ok());
  std::vector<Status> answers;
  keeper.attach(host.loop(0), [&](Status status) { answers.push_back(status); });
  keeper.prepare(0);
  settle();
  ASSERT_NE(keeper.ready_size(), 0u);
  disk_.free_bytes = 0;
  keeper.advance();  // and begins to prepare another
  keeper.drop_oldest(1);
  settle();
  keeper.prepare(0);
  settle();
  EXPECT_TRUE(answers.back().ok()) << describe(answers.back());
  EXPECT_NE(keeper.ready_size(), 0u);
}

// Every group is asked and its entries are counted: not after each write.
TEST_F(LaneSpaceTest, ALogThatIsHeldAboveItsShareCostsItsWritersLittle) {
  options_.budget_bytes = 300 << 10;
  open();
  constexpr uint32_t kGroups = 8;
  std::vector<Client> clients(kGroups);
  std::vector<LaneGroup*> groups;
  for (uint32_t i = 0; i < kGroups; ++i) groups.push_back(add(i + 1, &clients[i]));
  uint64_t writes = 0;
  for (uint64_t index = 1; lane_->used_bytes() < (1 << 20); ++index, ++writes) {
    for (LaneGroup* group : groups) lane_->append(group, entries(1, index, 1, 10));
    ASSERT_TRUE(
        world_.run_until([&] { return clients[kGroups - 1].persisted == sequence_; }, kSecond));
  }
  uint64_t asked = 0;
  for (const Client& client : clients) asked += client.asked_compactable;
  EXPECT_GT(asked, 0u);
  EXPECT_LT(asked, kGroups * writes);
}

// --- Groups that nobody opens.

// Entries are missing, which no damage explains: what is there of the log is kept, and the replica
// waits for a leader.
TEST_F(LaneSpaceTest, ALogThatContradictsItselfIsDamagedAndPinsNothingForGood) {
  options_.budget_bytes = 300 << 10;
  open();
  Client client, broken;
  LaneGroup* group = add(1, &client);
  LaneGroup* gap = add(2, &broken);
  write(gap, &broken, entries(1, 1, 3));
  write(gap, &broken, entries(2, 7, 2));
  power_cut();
  open();
  EXPECT_NE(lane_->find(2)->problem, "");
  group = lane_->find(1);
  group->client = &client;
  for (uint64_t index = 1; index < 1500; index += 5) {
    write(group, &client, entries(1, index, 5, 1000));
    client.durable = LogIndex(index + 4);
  }
  settle();
  EXPECT_LT(lane_->used_bytes(), 500u << 10);
  power_cut();
  open();
  const RestoredState& restored = *lane_->find(2)->restored;
  EXPECT_EQ(restored.log.last(), (LogPosition{Term(1), LogIndex(3)}));
  ASSERT_TRUE(restored.damaged_until);
  EXPECT_EQ(*restored.damaged_until, (LogPosition{Term(2), LogIndex(8)}));
}

// What no leader has a use for any more is not carried along: who it was is enough.
TEST_F(LaneSpaceTest, OfARemovedReplicaNothingStaysButWhoItWas) {
  options_.budget_bytes = 300 << 10;
  open();
  Client client, gone;
  LaneGroup* group = add(1, &client);
  LaneGroup* left = add(2, &gone);
  for (uint64_t index = 1; index <= 100; index += 10) {
    write(left, &gone, entries(3, index, 10, 1000));
  }
  SnapshotMeta last_known{{Term(3), LogIndex(90)}, 0, left->state.boundary.configuration};
  left->client = nullptr;
  lane_->retire(left, last_known);
  uint64_t written = 0;
  disk_.on_operation = [&](DiskOp op, const std::string& path, FileContent*, uint64_t,
                           ByteView bytes) {
    if (op == DiskOp::write && path.rfind("lane/segment", 0) == 0) written += bytes.size;
    return ok_status();
  };
  for (uint64_t index = 1; index < 1500; index += 5) {
    write(group, &client, entries(1, index, 5, 1000));
    client.durable = LogIndex(index + 4);
  }
  EXPECT_LT(lane_->used_bytes(), 500u << 10);
  EXPECT_LT(written, 2'500'000u) << "with the zeros of new files: nothing was carried";
  for (int round = 0; round < 2; ++round) {
    power_cut();
    open();
    const RestoredState& restored = *lane_->find(2)->restored;
    EXPECT_TRUE(restored.removed);
    EXPECT_EQ(lane_->find(2)->state.replica, ReplicaId(21));
    EXPECT_EQ(restored.hard_state.term, Term(3));
    EXPECT_EQ(restored.log.last(), last_known.position);
  }
  // Another takes its place.
  lane_->replace(lane_->find(2), GroupState{ReplicaId(22), {}, {}, {}});
  settle();
  power_cut();
  open();
  EXPECT_FALSE(lane_->find(2)->restored->removed);
  EXPECT_EQ(lane_->find(2)->restored->log.last(), LogPosition{});
}

TEST_F(LaneSpaceTest, ConsecutiveSegmentPreparationsAreNotAStall) {
  constexpr uint64_t kPreparationNs = 20'000;  // the duration of a job on a worker
  constexpr uint64_t kLimitNs = kPreparationNs * 5 / 4;
  options_.segment_size = 64 << 20;  // a young lane's segments are smaller
  open();
  Client client;
  LaneGroup* group = add(1, &client);
  write(group, &client, entries(1, 1, 1));
  settle();
  const uint64_t used_bytes = lane_->used_bytes();
  const uint64_t began_ns = world_.now_ns();
  bool has_seen_wait = false;

  // The batch outgrows the first segment that is prepared for it.
  for (uint64_t index = 2; index < 16 && lane_->used_bytes() == used_bytes; ++index) {
    EXPECT_FALSE(lane_->hangs(world_.now_ns(), kLimitNs)) << "before entry " << index;
    has_seen_wait = has_seen_wait || lane_->hangs(world_.now_ns(), kPreparationNs / 4);
    lane_->append(group, entries(1, index, 1, 3 << 20));
    world_.run_for(kPreparationNs / 2);
  }

  EXPECT_GE(world_.now_ns() - began_ns, 2 * kPreparationNs) << "one preparation was enough";
  EXPECT_TRUE(has_seen_wait) << "a single preparation that exceeds the limit is a stall";
  EXPECT_TRUE(world_.run_until([&] { return client.persisted == sequence_; }, kSecond));
}

TEST_F(LaneSpaceTest, TheWaitForASegmentExcludesThePreviousWrite) {
  open();
  Client client;
  LaneGroup* group = add(1, &client);
  write(group, &client, entries(1, 1, 1));
  settle();
  disk_.hang = true;
  lane_->append(group, entries(1, 2, 1));
  const uint64_t small_write = sequence_;
  settle();
  lane_->append(group, entries(1, 3, 1, 3 << 20));
  world_.run_for(2 * kSecond);
  ASSERT_TRUE(lane_->hangs(world_.now_ns(), kSecond));

  disk_.hang = false;
  ASSERT_TRUE(world_.run_until([&] { return client.persisted == small_write; }, kSecond));
  EXPECT_NE(lane_->waiting_since_ns(), 0U);
  EXPECT_FALSE(lane_->hangs(world_.now_ns(), kSecond));
}

TEST_F(LaneSpaceTest, ABatchThatDoesNotFitOnAFullDiskStaysStalled) {
  open();
  Client client;
  LaneGroup* group = add(1, &client);
  write(group, &client, entries(1, 1, 1));
  settle();
  disk_.free_bytes = 0;
  lane_->append(group, entries(1, 2, 1, 3 << 20));
  const uint64_t began_ns = world_.now_ns();

  // Between these votes, the lane succeeds in preparing a spare file that is too small.
  for (uint64_t term = 2; term < 8; ++term) {
    world_.run_for(kSecond / 2);
    EXPECT_TRUE(lane_->hangs(world_.now_ns(), (world_.now_ns() - began_ns) * 9 / 10)) << term;
    Effects vote;
    vote.sequence = ++sequence_;
    vote.hard_state = HardState{Term(term), ReplicaId(2), LogIndex(0)};
    lane_->append(group, vote);
  }
}

}  // namespace
}  // namespace grey::raft::testing
