// The destruction of data keys, and the journal of key changes.
#include <chrono>
#include <future>

#include "daemon/notice_board.h"
#include "encryption/key_manager_fixture.h"
#include "encryption/key_monitor.h"

namespace greyd::key_tests {
namespace {

using KeyIds = std::vector<uint64_t>;

TEST_F(KeyManagerTest, DestroysExactlyTheKeysThatNothingUses) {
  const KeyIds ids = start_with_keys(6);
  user_.report = [&](grey::DataKeyVisitor* visitor) {
    visitor->uses_key("table", ids[1]);
    visitor->uses_keys_since("segment", ids[3]);
  };
  EXPECT_EQ(keys_->find_unused_keys(&user_).reason, "table uses an old key");
  provider_.names = "ba";  // a destruction is no rotation
  ASSERT_EQ(destroy(), "");
  EXPECT_EQ(state().data_keys, 4U);
  uint8_t derived[grey::kEncryptionKeyBytes];
  EXPECT_FALSE(keys_->data_keys()->derive_key(ids[0], {}, "test", derived).ok());
  expect_healthy_start("a");
  EXPECT_EQ(read_stored_ring(dir_.path(), {}).newest.ring.ids,
            (KeyIds{ids[1], ids[3], ids[4], ids[5]}));
  expect_healthy_start("ba");
}

TEST_F(KeyManagerTest, AnyDoubtKeepsAllKeys) {
  const KeyIds ids = start_with_keys(2);
  const auto expect_kept = [this](const std::string& reason) {
    const UnusedKeys unused = keys_->find_unused_keys(&user_);
    EXPECT_EQ(unused.ids, KeyIds());
    EXPECT_THAT(unused.reason, HasSubstr(reason));
  };
  user_.report = [](grey::DataKeyVisitor* visitor) { visitor->keep_all_keys("unknown"); };
  expect_kept("unknown");
  user_.report = [](grey::DataKeyVisitor* visitor) { visitor->uses_keys_since("plain", 0); };
  expect_kept("plain may use any key");
  user_.report = [](grey::DataKeyVisitor* visitor) { visitor->uses_key("foreign", 7); };
  expect_kept("foreign may use any key");
  user_.report = [](grey::DataKeyVisitor*) {};
  user_.status = grey::make_status(grey::StatusCode::io_error);
  expect_kept("cannot examine");
  user_.status = grey::ok_status();
  EXPECT_EQ(keys_->find_unused_keys(&user_).ids, KeyIds{ids[0]});
  grey::cipher::RecordCipher(keys_->data_keys(), "my plugin").encrypt({}, {});
  expect_kept("my plugin");
}

TEST_F(KeyManagerTest, DestroysNothingBelowLevel6) {
  EXPECT_EQ(open_directory()->raise_level(5), "");
  expect_healthy_start("a");
  ASSERT_TRUE(rotate("a").ok());
  EXPECT_EQ(keys_->find_unused_keys(&user_).ids, KeyIds());
  EXPECT_EQ(dir_.read(kKeyRingName)[8], 1);
}

TEST_F(KeyManagerTest, ARotationDuringTheReportKeepsTheKeyThatWasActive) {
  const KeyIds ids = start_with_keys(2);
  user_.report = [this](grey::DataKeyVisitor*) { EXPECT_TRUE(rotate("a").ok()); };
  EXPECT_EQ(keys_->find_unused_keys(&user_).ids, KeyIds{ids[0]});
}

TEST_F(KeyManagerTest, DestructionSurvivesACrashAtEveryStepAndTheLossOfEitherCopy) {
  for (const char* lost : {"nothing", kKeyRingName, kKeyRingCopyName}) {
    for (int step = 0; step <= kStepsPerChange; ++step) {
      SCOPED_TRACE(::testing::Message() << lost << " " << step);
      start_with_keys(3);
      EXPECT_EQ(destroy(step).empty(), step == kStepsPerChange);
      EXPECT_EQ(state().data_keys, step == kStepsPerChange ? 1U : 3U);
      ASSERT_FALSE(restart("a", 0));  // the disk is still full
      EXPECT_TRUE(use_keys());
      fs::remove(dir_.path(lost));
      expect_healthy_start("a");
      EXPECT_EQ(operations(), state().data_keys == 1 ? "destroy " : "");
      ASSERT_EQ(destroy(), "");
      expect_healthy_start("a");
      EXPECT_EQ(state().data_keys, 1U);
      EXPECT_EQ(operations(), "destroy ");
    }
  }
}

TEST_F(KeyManagerTest, AFailedDestructionCanBeFollowedByAnyOtherChange) {
  for (int first = 0; first < kStepsPerChange; ++first) {
    for (const int second : {kStepsPerWrite, 2 * kStepsPerWrite, kStepsPerChange}) {
      for (const bool rotates : {false, true}) {
        SCOPED_TRACE(::testing::Message() << first << " " << second << " " << rotates);
        start_with_keys(2);
        EXPECT_NE(destroy(first), "");
        // A destruction that one copy has is finished without the journal.
        const bool only_finishes = !rotates && operations() == "destroy ";
        EXPECT_EQ(rotates ? rotate("ba", second).ok() : destroy(second).empty(),
                  second >= (only_finishes ? 2 * kStepsPerWrite : kStepsPerChange));
        EXPECT_NE(operations(), "destroy destroy ");
        expect_healthy_start("ba");
      }
    }
  }
}

TEST_F(KeyManagerTest, ALongerButOlderCopyDoesNotBringKeysBack) {
  start_with_keys(3);
  const std::string outdated = dir_.read(kKeyRingName);
  records_.clear();
  ASSERT_TRUE(rotate("a").ok());
  ASSERT_EQ(destroy(), "");
  for (const char* name : {kKeyRingName, kKeyRingCopyName}) {
    dir_.write(name, outdated);
    ASSERT_FALSE(restart("a", 0));
    EXPECT_TRUE(use_keys());
    expect_healthy_start("a");
    EXPECT_EQ(state().data_keys, 1U);
    EXPECT_EQ(dir_.read("keyring.generation-3"), outdated);
  }
}

TEST_F(KeyManagerTest, TheActiveKeyIsNeverOlderThanOneThatDataUses) {
  start_with_keys(1);
  const std::string outdated = dir_.read(kKeyRingName);
  ASSERT_TRUE(rotate("a").ok());
  EXPECT_TRUE(use_keys());
  const uint64_t latest = state().active_key;
  dir_.write(kKeyRingCopyName, outdated);
  ASSERT_FALSE(restart("a", 0));
  EXPECT_TRUE(use_keys());
  EXPECT_EQ(state().active_key, latest);
}

TEST_F(KeyManagerTest, DestructionNeedsTheMasterKeyAndAFinishedRotation) {
  start_with_keys(2);
  const auto before = files();
  provider_.names = "b";
  EXPECT_THAT(destroy(), HasSubstr(fingerprint_of('a')));
  EXPECT_FALSE(rotate("ba", 0).ok());
  EXPECT_THAT(destroy(), HasSubstr("rotation is unfinished"));
  EXPECT_TRUE(files() == before);
}

TEST_F(KeyManagerTest, TheJournalHasARotationExactlyIfTheRingDoes) {
  for (int step = 0; step <= kStepsPerChange; ++step) {
    SCOPED_TRACE(step);
    start_with_keys(1);
    EXPECT_FALSE(dir_.read(kKeyRingName).empty() || fs::exists(dir_.path(kKeyJournalName)));
    ASSERT_FALSE(restart("ba", step));
    const std::string before_crash = operations();
    const bool has_rotated = !read_stored_ring(dir_.path(), std::array{master_named('b')}).error;
    ASSERT_FALSE(restart("ba", 0));
    EXPECT_EQ(operations(), has_rotated ? "rotate " : "");
    EXPECT_EQ(operations(), before_crash);
    expect_healthy_start("ba");
    ASSERT_EQ(operations(), "rotate ");
    EXPECT_THAT(keys_->journal().changes()[0].description,
                HasSubstr(fingerprint_of('b') + " (previously " + fingerprint_of('a')));
  }
}

TEST_F(KeyManagerTest, AMasterKeyOfZerosOpensARingButIsNeverAdopted) {
  const std::string zeros(1, '\0');
  expect_refusal(zeros, KeyError::Cause::transient, "all zeros");
  KeyRing ring;
  ring.add_random_key();
  dir_.write(kKeyRingName, encode_key_ring(ring, SecretKey()));
  expect_healthy_start(zeros);
  expect_healthy_start("a" + zeros);
  EXPECT_FALSE(rotate(zeros + "a").ok());
  EXPECT_THAT(error_.text, HasSubstr("all zeros"));
}

TEST_F(KeyManagerTest, TheMonitorDestroysKeysAndPausesAfterAFailure) {
  start_with_keys(20);
  NoticeBoard notices;
  KeyMonitor monitor(keys_.get(), &log_,
                     {.short_period = std::chrono::hours(1), .wait = std::chrono::minutes(1)});
  auto* lifecycle =
      static_cast<grey::KeyLifecycle*>(monitor.query(grey::KeyLifecycle::kInterfaceId));
  provider_.names = "b";
  monitor.start(&notices);
  for (int i = 0; i < 2; ++i) {
    EXPECT_TRUE(lifecycle->destroy_unused_keys(&user_, &error_).ok());
    EXPECT_THAT(error_.text, HasSubstr("cannot destroy"));
  }
  ASSERT_TRUE(monitor.rotate_keys(0, &state_, &error_).ok());
  EXPECT_TRUE(lifecycle->destroy_unused_keys(&user_, &error_).ok());
  EXPECT_STREQ(error_.text, "");
  EXPECT_EQ(state().data_keys, 1U);
  EXPECT_EQ(operations(), "rotate destroy destroy ");
}

}  // namespace
}  // namespace greyd::key_tests
