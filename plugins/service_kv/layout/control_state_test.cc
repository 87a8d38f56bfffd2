#include "layout/control_state.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace grey::kv {
namespace {

using ::testing::HasSubstr;

GenesisRecord founded(uint32_t nodes, uint32_t shards) {
  GenesisRecord record;
  record.cluster_id[0] = 1;
  record.settings.shards = shards;
  record.settings.replication_factor = std::min(nodes, 3u);
  record.settings.write_quorum = record.settings.read_quorum = std::min(nodes, 3u) / 2 + 1;
  for (uint32_t number = 1; number <= nodes; ++number) {
    const std::string name = "node-" + std::to_string(number);
    if (nodes > 1) record.settings.peers.push_back(name + ":9080");
    ClusterMember member{number, name, {}, name + ":9080", name + ":8080"};
    member.instance[0] = static_cast<uint8_t>(number);
    record.members.push_back(member);
  }
  return record;
}

ControlState read_back(const ControlState& state) {
  ControlState out;
  for (const auto& [key, value] : encode_control_state(state)) {
    EXPECT_TRUE(decode_control_record(key, view_of(value), 7, &out).ok()) << key;
  }
  return out;
}

TEST(ControlStateTest, IsReadAsItWasWritten) {
  ControlState state = control_state_of(founded(5, 12), 4);
  state.members[3].state = MemberPhase::draining;
  state.members[3].zone = "west";
  state.members[3].gossip_address = "node-3:7946";
  state.groups[4].former = {2, 5};
  state.jobs[9] = {9, JobKind::replace, JobState::running, 3, 2, "node-3", 17, 0, 5, 6000, "why"};
  state.settings["replace_after"] = "10m";
  state.gossip = {7, 2, false, 1234, {{1, 0, {1, 2, 3}}, {2, 0, {4, 5}}}};
  state.others["token/7"] = "unknown";
  const ControlState again = read_back(state);
  EXPECT_EQ(again.revision, 7u);
  EXPECT_EQ(again.cluster, state.cluster);
  EXPECT_EQ(again.members, state.members);
  EXPECT_EQ(again.groups, state.groups);
  EXPECT_EQ(again.jobs, state.jobs);
  EXPECT_EQ(again.settings, state.settings);
  EXPECT_EQ(again.others, state.others);
  EXPECT_EQ(again.gossip.keys.size(), 2u);
  EXPECT_EQ(encode_control_state(again), encode_control_state(state));
  EXPECT_EQ(check_control_state(again), "");
}

TEST(ControlStateTest, RefusesWhatItCannotRead) {
  ControlState state = control_state_of(founded(3, 2), 4);
  state.gossip = {1, 0, true, 0, {{1, 0, {}}}};
  for (const auto& [key, value] : encode_control_state(state)) {
    ControlState out;
    std::string newer = value;
    newer[0] = 2;
    EXPECT_EQ(decode_control_record(key, view_of(newer), 1, &out).code, StatusCode::incompatible);
    const std::string_view cut = std::string_view(value).substr(0, value.size() - 1);
    EXPECT_EQ(decode_control_record(key, view_of(cut), 1, &out).code, StatusCode::corruption);
    EXPECT_EQ(decode_control_record(key, view_of(value + "x"), 1, &out).code,
              StatusCode::corruption);
  }
}

TEST(ControlStateTest, FindsNonsense) {
  const ControlState sound = control_state_of(founded(3, 2), 4);
  const auto wrong = [&sound](auto spoil) {
    ControlState state = sound;
    spoil(&state);
    return check_control_state(state);
  };
  EXPECT_EQ(check_control_state(sound), "");
  EXPECT_THAT(wrong([](ControlState* s) { s->groups.pop_back(); }), HasSubstr("no placement"));
  EXPECT_THAT(wrong([](ControlState* s) { s->groups[1].replicas[0].node_number = 9; }),
              HasSubstr("unknown node"));
  EXPECT_THAT(wrong([](ControlState* s) { s->members[2].instance = s->members[1].instance; }),
              HasSubstr("share a data directory"));
  EXPECT_THAT(wrong([](ControlState* s) { s->members[2].node_id = "node-1"; }),
              HasSubstr("duplicate node id node-1"));
  EXPECT_THAT(wrong([](ControlState* s) { s->groups[1].replicas[0].replica_id = 4; }),
              HasSubstr("unallocated"));
  EXPECT_THAT(wrong([](ControlState* s) { s->groups[1].replicas[0].node_number = 2; }),
              HasSubstr("two replicas on one node"));
  EXPECT_THAT(wrong([](ControlState* s) { s->groups[1].replicas[0].replica_id = 2; }),
              HasSubstr("duplicate replica id"));
  EXPECT_THAT(wrong([](ControlState* s) {
                s->gossip = {3, 2, true, 0, {{1, 0, {}}}};
              }),
              HasSubstr("not in the keyring"));
}

TEST(ControlStateTest, KnowsWhetherSomebodyAskedForTheFactor) {
  EXPECT_TRUE(control_state_of(founded(1, 2), 4).cluster.factor_grows);
  EXPECT_TRUE(control_state_of(founded(5, 2), 4).cluster.factor_grows);
  GenesisRecord two = founded(5, 2);
  two.settings.replication_factor = 2;
  EXPECT_FALSE(control_state_of(two, 4).cluster.factor_grows);
}

}  // namespace
}  // namespace grey::kv
