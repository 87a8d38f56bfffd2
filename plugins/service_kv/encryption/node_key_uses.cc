#include "encryption/node_key_uses.h"

#include <string>

#include "backup/encrypted_export.h"
#include "grey/glue/plugin.h"
#include "layout/access_file.h"

namespace grey::kv {
namespace {

// Reports the keys that a reader of one file asks for.
class ObservedKeys final : public InterfaceOf<DataKeys> {
 public:
  ObservedKeys(DataKeys* keys, const char* path, DataKeyVisitor* visitor)
      : InterfaceOf(keys), keys_(keys), path_(path), visitor_(visitor) {}

  uint64_t active_key() noexcept override { return keys_->active_key(); }
  void fill_random(uint8_t* out, uint64_t size) noexcept override { keys_->fill_random(out, size); }
  Status derive_key(uint64_t key_id, ByteView salt, const char* purpose,
                    uint8_t* out) noexcept override {
    visitor_->uses_key(path_, key_id);
    return keys_->derive_key(key_id, salt, purpose, out);
  }

 private:
  DataKeys* const keys_;
  const char* const path_;
  DataKeyVisitor* const visitor_;
};

void keep_keys_for(DataKeyVisitor* visitor, const UnknownFiles& files, const char* why) {
  if (!files.paths.empty()) visitor->keep_all_keys((files.paths.front() + why).c_str());
}

}  // namespace

Status NodeKeyUses::visit_key_uses(DataKeyVisitor* visitor) noexcept {
  if (const std::string& name = parts_.plugins->sdk_1_2_plugin; !name.empty()) {
    const std::string reason = "the plugin " + name +
                               " was built for SDK 1.2, and may use any key; if it encrypts "
                               "nothing, rebuild it with the current SDK";
    visitor->keep_all_keys(reason.c_str());
  }
  visit_access_rules(visitor);
  if (const Status status = visit_other_files(visitor); !status.ok()) return status;
  if (parts_.stores.size() < 2) visitor->keep_all_keys("an engine does not support encryption");
  for (const EncryptedStore& store : parts_.stores) {
    const Ref<DataKeyUser> user = query_interface<DataKeyUser>(store.files);
    if (!user) {
      const std::string reason = std::string(store.name) + " does not report which keys it uses";
      visitor->keep_all_keys(reason.c_str());
    } else if (const Status status = user->visit_key_uses(visitor); !status.ok()) {
      return status;
    }
  }
  return ok_status();
}

void NodeKeyUses::visit_access_rules(DataKeyVisitor* visitor) const {
  visitor->includes_purposes("grey access rules");
  visitor->uses_keys_since(kAccessFilePath, parts_.oldest_pending_key);
  ObservedKeys keys(parts_.keys, kAccessFilePath, visitor);
  AccessRules rules;
  const Status status = load_access_file(parts_.files, &keys, &rules);
  if (!status.ok() && status.code != StatusCode::not_found) {
    visitor->uses_keys_since(kAccessFilePath, 0);
  }
}

// Quarantined files are corrupt or span several keys, so their headers prove nothing. An export
// creates its file before it takes a key, and so even an empty file counts.
Status NodeKeyUses::visit_other_files(DataKeyVisitor* visitor) const {
  constexpr char kIsQuarantined[] = " may use any key; delete it when you no longer need it";
  visitor->includes_purposes("grey replica export");
  DirectorySurvey survey;
  // A listing can miss a file that is being renamed, as an export is when it is complete.
  for (int pass = 0; pass < 2; ++pass) {
    survey = survey_directory(parts_.files, *parts_.plugins);
    keep_keys_for(visitor, survey.unknown,
                  " is unknown, and may use any key; if it is encrypted and you may need it, move "
                  "it away with a copy of keyring");
    keep_keys_for(visitor, survey.quarantine, kIsQuarantined);
    keep_keys_for(visitor, survey.of_plugins,
                  " has files of a plugin that does not report which keys they use");
  }
  if (parts_.quarantine_bytes != 0) {
    keep_keys_for(visitor, {.paths = {kExportDirectory}}, kIsQuarantined);
  }
  // All keys stay anyway, and the directories may be many.
  if (!survey.unknown.paths.empty() || !survey.quarantine.paths.empty()) return ok_status();
  for (const std::string& directory : survey.listed_directories) {
    const Status status = parts_.files->sync_directory(directory.c_str());
    if (!status.ok()) return status;
  }
  return ok_status();
}

}  // namespace grey::kv
