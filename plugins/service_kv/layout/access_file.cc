#include "layout/access_file.h"

#include <vector>

#include "grey/cipher/record_cipher.h"
#include "grey/glue/crc32c.h"
#include "grey/glue/plugin.h"
#include "grey/glue/wire.h"
#include "layout/small_file.h"

namespace grey::kv {
namespace {

constexpr uint8_t kEncryptedRulesVersion = 1;
// In place of the version with which plaintext rules begin.
constexpr uint8_t kEncryptedRulesMark = 0x80 | kEncryptedRulesVersion;
constexpr char kRulesPurpose[] = "grey access rules";

struct StoredRules {
  Status load(Files* files, const char* path) {
    const Status status = load_small_file(files, path, &file);
    if (!status.ok()) return status;
    WireReader reader({file.data(), file.size()});
    const auto checksum = reader.number<uint32_t>();
    content = reader.rest();
    if (!reader.ok() || checksum != crc32c(content)) {
      return make_status(StatusCode::corruption, "checksum mismatch");
    }
    is_encrypted = content.size != 0 && content.data[0] == kEncryptedRulesMark;
    if (is_encrypted) content = {content.data + 1, content.size - 1};
    return status;
  }

  std::vector<uint8_t> file;
  ByteView content{};  // in `file`
  bool is_encrypted = false;
};

}  // namespace

Status load_access_file(Files* files, DataKeys* keys, AccessRules* out) {
  StoredRules stored;
  Status status = stored.load(files, kAccessFilePath);
  if (!status.ok()) return status;
  if (!stored.is_encrypted) return decode_access_rules(stored.content, out);
  std::string rules;
  if (keys) status = cipher::RecordCipher(keys, kRulesPurpose).decrypt(stored.content, {}, &rules);
  if (!keys || status.code == StatusCode::permission_denied) {
    return make_status(StatusCode::failed_precondition, "the data key is unknown");
  }
  return status.ok() ? decode_access_rules(view_of(rules), out) : status;
}

Status save_access_file(Files* files, DataKeys* keys, const std::string& encoded_rules) {
  const std::string content =
      keys ? static_cast<char>(kEncryptedRulesMark) +
                 cipher::RecordCipher(keys, kRulesPurpose).encrypt(view_of(encoded_rules), {})
           : encoded_rules;
  std::vector<uint8_t> bytes;
  WireWriter writer(&bytes);
  writer.number(crc32c(view_of(content)));
  writer.raw(view_of(content));
  return save_small_file(files, kAccessFilePath, bytes);
}

Status check_access_file_key(Host* host, ErrorText* error) {
  const Ref<DataKeys> keys = query_interface<DataKeys>(host);
  if (!keys) return ok_status();
  AccessRules rules;
  const Status status = load_access_file(host->files(), keys.get(), &rules);
  if (status.code != StatusCode::failed_precondition) return ok_status();
  set_error(error, std::string(kAccessFilePath) +
                       " is intact, but its data key is not in this node's key ring; restore the "
                       "keyring file that belongs to this data directory");
  return make_status(StatusCode::permission_denied, "the data key is unknown");
}

Status add_access_file_usage(Files* files, DataKeys* keys, EncryptionUsage* usage) {
  for (const char* suffix : {".new", ""}) {  // a crash can leave the first
    StoredRules stored;
    const Status status = stored.load(files, (std::string(kAccessFilePath) + suffix).c_str());
    if (status.code == StatusCode::not_found) continue;
    if (!status.ok() && stored.file.empty() && status.code != StatusCode::corruption) return status;
    if (!stored.is_encrypted) {
      usage->plaintext_bytes += stored.file.size();
    } else if (cipher::key_id_of(stored.content) == keys->active_key()) {
      usage->active_key_bytes += stored.file.size();
    } else {
      usage->old_key_bytes += stored.file.size();
    }
  }
  return ok_status();
}

}  // namespace grey::kv
