// Where a keyspace continues after lost history, and the TTLs in the ids of its leases.
#include "shard/versioned/keyspace_records.h"

#include <gtest/gtest.h>

#include "layout/revision_floor.h"
#include "layout/slots.h"
#include "shard/txn_table.h"
#include "shard/versioned/keyspace_command.h"
#include "shard/versioned/keyspace_keys.h"

namespace grey::kv {
namespace {

constexpr uint64_t kYearMs = uint64_t{365} * 24 * 3'600'000;
constexpr uint64_t kNowMs = kFloorOriginMs + 4 * kYearMs;

KeyspaceState after_recovery(int64_t revision, bool has_short_floor, uint64_t lead = 0) {
  KeyspaceState state{.phase = KeyspacePhase::active, .written = 5};
  state.status.revision = revision;
  state.has_short_floor = has_short_floor;
  std::string value;
  WireWriter writer(&value);
  write_keyspace_state(state, &writer);
  const ValueRecord record{state.written, 0, view_of(value)};
  std::string bytes(record.encoded_bytes(), '\0');
  encode_value_record(record, reinterpret_cast<uint8_t*>(bytes.data()));
  TxnTable shard;
  shard.intact_since = revision_floor(kNowMs, lead);
  shard.floor_lead = lead;
  EXPECT_TRUE(decode_keyspace_state(bytes, shard, &state));
  EXPECT_EQ(state.status.compacted, state.status.revision);
  return state;
}

TEST(KeyspaceRecordsTest, TheShortFloorHas14DigitsForDecades) {
  EXPECT_EQ(short_floor(kNowMs + 1) - short_floor(kNowMs), 64U);
  EXPECT_LT(short_floor(kFloorOriginMs + 48 * kYearMs), 100'000'000'000'000U);
}

TEST(KeyspaceRecordsTest, OnlyAMarkedKeyspaceWithoutALeadUsesTheShortFloor) {
  EXPECT_EQ(after_recovery(7, true).status.revision, short_floor(kNowMs));
  EXPECT_EQ(after_recovery(7, false).status.revision, revision_floor(kNowMs, 0));
  const KeyspaceState with_lead = after_recovery(7, true, 1);
  EXPECT_EQ(with_lead.status.revision, revision_floor(kNowMs, 1));
  EXPECT_FALSE(with_lead.has_short_floor);
}

TEST(KeyspaceRecordsTest, AKeyspaceAboveTheShortFloorStillJumps) {
  const uint64_t ahead = short_floor(kNowMs) + 1;
  EXPECT_EQ(after_recovery(static_cast<int64_t>(ahead), true).status.revision,
            ahead + kRevisionJump);
}

TEST(KeyspaceRecordsTest, AMinimumAboveTheShortFloorCausesALead) {
  EXPECT_EQ(lead_after_restore({1000, kNowMs, short_floor(kNowMs)}), 0U);
  EXPECT_EQ(lead_after_restore({1000, kNowMs, short_floor(kNowMs) + 1}), 1U);
}

TEST(KeyspaceRecordsTest, ALeaseIdHoldsAnyTtlAndItsSlot) {
  constexpr std::string_view kRoot = "__keyspace__/{k}";
  constexpr uint64_t kWrapMs = (uint64_t{1} << 32) * 1000;
  for (const uint64_t ttl_ms : {uint64_t{1}, uint64_t{UINT32_MAX}, kMaxVersionedLeaseTtlMs + 1000,
                                kWrapMs - 1000, kWrapMs, kMaxKeyspaceLeaseTtlMs}) {
    const LeaseId id = keyspace_lease_id(kRoot, 7, ttl_ms);
    EXPECT_EQ(lease_ttl_ms(id), ttl_ms);
    EXPECT_EQ(lease_slot(id) % kSlots, slot_of(view_of(kRoot)));
  }
  EXPECT_EQ(lease_ttl_ms(keyspace_lease_id(kRoot, 7, kWrapMs + 1)), kWrapMs + 1000);
}

}  // namespace
}  // namespace grey::kv
