#include "shard/key_claims.h"

#include <algorithm>
#include <utility>

namespace grey::kv {

std::vector<KeyClaim> claims_of(const Txn& program) {
  std::vector<KeyClaim> claims;
  claims.reserve(program.compares.size() + program.then.size() + program.otherwise.size());
  for (const TxnCompare& compare : program.compares) claims.push_back({text_of(compare.key)});
  for (const auto* branch : {&program.then, &program.otherwise}) {
    for (const TxnOperation& operation : *branch) {
      claims.push_back({text_of(operation.key), operation.verb != TxnVerb::get});
    }
  }
  // A key's exclusive claim sorts first, and so is the one that stays.
  std::ranges::sort(claims, {},
                    [](const KeyClaim& claim) { return std::pair(claim.key, !claim.exclusive); });
  const auto same_key = [](const KeyClaim& a, const KeyClaim& b) { return a.key == b.key; };
  claims.erase(std::unique(claims.begin(), claims.end(), same_key), claims.end());
  return claims;
}

}  // namespace grey::kv
