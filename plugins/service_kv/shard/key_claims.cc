#include "shard/key_claims.h"

namespace grey::kv {

std::vector<KeyClaim> claims_of(const Txn& program) {
  std::map<std::string_view, bool> written;
  for (const TxnCompare& compare : program.compares) written.emplace(text_of(compare.key), false);
  for (const auto* branch : {&program.then, &program.otherwise}) {
    for (const TxnOperation& operation : *branch) {
      written[text_of(operation.key)] |= operation.verb != TxnVerb::get;
    }
  }
  std::vector<KeyClaim> claims;
  claims.reserve(written.size());
  for (const auto& [key, exclusive] : written) claims.push_back({key, exclusive});
  return claims;
}

}  // namespace grey::kv
