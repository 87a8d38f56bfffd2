// The service as one identity sees it.
#ifndef GREY_PLUGINS_API_RESP_LOGIN_H_
#define GREY_PLUGINS_API_RESP_LOGIN_H_

#include <optional>
#include <string>
#include <string_view>

#include "grey/common/client_identity.h"
#include "grey/kv_admission.h"
#include "grey/kv_batching.h"
#include "grey/kv_sign_in.h"
#include "grey/kv_transactions.h"
#include "grey/memory_account.h"

namespace grey::resp {

// On the loop that signed it in.
struct Login {
  Ref<KvCaller> caller;  // owns the interfaces; null if the service has no access control
  KvService* kv = nullptr;
  KvTransactions* txns = nullptr;
  KvBatching* batching = nullptr;    // null: commands never share a transaction
  KvAdmission* admission = nullptr;  // optional
  MemoryAccount* memory = nullptr;   // of its connection, if it has one
  size_t token_digest = 0;
  KvSignIn* sign_in = nullptr;  // optional

  bool is_signing_in() const { return sign_in && sign_in->is_pending() != 0; }
  std::string identity() const { return caller ? caller->identity() : ""; }
  // Logins with the same result have the same permissions. Two tokens of an authenticator's user
  // can name different groups, and an unknown token may yet be accepted.
  std::string permissions_id() const {
    const std::string name = identity();
    const bool depends_on_token = name.starts_with("user:") || name == kUnknownIdentity;
    return depends_on_token ? name + '\n' + std::to_string(token_digest) : name;
  }

  // As in KvBatching.
  bool has_watch_flags() const { return batching && batching->has_watch_flags() != 0; }
  void refund(uint64_t requests) const {
    if (batching) batching->refund(requests);
  }

  std::optional<Denial> charge(uint64_t requests) const {
    const char* message = "";
    const KvCode code = batching ? batching->charge(requests, &message) : KvCode::ok;
    return code == KvCode::ok ? std::nullopt : std::optional(Denial{code, message});
  }

  // A denial if the node has been cut off for longer than access_grace.
  std::optional<Denial> check_rules() const {
    const char* message = "";
    const KvCode code = admission ? admission->check_rules(&message) : KvCode::ok;
    return code == KvCode::ok ? std::nullopt : std::optional(Denial{code, message});
  }

  // For a command that was admitted earlier, and now runs without a request to the service.
  std::optional<Denial> recheck(KvPermission permission, const char* operation,
                                std::string_view key = {}) const {
    if (auto denial = check_rules()) return denial;
    return check_permission(caller.get(), permission, operation, false, key);
  }
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_LOGIN_H_
