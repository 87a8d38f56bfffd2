// Encrypted lanes: recovery, refusal without the key, usage and rewrites.
#include <gtest/gtest.h>

#include <cerrno>

#include "grey/cipher/fake_data_keys.h"
#include "log/encryption/stray_files.h"
#include "log/lane_set.h"
#include "log/log_format.h"
#include "log/segment_scan.h"
#include "testing/lane_fixture.h"
#include "upkeep/lane_survey.h"

namespace grey::raft::testing {
namespace {

// A base class, so that the keys outlive the fixture's lanes.
struct LaneTestKeys {
  cipher::FakeDataKeys keys_{0xC0DE0001};
  cipher::FakeDataKeys foreign_keys_{0xC0DE0002};
};

struct OldestLaneKey final : DataKeyVisitor {
  void uses_key(const char*, uint64_t key_id) noexcept override { id = std::min(id, key_id); }
  void uses_keys_since(const char*, uint64_t key_id) noexcept override {
    id = std::min(id, key_id);
  }
  void keep_all_keys(const char*) noexcept override { id = 0; }
  void includes_purposes(const char*) noexcept override {}
  uint64_t id = UINT64_MAX;  // the fake ids increase
};

class EncryptedLaneTest : protected LaneTestKeys, public LaneTest {
 protected:
  static constexpr size_t kPayloadBytes = 3000;
  static constexpr char kMarker[] = "term 1 index";

  EncryptedLaneTest() { options_.folder = lane_folder(0); }

  void boot(DataKeys* keys) {
    if (host_) power_cut();
    data_keys_ = keys;
    open();
    group_ = lane_->find(1) ? lane_->find(1) : add(1, &client_);
    group_->client = &client_;
    client_.compacted = group_->state.boundary;
    settle();
  }
  // Each run has two entries and a batch of its own.
  void append_runs(int count) {
    for (int i = 0; i < count; ++i) {
      write(group_, &client_, entries(1, group_->last.value() + 1, 2, kPayloadBytes));
    }
  }
  void flush_engine() { client_.durable = client_.on_followers = group_->last; }
  void expect_entries(uint64_t first, uint64_t last) {
    std::vector<Entry> found;
    lane_->read(group_, LogIndex(first), LogIndex(last), UINT64_MAX,
                [&](Status, std::vector<Entry> read) { found = std::move(read); });
    settle();
    ASSERT_EQ(found.size(), last - first + 1);
    for (const Entry& entry : found) {
      EXPECT_EQ(text_of(entry.payload.view()), text(1, first++, kPayloadBytes));
    }
  }

  EncryptionUsage usage() {
    EncryptionUsage result{};
    EXPECT_TRUE(lane_->add_encryption_usage(&result).ok());
    return result;
  }
  uint64_t oldest_needed_key() {
    OldestLaneKey oldest;
    EXPECT_TRUE(lane_->segment_files().visit_key_uses(&oldest).ok());
    return oldest.id;
  }
  uint64_t outdated_bytes() { return usage().plaintext_bytes + usage().old_key_bytes; }
  void rewrite(
      int seconds = 20, const std::function<void()>& load = [] {}) {
    lane_->start_rewrite();
    for (int tick = 0; tick < 4 * seconds && usage().rewriting != 0; ++tick) {
      lane_->retain(LogRetention::budget);
      load();
      world_.run_for(kSecond / 4);
    }
  }
  void expect_rewritten() {
    EXPECT_EQ(usage().rewriting, 0u);
    EXPECT_EQ(outdated_bytes(), 0u);
    EXPECT_GT(usage().active_key_bytes, 0u);
    EXPECT_STREQ(usage().obstacle, "");
    EXPECT_FALSE(disk_has(kMarker));
  }

