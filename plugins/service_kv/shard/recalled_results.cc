#include "shard/recalled_results.h"

#include <algorithm>

namespace grey::kv {
namespace {

constexpr uint8_t kResultOfHome = 0xFF;  // in place of a code

}  // namespace

bool is_recalled(const std::vector<TxnOperation>& operations) {
  return operations.size() <= kMaxRecalledResults &&
         std::ranges::count(operations, TxnVerb::add, &TxnOperation::verb) != 0;
}

TxnOutcome recalled_outcome(const TxnOperation& operation, const TxnOutcome& outcome) {
  if (operation.verb == TxnVerb::get) {
    return {outcome.code == KvCode::not_found ? KvCode::not_found : KvCode::busy};
  }
  const bool fits = outcome.value.size <= kMaxRecalledValueBytes;
  return {outcome.code, outcome.revision, fits ? outcome.value : ByteView{nullptr, 0}};
}

std::string encode_recalled_results(const RecalledResults& results) {
  std::string bytes;
  WireWriter writer(&bytes);
  for (const std::optional<TxnOutcome>& result : results) {
    writer.number(result ? static_cast<uint8_t>(result->code) : kResultOfHome);
    if (!result) continue;
    writer.number(result->revision);
    writer.number(static_cast<uint8_t>(result->value.size));
    writer.raw(result->value);
  }
  return bytes;
}

bool decode_recalled_results(ByteView bytes, RecalledResults* out) {
  out->clear();
  WireReader reader(bytes);
  while (reader.remaining() != 0 && out->size() < kMaxRecalledResults) {
    const auto code = reader.number<uint8_t>();
    if (code == kResultOfHome) {
      out->emplace_back();
      continue;
    }
    const TxnOutcome outcome{static_cast<KvCode>(code), reader.number<uint64_t>(),
                             reader.raw(reader.number<uint8_t>())};
    if (outcome.value.size > kMaxRecalledValueBytes) return false;
    out->emplace_back(outcome);
  }
  return reader.done();
}

std::string complete_recalled_results(ByteView encoded, const std::vector<TxnOperation>& operations,
                                      const std::vector<TxnOutcome>& outcomes) {
  RecalledResults results;
  if (encoded.size == 0 || !decode_recalled_results(encoded, &results)) return {};
  size_t next = 0;
  for (std::optional<TxnOutcome>& result : results) {
    if (result) continue;
    if (next == outcomes.size()) return {};
    result = recalled_outcome(operations[next], outcomes[next]);
    ++next;
  }
  return next == outcomes.size() ? encode_recalled_results(results) : std::string();
}

}  // namespace grey::kv
