#include "grey/backup/staleness.h"

#include <algorithm>

namespace grey::backup {
namespace {

// The names come from a file, so they can be long or contain control characters.
std::string short_list(const std::vector<std::string>& names) {
  constexpr size_t kMaxListBytes = 64;
  std::string text;
  size_t listed = 0;
  for (; listed < names.size() && text.size() < kMaxListBytes; ++listed) {
    text += (listed == 0 ? "" : ", ") + names[listed].substr(0, kMaxListBytes);
  }
  const auto unprintable = [](char c) { return c < ' ' || c > '~'; };
  std::replace_if(text.begin(), text.end(), unprintable, '?');
  if (listed < names.size()) text += " and " + std::to_string(names.size() - listed) + " more";
  return text;
}

}  // namespace

std::vector<std::string> stale_warnings(const Staleness& staleness) {
  std::vector<std::string> missing;
  uint64_t unconfirmed = 0;
  for (size_t shard = 0; shard < staleness.shards.size(); ++shard) {
    if (staleness.shards[shard].node.empty())
      missing.push_back(std::to_string(staleness.number_of(shard)));
    unconfirmed += staleness.shards[shard].unconfirmed_entries;
  }
  std::vector<std::string> warnings;
  if (!missing.empty()) {
    warnings.push_back("All keys are missing from shards without a readable replica: " +
                       short_list(missing) + ".");
  }
  if (!staleness.unreadable.empty()) {
    warnings.push_back(
        "Skipped unreadable replicas, which may have newer data; run greyctl repair on: " +
        short_list(staleness.unreadable) + ".");
  }
  warnings.emplace_back(
      "This is a stale backup, not a point-in-time copy: it may lack acknowledged writes.");
  if (!staleness.unreachable.empty()) {
    warnings.push_back("Writes are missing if they reached only nodes that did not respond: " +
                       short_list(staleness.unreachable) + ".");
  }
  if (unconfirmed != 0) {
    warnings.push_back(
        "It includes possibly unacknowledged writes (log entries not known to be committed: " +
        std::to_string(unconfirmed) + ").");
  }
  if (staleness.partial_count != 0) {
    warnings.push_back("Cross-shard transactions that may be partial: " +
                       std::to_string(staleness.partial_count) + ".");
  }
  warnings.emplace_back(
      "A transaction that is missing only from a lagging shard cannot be detected once the other "
      "shards have finished it.");
  return warnings;
}

std::string transaction_text(const PartialTransaction& transaction) {
  return "transaction " + short_list({transaction.id}) + " in shard " +
         std::to_string(transaction.shard) +
         (transaction.key.empty() ? "" : ", key " + quoted_key(transaction.key));
}

std::string quoted_key(std::string_view key) {
  constexpr size_t kMaxQuotedBytes = 128;
  constexpr char kDigits[] = "0123456789ABCDEF";
  std::string text = "\"";
  for (const char c : key.substr(0, kMaxQuotedBytes)) {
    const auto byte = static_cast<uint8_t>(c);
    if (byte < ' ' || byte > '~' || c == '"' || c == '%' || c == '\\') {
      text += {'%', kDigits[byte >> 4], kDigits[byte & 15]};
    } else {
      text += c;
    }
  }
  return text + (key.size() > kMaxQuotedBytes ? "\"..." : "\"");
}

}  // namespace grey::backup