  bool disk_has(std::string_view wanted) {
    return std::ranges::any_of(disk_.files, [wanted](const auto& file) {
      const std::vector<uint8_t>& bytes = file.second->durable;
      return text_of(ByteView{bytes.data(), bytes.size()}).find(wanted) != std::string::npos;
    });
  }
  FileContent& first_file() { return disk_.file(segment_path(options_.folder, 1)); }
  SegmentScan scan_first() {
    const Manifest manifest = load_manifest(&files_, options_.folder).value();
    return scan_segment(&files_, options_.folder, manifest.salt, manifest.segments[0]).value();
  }
  void expect_refusal(DataKeys* keys, const char* reason, uint32_t lanes = 1) {
    ASSERT_TRUE(store_log_format(&files_, lanes).ok());
    disk_.on_operation = [](DiskOp op, const std::string& path, FileContent*, uint64_t, ByteView) {
      EXPECT_TRUE(op == DiskOp::open || op == DiskOp::read) << path;
      return ok_status();
    };
    TestHost host(&world_, 1, &disk_);
    host.data_keys = keys;
    ErrorText error = empty_error_text();
    EXPECT_EQ(open_lanes(&host, {}, &error).status().code, StatusCode::permission_denied);
    EXPECT_NE(std::string(error.text).find(reason), std::string::npos) << error.text;
    EXPECT_EQ(survey_lane(&files_, keys, lanes - 1, lanes).status().code,
              StatusCode::permission_denied);
    disk_.on_operation = nullptr;
  }

