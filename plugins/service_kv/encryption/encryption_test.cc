#include <gtest/gtest.h>

#include "admin/json_fields.h"
#include "backup/encrypted_export.h"
#include "encryption/encryption_documents.h"
#include "encryption/export_reader.h"
#include "encryption/node_encryption.h"
#include "grey/cipher/fake_data_keys.h"
#include "grey/common/base64.h"
#include "grey/testkit/fake_host.h"
#include "layout/access_file.h"
#include "layout/backup_reports.h"
#include "layout/small_file.h"

namespace grey::kv {
namespace {

constexpr char kExportName[] = "shard-0-1.encrypted.backup";

struct PlaintextLog final : testkit::Service<ConsensusEncryption> {
  Status encryption_usage(EncryptionUsage* out) noexcept override {
    out->plaintext_bytes = 1000;
    return status;
  }
  Status start_rewrite() noexcept override {
    ++rewrites;
    return ok_status();
  }
  Status status = ok_status();
  int rewrites = 0;
};

Async<bool> fail_to_save_rules() {
  co_return false;
}

class EncryptionTest : public ::testing::Test {
 protected:
  EncryptionTest() {
    rules_.generation = 0x72656b72616d;  // "marker"
    host_.abilities[DataKeys::kInterfaceId] = &keys_;
  }

  std::string save_rules(DataKeys* keys) {
    EXPECT_TRUE(save_access_file(host_.files(), keys, encode_access_rules(rules_)).ok());
    std::vector<uint8_t> bytes;
    EXPECT_TRUE(load_small_file(host_.files(), kAccessFilePath, &bytes).ok());
    return {bytes.begin(), bytes.end()};
  }
  StatusCode load_rules(DataKeys* keys) {
    AccessRules loaded;
    const Status status = load_access_file(host_.files(), keys, &loaded);
    EXPECT_EQ(loaded == rules_, status.ok());
    return status.code;
  }
  EncryptionUsage usage() {
    EncryptionUsage out{};
    EXPECT_TRUE(add_access_file_usage(host_.files(), &keys_, &out).ok());
    return out;
  }
  void write(const std::string& path, const std::string& bytes) {
    EXPECT_TRUE(save_small_file(host_.files(), path, {bytes.begin(), bytes.end()}).ok());
  }
  void write_export(const std::string& bytes) {
    EXPECT_TRUE(host_.files()->make_directory(kExportDirectory).ok());
    write(std::string(kExportDirectory) + "/" + kExportName, bytes);
  }
  Document read_export(DataKeys* keys, int64_t offset = 0, const std::string& name = kExportName) {
    return read_export_page(host_.files(), keys, {name, offset});
  }
  NodeEncryptionState state_of(NodeEncryption* node, bool starts_rewrite) {
    NodeEncryptionState result;
    Scope scope(host_.loop(0));
    scope.spawn(node->state(starts_rewrite), [&](const auto& state) { result = state; });
    EXPECT_TRUE(host_.fake_loop().run_until([&] { return scope.idle(); }));
    return result;
  }

