// Keeps a node's copy of the access rules and its local admin token on disk.
#ifndef GREY_SERVICE_KV_RULE_STORE_H_
#define GREY_SERVICE_KV_RULE_STORE_H_

#include <optional>
#include <string>

#include "grey/encryption.h"
#include "grey/glue/plugin.h"
#include "layout/access_rules.h"
#include "runtime/alarm.h"
#include "runtime/component.h"

namespace grey::kv {

inline constexpr char kLocalTokenPath[] = "service_kv/admin.token";

// On loop 0.
class RuleStore final : public JobComponent {
 public:
  // Reads the files, so it blocks.
  explicit RuleStore(Host* host);

  // What the constructor found: `not_found` if the node has never had rules.
  Status load_status() const { return load_status_; }
  const AccessRules& loaded_rules() const { return loaded_rules_; }
  // Empty until the node has had rules.
  const std::optional<TokenHash>& local_token() const { return local_token_; }

  // Writes the rules in the background, and retries after a failure. Creates the local token first.
  void save(const AccessRules& rules);
  // Resets the state to that of a node that has never had rules. Does not change the files.
  void forget();
  // Waits for the writes in progress. False: the last one has failed.
  Async<bool> saved();
  // Saves the current rules under the active data key. False if that fails, or if there are none.
  Async<bool> rewrite();

 private:
  void create_local_token();
  Async<> write();

  Host* const host_;
  const Ref<DataKeys> keys_;  // null without encryption at rest
  Alarm retry_{&scope_, [this] { scope_.spawn(write()); }};
  Status load_status_ = ok_status();
  AccessRules loaded_rules_;
  std::optional<TokenHash> local_token_;
  std::string unsaved_secret_;
  std::string rules_;  // encoded
  bool dirty_ = false;
  bool writing_ = false;
  Signal written_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RULE_STORE_H_