  TestFiles files_{&disk_, nullptr};
  Client client_;
  LaneGroup* group_ = nullptr;
};

TEST_F(EncryptedLaneTest, NeedsAKeyUntilItsLastFileIsGone) {
  boot(nullptr);
  append_runs(5);
  boot(&keys_);
  EXPECT_EQ(oldest_needed_key(), 0u);
  for (int round = 0; round < 2; ++round) {
    flush_engine();
    rewrite();
    const uint64_t key = keys_.active_key();
    append_runs(5);
    keys_.rotate();
    EXPECT_EQ(oldest_needed_key(), key);
  }
  ASSERT_TRUE(write_out(&files_, options_.folder, options_.folder + "/damaged-9", 10).ok());
  EXPECT_EQ(oldest_needed_key(), 0u);
}

TEST_F(EncryptedLaneTest, FindsFilesThatAreNotItsOwn) {
  boot(&keys_);
  EXPECT_EQ(find_stray_files(&files_, 1).example, "");
  const std::string copy = options_.folder + "/copy";
  ASSERT_TRUE(write_out(&files_, options_.folder, copy, 10).ok());
  EXPECT_EQ(find_stray_files(&files_, 1).example, copy);
  EXPECT_EQ(find_stray_files(&files_, 1).bytes, 10u);
}

TEST_F(EncryptedLaneTest, ANewLaneNeverHasPlaintext) {
  disk_.on_operation = [](DiskOp, const std::string&, FileContent*, uint64_t, ByteView bytes) {
    EXPECT_EQ(text_of(bytes).find(kMarker), std::string::npos);
    return ok_status();
  };
  boot(&keys_);
  append_runs(30);
  expect_entries(2, 59);
  expect_rewritten();
  // The batch still holds these entries after the reset.
  lane_->append(group_, entries(1, 61, 1));
  lane_->reset(group_, group_->state.boundary, nullptr);
  settle();
  boot(&keys_);
  EXPECT_EQ(last_of(1), 0u);
  expect_rewritten();
}

TEST_F(EncryptedLaneTest, PlaintextAndSeveralKeysShareASegment) {
  boot(nullptr);
  append_runs(2);
  boot(&keys_);
  append_runs(2);
  keys_.rotate();
  append_runs(2);
  boot(&keys_);
  expect_entries(1, 12);
  EXPECT_TRUE(disk_has("term 1 index 4 "));
  EXPECT_FALSE(disk_has("term 1 index 5 "));
  EXPECT_EQ(usage().plaintext_bytes, options_.segment_size);
}

TEST_F(EncryptedLaneTest, ATornWriteIsNotAWrongKey) {
  boot(&keys_);
  append_runs(1);
  settle();
  append_runs(1);
  power_cut();
  const uint64_t batch = scan_first().batches.back();
  const auto whole = copy_of_files();
  for (uint64_t at = batch; at < batch + 160; at += 4) {
    disk_.files = whole;
    disk_.files = copy_of_files();
    first_file().bytes[at] ^= 0xFF;
    boot(&keys_);
    EXPECT_EQ(lane_->damage(), "");
    EXPECT_EQ(last_of(1), 2u);
    power_cut();
  }
}

TEST_F(EncryptedLaneTest, AMissingKeyChangesNoLane) {
  open();
  write(add(0, &client_), &client_, entries(1, 1, 1));
  options_.lane = 1;
  options_.folder = lane_folder(1);
  boot(&keys_);
  append_runs(1);
  keys_.rotate();
  append_runs(1);
  power_cut();
  cipher::FakeDataKeys before_rotation(0xC0DE0001);
  expect_refusal(nullptr, "encryption is not configured", 2);
  expect_refusal(&foreign_keys_, "not in this node's key ring", 2);
  expect_refusal(&before_rotation, "not in this node's key ring", 2);
  // Also if the unknown key appears only beyond corruption.
  first_file().bytes[scan_first().batches[1]] ^= 1;
  expect_refusal(&before_rotation, "not in this node's key ring", 2);
}

TEST_F(EncryptedLaneTest, ARunCopiedUnderAValidChecksumIsRefused) {
  boot(&keys_);
  append_runs(1);
  power_cut();
  const SegmentScan scan = scan_first();
  GatheredBatch copy;
  copy.bytes.put_bytes(scan.body(scan.batches.size() - 1));
  seal_batch(scan.key, scan.end().crc, scan.end().entries, 1, &copy.bytes);
  first_file().write(scan.end().offset, copy.bytes.view());
  expect_refusal(&keys_, "fail authentication");
}

TEST_F(EncryptedLaneTest, ALostManifestIsRebuiltOnlyWithTheKey) {
  boot(&keys_);
  append_runs(30);
  power_cut();
  disk_.files.erase(manifest_path(options_.folder));
  EXPECT_TRUE(is_decryption_failure(survey_lane(&files_, nullptr, 0, 1).status()));
  EXPECT_TRUE(is_decryption_failure(survey_lane(&files_, &foreign_keys_, 0, 1).status()));
  const Result<LaneSurvey> survey = survey_lane(&files_, &keys_, 0, 1);
  ASSERT_TRUE(survey.ok());
  EXPECT_EQ(survey.value().found.groups.at(1).last().index, LogIndex(60));
}

TEST_F(EncryptedLaneTest, TheFilesOfAnotherLaneAreRepairable) {
  options_.lane = 1;
  boot(&keys_);
  append_runs(1);
  const Result<LaneSurvey> survey = survey_lane(&files_, &keys_, 0, 2);
  ASSERT_TRUE(survey.ok());
  EXPECT_TRUE(survey.value().gone);
}

TEST_F(EncryptedLaneTest, FilesSetAsideKeepTheirKeyAndAreAnObstacle) {
  boot(&keys_);
  append_runs(30);
  first_file().durable[20'000] ^= 1;
  boot(&keys_);
  ASSERT_TRUE(group_->state.damaged_until);
  EXPECT_GE(group_->state.damaged_until->index, LogIndex(60));
  boot(&keys_);
  expect_rewritten();
  keys_.rotate();
  rewrite();
  EXPECT_GT(usage().old_key_bytes, 0u);
  EXPECT_TRUE(std::string(usage().obstacle).starts_with("raft/lane-0/damaged-"));
  std::erase_if(disk_.files,
                [](const auto& file) { return file.first.starts_with("raft/lane-0/damaged-"); });
  expect_rewritten();
}

TEST_F(EncryptedLaneTest, ReusedFilesCountUntilTheyAreZeroed) {
  options_.budget_bytes = 4 * options_.segment_size;
  boot(nullptr);
  for (int i = 0; i < 120; ++i) {
    if (i == 50 || i == 65 || i == 119) boot(&keys_);
    append_runs(1);
    flush_engine();
    ASSERT_TRUE(i < 50 || usage().plaintext_bytes != 0 || !disk_has(kMarker)) << i;
  }
  expect_rewritten();
}

TEST_F(EncryptedLaneTest, ARewriteTruncatesUnderLoad) {
  boot(nullptr);
  append_runs(50);
  boot(&keys_);
  rewrite(4, [this] {
    flush_engine();
    append_runs(1);
  });
  expect_rewritten();
  boot(&keys_);
  expect_rewritten();
  expect_entries(group_->state.boundary.position.index.value() + 1, group_->last.value());
}

TEST_F(EncryptedLaneTest, ARewriteWaitsBrieflyForFollowers) {
  boot(&keys_);
  append_runs(5);
  const uint64_t old_key = keys_.active_key();
  const std::string_view old_id(reinterpret_cast<const char*>(&old_key), sizeof(old_key));
  keys_.rotate();
  client_.durable = group_->last;
  rewrite(4);
  expect_entries(1, 10);
  EXPECT_TRUE(disk_has(old_id));
  rewrite(4);
  expect_rewritten();
  EXPECT_FALSE(disk_has(old_id));
}

TEST_F(EncryptedLaneTest, AnAbortedCopyIsReportedAndRetried) {
  boot(nullptr);
  append_runs(5);
  boot(&keys_);
  disk_.hang_reads = true;
  rewrite(65);
  EXPECT_TRUE(std::string(usage().obstacle).starts_with("the Raft log of shard 0"));
  append_runs(1);
  disk_.hang_reads = false;
  rewrite();
  expect_rewritten();
  expect_entries(1, group_->last.value());
}

TEST_F(EncryptedLaneTest, ALaneWithoutGroupsIsRewritten) {
  open();
  for (int start = 0; start < 2; ++start) {
    power_cut();
    data_keys_ = &keys_;
    keys_.rotate();
    open();
    EXPECT_EQ(lane_->damage(), "");
    EXPECT_GT(outdated_bytes(), 0u);
    rewrite();
    expect_rewritten();
  }
}

TEST_F(EncryptedLaneTest, ARewriteNeedsNoNewFileOnAFullDisk) {
  boot(nullptr);
  append_runs(30);
  disk_.free_bytes = 0;
  boot(&keys_);
  flush_engine();
  rewrite();
  expect_rewritten();
}

TEST_F(EncryptedLaneTest, PowerLossAtEachStepOfARewriteLosesNothing) {
  boot(nullptr);
  append_runs(12);
  power_cut();
  const auto plaintext = copy_of_files();
  client_.on_followers = LogIndex(24);
  for (int steps = 0, left = -1; left < 0; ++steps) {
    SCOPED_TRACE(steps);
    disk_.files = plaintext;
    disk_.files = copy_of_files();
    boot(&keys_);
    keys_.rotate();
    left = steps;
    disk_.on_operation = [&left](DiskOp, const std::string&, FileContent*, uint64_t, ByteView) {
      return --left < 0 ? make_status(StatusCode::io_error, "injected", EIO) : ok_status();
    };
    rewrite();
    disk_.on_operation = nullptr;
    boot(&keys_);
    ASSERT_FALSE(group_->state.damaged_until);
    ASSERT_TRUE(usage().plaintext_bytes != 0 || !disk_has(kMarker));
    rewrite();
    expect_rewritten();
    expect_entries(1, 24);
    power_cut();
  }
}

}  // namespace
}  // namespace grey::raft::testing
