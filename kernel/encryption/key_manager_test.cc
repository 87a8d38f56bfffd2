#include <chrono>
#include <future>

#include "daemon/notice_board.h"
#include "encryption/key_manager_fixture.h"
#include "encryption/key_monitor.h"

namespace greyd::key_tests {
namespace {

TEST_F(KeyManagerTest, TheRingIsPrivateAndAnOrdinaryStartWritesNothing) {
  expect_healthy_start("a");
  for (const char* name : {kKeyRingName, kKeyRingCopyName}) {
    EXPECT_EQ(fs::status(dir_.path(name)).permissions(),
              fs::perms::owner_read | fs::perms::owner_write);
  }
  expect_healthy_start("ab");
  EXPECT_EQ(steps_left_, kNoFault);
}

TEST_F(KeyManagerTest, TheMarkInFormatIsIndependentOfTheFeatureLevel) {
  dir_.write(kFormatName, "grey-data 2\nsdk 1.0\n");  // early builds wrote no checksum
  expect_healthy_start("a");
  EXPECT_TRUE(dir_.read(kFormatName).starts_with("grey-data 1002\nsdk 1.0\ncrc32c "));
  EXPECT_EQ(open_directory()->level(), 2U);
  EXPECT_EQ(open_directory()->raise_level(3), "");
  EXPECT_EQ(open_directory()->level(), 3U);
  EXPECT_TRUE(dir_.read(kFormatName).starts_with("grey-data 1003\n"));
}

TEST_F(KeyManagerTest, EnablingSurvivesACrashAtEveryStep) {
  for (const bool has_data : {false, true}) {
    for (int step = 0; step < kStepsPerChange + kStepsPerWrite; ++step) {
      SCOPED_TRACE(step);
      wipe();
      if (has_data) dir_.write("table", "plaintext");
      EXPECT_EQ(restart("a", step).cause, KeyError::Cause::transient);
      EXPECT_TRUE(open_directory());
      const bool was_complete = step == kStepsPerChange + kStepsPerWrite - 1;
      EXPECT_EQ(!restart("a", 1), was_complete);
      expect_healthy_start("a");
      EXPECT_EQ(state().data_keys, 1U);
      EXPECT_EQ(operations(), "enable ");
    }
  }
}

TEST_F(KeyManagerTest, RotationSurvivesACrashAtEveryStepAndTheLossOfEitherCopy) {
  for (const bool online : {false, true}) {
    for (const char* lost : {"nothing", kKeyRingName, kKeyRingCopyName}) {
      for (int step = 0; step <= kStepsPerChange; ++step) {
        SCOPED_TRACE(::testing::Message() << online << " " << lost << " " << step);
        wipe();
        expect_healthy_start("a");
        const uint64_t before = state().active_key;
        const bool completes = step == kStepsPerChange;
        ASSERT_TRUE(online ? rotate("ba", step).ok() == completes : !restart("ba", step));
        EXPECT_EQ(keys_->data_keys()->active_key() != before, completes);
        EXPECT_TRUE(use_keys());
        ASSERT_FALSE(restart("ba", 0));  // the disk is still full
        EXPECT_TRUE(use_keys());
        fs::remove(dir_.path(lost));
        expect_healthy_start("ba");
        expect_healthy_start("b");
      }
    }
  }
}

TEST_F(KeyManagerTest, RepeatedlyFailingRotationsLeaveCopiesOfOneRing) {
  expect_healthy_start("a");
  EXPECT_FALSE(rotate("ba", kStepsPerChange - 1).ok());
  EXPECT_FALSE(rotate("ba", 2 * kStepsPerWrite).ok());
  EXPECT_THAT(error_.text, HasSubstr("keep both"));
  expect_healthy_start("b");
}

TEST_F(KeyManagerTest, HealsEitherCopyAndSurvivesACrashWhileDoingSo) {
  expect_healthy_start("a");
  const std::string outdated = dir_.read(kKeyRingName);
  expect_healthy_start("ba");
  for (const char* name : {kKeyRingName, kKeyRingCopyName}) {
    for (const std::string& content : {outdated, outdated + "x", std::string()}) {
      dir_.write(name, content);
      expect_refusal("a", KeyError::Cause::configuration, fingerprint_of('b'));
      for (int step = 0; step < kStepsPerWrite; ++step) {
        ASSERT_FALSE(restart("b", step));
        EXPECT_TRUE(use_keys());
      }
      expect_healthy_start("b");
    }
  }
  EXPECT_THAT(log_.text, HasSubstr("cannot update the key ring: injected fault"));
}

TEST_F(KeyManagerTest, RefusesWithoutTheRightMasterKey) {
  expect_healthy_start("a");
  expect_refusal("bc", KeyError::Cause::configuration, "fingerprint " + fingerprint_of('a'));
  expect_refusal("", KeyError::Cause::transient, "no key");
  expect_refusal(std::string(17, 'a'), KeyError::Cause::transient, "too many keys");
  provider_.reachable = false;
  expect_refusal("a", KeyError::Cause::transient, fingerprint_of('a'));
  EXPECT_THAT(read_stored_ring(dir_.path(), {}).error.message,
              HasSubstr("key_provider is not set"));
}

TEST_F(KeyManagerTest, NeverReplacesALostRing) {
  const std::string unmarked = dir_.read(kFormatName);
  expect_healthy_start("a");
  dir_.write(kFormatName, unmarked);
  expect_healthy_start("a");
  fs::remove(dir_.path(kKeyRingName));
  fs::remove(dir_.path(kKeyRingCopyName));
  expect_refusal("a", KeyError::Cause::data, "keyring is missing");
  EXPECT_THAT(keys_->create(), HasSubstr("already encrypted"));
  fs::remove(dir_.path(kFormatName));
  expect_refusal("a", KeyError::Cause::data, "FORMAT");
  dir_.write(kFormatName, unmarked);
  dir_.write(kKeyRingCopyName, "");
  expect_refusal("a", KeyError::Cause::data, "keyring.copy is corrupt");
}

TEST_F(KeyManagerTest, AnotherNodesRingOverwritesNothing) {
  expect_healthy_start("a");
  ASSERT_TRUE(rotate("a").ok());
  const std::string foreign = dir_.read(kKeyRingName);
  wipe();
  expect_healthy_start("a");
  EXPECT_EQ(keys_->missing_key_problem(), "");
  dir_.write(kKeyRingName, foreign);
  expect_refusal("a", KeyError::Cause::data, "different key rings");
  dir_.write(kKeyRingCopyName, foreign);
  ASSERT_FALSE(restart("a"));
  EXPECT_FALSE(use_keys());
  EXPECT_THAT(keys_->missing_key_problem(), HasSubstr("not in its key ring"));
}

TEST_F(KeyManagerTest, ADryRunAndAFailedFetchChangeNothing) {
  expect_healthy_start("a");
  const auto before = files();
  provider_.names = "b";
  ASSERT_TRUE(keys_->rotate_keys(true, &state_, &error_).ok());
  EXPECT_EQ(state_.master_key, fingerprint_of('b'));
  provider_.reachable = false;
  EXPECT_EQ(rotate("b").code, grey::StatusCode::unreachable);
  EXPECT_THAT(error_.text, HasSubstr("the service is down"));
  EXPECT_EQ(state().master_key, fingerprint_of('a'));
  EXPECT_TRUE(files() == before);
}

TEST_F(KeyManagerTest, NeverUsesAKeyThatTheProviderDoesNotRepeat) {
  char next = 'b';
  const auto generate = [&] { provider_.names[0] = next++; };
  provider_.during_fetch = generate;
  expect_refusal("?", KeyError::Cause::transient, "different master keys");
  provider_.during_fetch = nullptr;
  expect_healthy_start("a");
  const auto before = files();
  provider_.during_fetch = generate;
  EXPECT_FALSE(rotate("?a").ok());
  EXPECT_FALSE(keys_->rotate_keys(true, &state_, &error_).ok());
  EXPECT_EQ(restart("?a").message, "");
  EXPECT_TRUE(files() == before);
}

TEST_F(KeyManagerTest, ARestartCheckNeedsOneCopyWithTheActiveKey) {
  expect_healthy_start("a");
  const std::string outdated = dir_.read(kKeyRingName);
  ASSERT_TRUE(rotate("a").ok());
  dir_.write(kKeyRingName, outdated);
  EXPECT_EQ(keys_->check_restart().problem, "");
  dir_.write(kKeyRingCopyName, outdated);
  EXPECT_THAT(keys_->check_restart().problem, HasSubstr("older or foreign"));
  ASSERT_TRUE(rotate("a").ok());
  EXPECT_EQ(keys_->check_restart().problem, "");
}

TEST_F(KeyManagerTest, TheMonitorChecksWithoutARequest) {
  expect_healthy_start("a");
  provider_.names = "b";
  std::promise<std::string> problem;
  NoticeBoard notices;
  notices.observe("encryption.keys", [&](const std::string& text) { problem.set_value(text); });
  KeyMonitor monitor(keys_.get(), &log_, {.period = {}, .short_period = std::chrono::hours(1)});
  auto reported = problem.get_future();
  monitor.start(&notices);
  ASSERT_EQ(reported.wait_for(std::chrono::minutes(1)), std::future_status::ready);
  EXPECT_THAT(reported.get(), HasSubstr(fingerprint_of('a')));
}

TEST_F(KeyManagerTest, TheMonitorLimitsRequestedChecks) {
  expect_healthy_start("a");
  provider_.names = "ba";
  int fetches = 0;
  provider_.during_fetch = [&] { ++fetches; };
  NoticeBoard notices;
  KeyMonitor monitor(
      keys_.get(), &log_,
      {.min_interval = std::chrono::hours(1), .burst = 2, .wait = std::chrono::minutes(1)});
  monitor.start(&notices);
  EXPECT_TRUE(monitor.check_keys(0, &state_, &error_).ok());
  EXPECT_EQ(fetches, 0);
  for (int i = 0; i < 3; ++i) {
    EXPECT_TRUE(monitor.check_keys(1, &state_, &error_).ok());
    EXPECT_EQ(state_.master_key, fingerprint_of('b'));
  }
  EXPECT_TRUE(monitor.stop());
  EXPECT_EQ(fetches, 2);
}

TEST_F(KeyManagerTest, TheMonitorAllowsForASlowProvider) {
  constexpr std::chrono::milliseconds kUsualTime{50};
  provider_.during_fetch = [&] { std::this_thread::sleep_for(kUsualTime); };
  expect_healthy_start("a");
  std::promise<void> response;
  provider_.during_fetch = [responded = response.get_future().share()] { responded.wait(); };
  NoticeBoard notices;
  KeyMonitor monitor(keys_.get(), &log_, {.wait = {}, .overdue = {}});
  monitor.start(&notices);
  const auto began = std::chrono::steady_clock::now();
  while (monitor.check_keys(2, &state_, &error_).code == grey::StatusCode::would_block) {
    std::this_thread::yield();
  }
  EXPECT_GE(std::chrono::steady_clock::now() - began, 2 * kUsualTime);
  EXPECT_THAT(error_.text, HasSubstr("has not responded"));
  response.set_value();
}

TEST_F(KeyManagerTest, CountsQuarantinedFilesOfAnyAge) {
  expect_healthy_start("a");
  EXPECT_EQ(state().quarantine_bytes, 0U);
  const auto add = [this](const std::string& name, size_t size, int age_hours) {
    const fs::path path = dir_.path("quarantine/" + name);
    fs::create_directories(path.parent_path());
    dir_.write("quarantine/" + name, std::string(size, 'x'));
    fs::last_write_time(path, fs::last_write_time(path) - std::chrono::hours(age_hours));
  };
  add("20010101-000000-2/raft/copied", 2, -1);
  add("29990101-000000/old", 30, 1);
  add("29990101-000000/new", 400, -1);
  add("shard-1-1.backup", 5000, 1);
  add("shard-1-2.encrypted.backup", 60000, -1);
  EXPECT_EQ(state().quarantine_bytes, 65432U);
}

}  // namespace

}  // namespace greyd::key_tests
