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

struct ReportingStore final : testkit::Service<EncryptedFiles> {
  struct User final : testkit::Service<DataKeyUser> {
    Status visit_key_uses(DataKeyVisitor*) noexcept override { return ok_status(); }
  };
  Object* query(const char*) noexcept override { return reports ? &user : nullptr; }
  Status encryption_usage(EncryptionUsage*) noexcept override { return ok_status(); }
  Status start_rewrite() noexcept override { return ok_status(); }
  User user;
  bool reports = true;
};

struct KeyReport final : DataKeyVisitor {
  void uses_key(const char*, uint64_t key_id) noexcept override { ids.insert(key_id); }
  void uses_keys_since(const char*, uint64_t key_id) noexcept override { ids.insert(key_id); }
  void keep_all_keys(const char* reason) noexcept override { reasons += reason; }
  void includes_purposes(const char*) noexcept override {}
  std::set<uint64_t> ids;
  std::string reasons;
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

  KeyReport report() {
    const EncryptedStore stores[] = {{"the engine", &store_}, {"the log", &store_}};
    KeyReport out;
    NodeKeyUses uses({host_.files(), &keys_, stores, &plugins_, keys_.active_key()});
    EXPECT_TRUE(uses.visit_key_uses(&out).ok());
    return out;
  }
  void add_file(const std::string& directory, const std::string& name, const std::string& bytes) {
    EXPECT_TRUE(host_.files()->make_directory(directory.c_str()).ok());
    write(directory + "/" + name, bytes);
  }

  ReportingStore store_;
  LoadedPlugins plugins_ = loaded_plugins(R"({"plugins":[{"name":"rocksdb", "kind":"storage"},
      {"name":"feed", "kind":"extension", "sdk":"1.3"},
      {"name":"kms", "kind":"key_provider", "sdk":"1.2"}]})");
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
  NodeEncryption node(&host_, {.rewrite_rules = fail_to_save_rules});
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

TEST_F(EncryptionTest, OnlyFilesThatNothingAccountsForAreUnknown) {
  save_rules(&keys_);
  add_file("rocksdb", "000001.sst", "table");
  add_file("service_kv", "audit-actions.log.1", "events");
  add_file("service_kv", "corrupt-1", "");
  write("keyring.copy.tmp", "ring");
  ASSERT_TRUE(host_.files()->make_directory("lost+found").ok());
  ASSERT_TRUE(host_.files()->make_directory(".cache/empty").ok());
  EXPECT_EQ(report().reasons, "");
  add_file("feed", "state", "its own");
  EXPECT_NE(report().reasons.find("feed has files"), std::string::npos);
  add_file("lmdb.old/sub", "data.mdb", "12345");
  add_file("lost+found", "#12", "1");
  add_file("service_kv", "access.bak", "12");
  add_file(kExportDirectory, "report", "counted elsewhere");
  UnknownFiles unknown = survey_directory(host_.files(), plugins_).unknown;
  std::ranges::sort(unknown.paths);
  EXPECT_EQ(unknown.bytes, 8U);
  EXPECT_EQ(unknown.paths,
            (std::vector<std::string>{"lmdb.old", "lost+found", "service_kv/access.bak"}));
}

TEST_F(EncryptionTest, ATreeThatIsTooLargeToExamineIsUnknown) {
  for (int i = 0; i < 300; ++i) {
    ASSERT_TRUE(host_.files()->make_directory(("many/" + std::to_string(i)).c_str()).ok());
  }
  const DirectorySurvey survey = survey_directory(host_.files(), plugins_);
  EXPECT_LT(survey.listed_directories.size(), 300U);
  EXPECT_NE(survey.unknown.bytes, 0U);
}

TEST_F(EncryptionTest, TheRulesKeepTheirKeyAndWhatCannotReportKeepsAll) {
  const uint64_t first = keys_.active_key();
  save_rules(&keys_);
  keys_.rotate();
  EXPECT_EQ(report().ids, (std::set{first, first + 1}));
  write(kAccessFilePath, "corrupt");
  EXPECT_TRUE(report().ids.contains(0));
  const auto keeps_all = [this](const char* cause) {
    return report().reasons.find(cause) != std::string::npos;
  };
  EXPECT_EQ(report().reasons, "");
  store_.reports = false;
  EXPECT_TRUE(keeps_all("the log does not report"));
  write_export("");
  EXPECT_TRUE(keeps_all(kExportName));
  write("being-copied", "");
  EXPECT_TRUE(keeps_all("being-copied is unknown"));
  plugins_ = loaded_plugins(R"({"plugins":[{"name":"old", "kind":"api", "sdk":"1.2"}]})");
  EXPECT_TRUE(keeps_all("the plugin old"));
}

TEST_F(EncryptionTest, StopWaitsForTheWorker) {
  NodeEncryption node(&host_, {.rewrite_rules = fail_to_save_rules});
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
  EXPECT_EQ(with({.is_enabled = true, .unknown_bytes = 1}), "partial 200");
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