  cipher::FakeDataKeys keys_;
  cipher::FakeDataKeys other_keys_{2};
  testkit::FakeHost host_;
  AccessRules rules_;
};

TEST_F(EncryptionTest, RulesAreReadAndCountedInEveryState) {
  const std::string plaintext = save_rules(nullptr);
  EXPECT_NE(plaintext.find("marker"), std::string::npos);
  EXPECT_EQ(load_rules(&keys_), StatusCode::ok);
  EXPECT_EQ(usage().plaintext_bytes, plaintext.size());
  const std::string encrypted = save_rules(&keys_);
  EXPECT_EQ(encrypted.find("marker"), std::string::npos);
  EXPECT_EQ(usage().active_key_bytes, encrypted.size());
  keys_.rotate();
  EXPECT_EQ(load_rules(&keys_), StatusCode::ok);
  EXPECT_EQ(usage().old_key_bytes, encrypted.size());
  write(std::string(kAccessFilePath) + ".new", "torn write");
  EXPECT_EQ(usage().plaintext_bytes, 10U);
}

TEST_F(EncryptionTest, AnUnknownKeyDiffersFromCorruptRules) {
  ErrorText error{sizeof(ErrorText), {}};
  std::string bytes = save_rules(&other_keys_);
  EXPECT_EQ(load_rules(nullptr), StatusCode::failed_precondition);
  EXPECT_EQ(check_access_file_key(&host_, &error).code, StatusCode::permission_denied);
  bytes[6] ^= 1;  // in the key id
  write(kAccessFilePath, bytes);
  EXPECT_EQ(load_rules(&other_keys_), StatusCode::corruption);
  EXPECT_TRUE(check_access_file_key(&host_, &error).ok());
}

TEST_F(EncryptionTest, AnExportIsReadInPagesAcrossARotation) {
  const std::string large(3'500'000, 'v');
  ExportCipher cipher(&keys_);
  std::string file = cipher.encrypt("marker", 0);
  keys_.rotate();
  file += cipher.encrypt(large, file.size());
  EXPECT_EQ(file.find("marker"), std::string::npos);
  write_export(file);
  const auto first = fields_of(read_export(&keys_).json);
  ASSERT_TRUE(flag_at(first, "more"));
  const auto second = fields_of(read_export(&keys_, first.at("next_offset").as_int64()).json);
  EXPECT_FALSE(flag_at(second, "more"));
  const auto data = [](const auto& page) { return *from_base64(text_at(page, "data_base64")); };
  EXPECT_TRUE(data(first) + data(second) == "marker" + large);
}

TEST_F(EncryptionTest, AnAlteredOrForeignExportIsRefused) {
  EXPECT_EQ(read_export(&keys_).http_status, 404U);
  const std::string frame = ExportCipher(&keys_).encrypt("marker", 0);
  write_export(frame);
  EXPECT_EQ(read_export(&keys_).http_status, 200U);
  EXPECT_EQ(read_export(&keys_, 0, std::string("../quarantine/") + kExportName).http_status, 400U);
  EXPECT_EQ(read_export(&keys_, -1).http_status, 400U);
  EXPECT_NE(read_export(&other_keys_).json.find("key is unknown"), std::string::npos);
  for (const std::string& bytes : {frame + frame, frame.substr(0, 20), frame.substr(1)}) {
    write_export(bytes);
    EXPECT_EQ(read_export(&keys_).http_status, 409U);
  }
}

TEST_F(EncryptionTest, ANodeSumsItsFilesAndRewritesOnlyOnRequest) {
  PlaintextLog log;
  host_.interfaces[ConsensusEncryption::kInterfaceId] = &log;
  const uint64_t rules_bytes = save_rules(nullptr).size();
  NodeEncryption node(&host_, fail_to_save_rules);
  node.set_topology(nullptr);
  EXPECT_EQ(state_of(&node, false).plaintext_bytes, 1000 + rules_bytes);
  EXPECT_EQ(log.rewrites, 0);
  EXPECT_TRUE(state_of(&node, true).rewriting);
  EXPECT_NE(state_of(&node, false).obstacle.find(kAccessFilePath), std::string::npos);
  EXPECT_EQ(log.rewrites, 1);
  log.status = make_status(StatusCode::failed);
  EXPECT_EQ(text_at(node_entry(state_of(&node, false)), "state"), "unknown");
  node.stop([] {});
}

TEST_F(EncryptionTest, StopWaitsForTheWorker) {
  NodeEncryption node(&host_, fail_to_save_rules);
  node.set_topology(nullptr);
  bool stopped = false;
  node.stop([&] { stopped = true; });
  EXPECT_FALSE(stopped);
  EXPECT_TRUE(host_.fake_loop().run_until([&] { return stopped; }));
}

TEST_F(EncryptionTest, AClusterIsEncryptedOnlyIfNothingIsLeftOnAnyNode) {
  NodeEncryptionState state{.is_enabled = true};
  const auto with = [encrypted = node_entry(state)](const NodeEncryptionState& other) {
    const NodeEntries nodes = {encrypted, node_entry(other)};
    return text_at(fields_of(encryption_status_document(nodes).json), "state") + " " +
           std::to_string(rewrite_document(nodes, false).http_status);
  };
  EXPECT_EQ(with(state), "encrypted 200");
  EXPECT_EQ(with({}), "partial 409");
  EXPECT_EQ(with({.error = "down"}), "unknown 409");
  EXPECT_EQ(with({.is_enabled = true, .old_key_bytes = 1}), "partial 200");
  state.keys.quarantine_bytes = 1;
  EXPECT_EQ(with(state), "partial 200");
}

TEST_F(EncryptionTest, ABackupReportKeepsItsEncryptionFromLevel5) {
  ControlState state;
  BackupReport report;
  for (const uint16_t level : {uint16_t{4}, uint16_t{5}}) {
    state.cluster.level = level;
    for (const bool encrypted : {true, false}) {
      report.encrypted = encrypted;
      store_backup_report("a", report, 1, &state);
      EXPECT_EQ(state.others.at("backup/a")[0], level == 5 ? 2 : 1);
      EXPECT_EQ(backup_reports_of(state).at("a").encrypted == encrypted, level == 5);
    }
  }
}

}  // namespace
}  // namespace grey::kv
