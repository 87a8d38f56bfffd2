// A KeyManager in a temporary directory, with a scripted provider and a disk that can fail.
#ifndef GREY_KERNEL_ENCRYPTION_KEY_MANAGER_FIXTURE_H_
#define GREY_KERNEL_ENCRYPTION_KEY_MANAGER_FIXTURE_H_

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <utility>

#include "daemon/data_dir.h"
#include "daemon/temp_dir.h"
#include "encryption/key_manager.h"
#include "grey/cipher/record_cipher.h"
#include "grey/glue/bytes.h"
#include "grey/glue/status.h"
#include "host/system_clock.h"

namespace greyd::key_tests {

namespace fs = std::filesystem;
using ::testing::HasSubstr;

inline SecretKey master_named(char name) {
  SecretKey key;
  key.bytes.fill(static_cast<uint8_t>(name));
  return key;
}

inline std::string fingerprint_of(char name) {
  return fingerprint_text(master_named(name).fingerprint());
}

struct ScriptedProvider final : Borrowed<grey::KeyProvider> {
  std::string names;  // one letter per key
  bool reachable = true;
  std::function<void()> during_fetch;

  grey::Status fetch_keys(grey::MasterKeyReceiver* receiver, grey::ErrorText*) noexcept override {
    if (during_fetch) during_fetch();
    if (!reachable) return grey::make_status(grey::StatusCode::unreachable, "the service is down");
    for (const char name : names) receiver->on_master_key(master_named(name).bytes.data());
    return grey::ok_status();
  }
};

struct CapturedLog final : Borrowed<grey::Log> {
  std::string text;

  bool enabled(grey::LogLevel) noexcept override { return true; }
  void write(grey::LogLevel, grey::ByteView line) noexcept override { text += grey::text_of(line); }
};

struct ScriptedUser final : Borrowed<grey::DataKeyUser> {
  std::function<void(grey::DataKeyVisitor*)> report = [](grey::DataKeyVisitor*) {};
  grey::Status status = grey::ok_status();

  grey::Status visit_key_uses(grey::DataKeyVisitor* visitor) noexcept override {
    visitor->includes_purposes("test");
    report(visitor);
    return status;
  }
};

// A write can stop before it begins, within the temporary file, or after the rename.
inline constexpr int kStepsPerWrite = 3;
inline constexpr int kStepsPerChange = 3 * kStepsPerWrite;  // the journal and both copies
inline constexpr int kNoFault = 1000;

class KeyManagerTest : public ::testing::Test {
 protected:
  KeyManagerTest() { wipe(); }

  void wipe() {
    fs::remove_all(dir_.path());
    records_.clear();
    EXPECT_TRUE(open_directory());
  }

  std::unique_ptr<DataDir> open_directory() {
    std::string error;
    return DataDir::open(dir_.path(), "0.4.0", {"log", "engine"}, &error);
  }

  // The disk fails permanently after `steps`, which leaves what a crash would leave.
  KeyError restart(const std::string& masters, int steps = kNoFault) {
    provider_.names = masters;
    steps_left_ = steps;
    keys_ = std::make_unique<KeyManager>(
        KeyManagerParts{dir_.path(), "test", &provider_, &clock_, &log_,
                        std::bind_front(&KeyManagerTest::write, this)});
    if (KeyError error = keys_->fetch()) return error;
    return keys_->start();
  }

  std::string write(const std::string& directory, const std::string& name, std::string_view content,
                    mode_t mode) {
    const int steps = std::exchange(steps_left_, steps_left_ - kStepsPerWrite);
    if (steps == 1) dir_.write(name + ".tmp", std::string(content.substr(0, 20)));
    const std::string error = steps >= 2 ? write_small_file(directory, name, content, mode) : "";
    return steps >= kStepsPerWrite ? error : "injected fault";
  }

  grey::Status rotate(const std::string& masters, int steps = kNoFault) {
    provider_.names = masters;
    steps_left_ = steps;
    return keys_->rotate_keys(false, &state_, &error_);
  }

  const grey::KeyState& state() {
    keys_->key_state(&state_);
    return state_;
  }

  // Reads all earlier records, and adds one.
  bool use_keys() {
    grey::cipher::RecordCipher cipher(keys_->data_keys(), "test");
    records_.push_back(cipher.encrypt(grey::view_of("value"), {}));
    for (const std::string& record : records_) {
      std::string value;
      if (!cipher.decrypt(grey::view_of(record), {}, &value).ok() || value != "value") return false;
    }
    return true;
  }

  void expect_healthy_start(const std::string& masters) {
    ASSERT_EQ(restart(masters).message, "");
    EXPECT_TRUE(use_keys());
    EXPECT_EQ(state().master_key, fingerprint_of(masters[0]));
    EXPECT_EQ(dir_.read(kKeyRingName), dir_.read(kKeyRingCopyName));
    EXPECT_TRUE(is_encrypted_format(dir_.read(kFormatName)));
  }

  // Leaves `count` data keys at feature level 6, and returns their ids. Only the last has records.
  std::vector<uint64_t> start_with_keys(int count) {
    wipe();
    EXPECT_EQ(open_directory()->raise_level(6), "");
    EXPECT_FALSE(restart("a"));
    for (int i = 1; i < count; ++i) EXPECT_TRUE(rotate("a").ok());
    EXPECT_TRUE(use_keys());
    EXPECT_EQ(keys_->journal().acknowledge(UINT64_MAX), "");
    return read_stored_ring(dir_.path(), {}).newest.ring.ids;
  }

  std::string destroy(int steps = kNoFault) {
    steps_left_ = steps;
    return keys_->destroy_keys(keys_->find_unused_keys(&user_).ids);
  }

  std::string operations() {
    std::string text;
    for (const RingChange& change : keys_->journal().changes()) text += change.operation + " ";
    return text;
  }

  std::map<std::string, std::string> files() const {
    std::map<std::string, std::string> all;
    for (const fs::directory_entry& entry : fs::directory_iterator(dir_.path())) {
      all[entry.path().filename()] = dir_.read(entry.path().filename());
    }
    return all;
  }

  void expect_refusal(const std::string& masters, KeyError::Cause cause, const std::string& text) {
    const auto before = files();
    const KeyError error = restart(masters);
    EXPECT_EQ(error.cause, cause);
    EXPECT_THAT(error.message, HasSubstr(text));
    EXPECT_TRUE(files() == before);
  }

  static grey::KeyState empty_state() {
    grey::KeyState state{};
    state.struct_size = sizeof(state);
    return state;
  }

  TempDir dir_;
  ScriptedProvider provider_;
  ScriptedUser user_;
  SystemClock clock_;
  CapturedLog log_;
  int steps_left_ = kNoFault;
  std::unique_ptr<KeyManager> keys_;
  std::vector<std::string> records_;
  grey::KeyState state_ = empty_state();
  grey::ErrorText error_ = grey::empty_error_text();
};

}  // namespace greyd::key_tests

#endif  // GREY_KERNEL_ENCRYPTION_KEY_MANAGER_FIXTURE_H_
