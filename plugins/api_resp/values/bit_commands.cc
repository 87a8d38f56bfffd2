// GETBIT, SETBIT, BITCOUNT, BITPOS and BITOP.
#include <algorithm>
#include <cstring>
#include <functional>
#include <map>
#include <optional>
#include <utility>

#include "command.h"
#include "optimistic/overlay.h"
#include "values/bit_string.h"
#include "words.h"

namespace grey::resp {
namespace {

// The arguments `[first [last [BYTE | BIT]]]`. Redis reports their errors only if the key exists.
struct BitRange {
  int64_t first = 0;
  int64_t last = -1;
  uint64_t unit_bits = 8;
  bool bad_index = false;
  bool bad_unit = false;

  IndexRange bits_of(const Buffer& value) const {
    const IndexRange units = clamp_range(first, last, value.size() * 8 / unit_bits);
    return {units.begin * unit_bits, units.end * unit_bits};
  }
};

BitRange parse_bit_range(std::span<const Buffer> words) {
  BitRange range;
  for (size_t i = 0; i < std::min<size_t>(words.size(), 2); ++i) {
    const std::optional<int64_t> index = parse_whole(words[i].text());
    range.bad_index = range.bad_index || !index;
    (i == 0 ? range.first : range.last) = index.value_or(0);
  }
  const std::string unit = words.size() > 2 ? lower_case(words[2].text()) : "byte";
  if (unit == "bit") range.unit_bits = 1;
  range.bad_unit = unit != "bit" && unit != "byte";
  return range;
}

// Responds with `if_missing`, or lets `respond` examine the key's value.
Plan examining(const Buffer& key, int64_t if_missing,
               std::function<void(const Buffer& value, Reply*)> respond) {
  return examining_value(key, [if_missing, respond = std::move(respond)](
                                  std::span<const Outcome> outcomes, Reply* reply) {
    outcomes[0].ok() ? respond(outcomes[0].value, reply) : reply->number(if_missing);
  });
}

Plan scanning(const Buffer& key, int64_t if_missing,
              std::function<void(const Buffer& value, Reply*)> respond) {
  Plan plan = examining(key, if_missing, std::move(respond));
  plan.scans_value = true;
  return plan;
}

enum class BitOperation { bit_and, bit_or, bit_xor, bit_not };

std::optional<BitOperation> parse_bit_operation(std::string_view text) {
  const std::string name = lower_case(text);
  if (name == "and") return BitOperation::bit_and;
  if (name == "or") return BitOperation::bit_or;
  if (name == "xor") return BitOperation::bit_xor;
  if (name == "not") return BitOperation::bit_not;
  return std::nullopt;
}

struct BitSource {
  Buffer key;
  bool cancels_out = false;  // it occurs an even number of times in an XOR
};

// Repeating a key must not multiply the work that one command causes on an event loop.
std::vector<BitSource> distinct_sources(std::span<const Buffer> keys, BitOperation operation) {
  std::vector<BitSource> sources;
  std::map<std::string_view, size_t> positions;
  for (const Buffer& key : keys) {
    const auto [position, is_new] = positions.emplace(key.text(), sources.size());
    if (is_new) {
      sources.push_back({key});
    } else if (operation == BitOperation::bit_xor) {
      sources[position->second].cancels_out = !sources[position->second].cancels_out;
    }
  }
  return sources;
}

template <typename Combine>
void combine_bytes(uint8_t* result, const Buffer& source, Combine combine) {
  const uint8_t* const bytes = source.data();
  const uint64_t size = source.size();
  uint64_t at = 0;
  for (; at + sizeof(uint64_t) <= size; at += sizeof(uint64_t)) {
    uint64_t left = 0, right = 0;
    std::memcpy(&left, result + at, sizeof(left));
    std::memcpy(&right, bytes + at, sizeof(right));
    left = combine(left, right);
    std::memcpy(result + at, &left, sizeof(left));
  }
  for (; at < size; ++at) result[at] = static_cast<uint8_t>(combine(result[at], bytes[at]));
}

// Values shorter than `size` count as padded with zero bytes.
Buffer combine_values(BitOperation operation, const std::vector<Buffer>& values, uint64_t size) {
  uint64_t ones = operation == BitOperation::bit_not ? size : 0;
  if (operation == BitOperation::bit_and) {
    ones = std::ranges::min(values, {}, &Buffer::size).size();
  }
  Buffer result = Buffer::allocate(size);
  uint8_t* const bytes = result.mutable_data();
  std::memset(bytes, 0xff, ones);
  std::memset(bytes + ones, 0, size - ones);
  for (const Buffer& value : values) {
    if (operation == BitOperation::bit_and) {
      combine_bytes(bytes, value, std::bit_and<uint64_t>());
    } else if (operation == BitOperation::bit_or) {
      combine_bytes(bytes, value, std::bit_or<uint64_t>());
    } else {
      combine_bytes(bytes, value, std::bit_xor<uint64_t>());
    }
  }
  return result;
}

}  // namespace

Plan plan_getbit(const Arguments& words, uint64_t) {
  const std::optional<uint64_t> offset = parse_bit_offset(words[2].text());
  if (!offset) return refusal(kBadBitOffset);
  return examining(words[1], 0, [at = *offset](const Buffer& value, Reply* reply) {
    reply->number(static_cast<int64_t>(read_bits(value.text(), at, 1)));
  });
}

Plan plan_setbit(const Arguments& words, uint64_t) {
  const std::optional<uint64_t> offset = parse_bit_offset(words[2].text());
  if (!offset) return refusal(kBadBitOffset);
  if (words[3].text() != "0" && words[3].text() != "1") {
    return refusal("ERR bit is not an integer or out of range");
  }
  const uint64_t bit = words[3].text() == "1" ? 1 : 0;
  return computing({words[1]}, [key = words[1], at = *offset, bit](Overlay* overlay, Reply* reply) {
    const Buffer old = overlay->get(key).value_or(KeyValue{}).bytes;
    const uint64_t old_bit = read_bits(old.text(), at, 1);
    if (old_bit != bit || at / 8 >= old.size()) {
      std::optional<Buffer> value = editable_value(overlay, key, at / 8 + 1);
      if (!value) return reply->error(kValueTooLarge);
      write_bits(value->mutable_data(), at, 1, bit);
      overlay->put_edited(key, std::move(*value));
    }
    reply->number(static_cast<int64_t>(old_bit));
  });
}

Plan plan_bitcount(const Arguments& words, uint64_t) {
  const size_t given = words.size() - 2;
  const BitRange range = parse_bit_range(std::span(words).subspan(2));
  return scanning(words[1], 0, [given, range](const Buffer& value, Reply* reply) {
    if (given == 1 || given > 3) return reply->error(kSyntax);
    if (range.bad_index) return reply->error(kNotWhole);
    if (is_reversed_from_end(range.first, range.last)) return reply->number(0);
    if (range.bad_unit) return reply->error(kSyntax);
    reply->number(static_cast<int64_t>(count_ones(value.text(), range.bits_of(value))));
  });
}

Plan plan_bitpos(const Arguments& words, uint64_t) {
  const std::optional<int64_t> bit = parse_whole(words[2].text());
  if (!bit) return refusal(kNotWhole);
  if (*bit != 0 && *bit != 1) return refusal("ERR The bit argument must be 1 or 0.");
  const bool wanted = *bit == 1;
  const size_t given = words.size() - 3;
  const BitRange range = parse_bit_range(std::span(words).subspan(3));
  // Redis validates the first index, then the unit, then the last index.
  const bool bad_syntax = given > 3 || (range.bad_unit && parse_whole(words[3].text()));
  // Without a last index, the value counts as followed by zeros.
  const bool finds_padding = !wanted && given < 2;
  return scanning(words[1], wanted ? -1 : 0, [=](const Buffer& value, Reply* reply) {
    if (bad_syntax) return reply->error(kSyntax);
    if (range.bad_index) return reply->error(kNotWhole);
    const IndexRange bits = range.bits_of(value);
    const std::optional<uint64_t> found = find_bit(value.text(), bits, wanted);
    if (!found && (!finds_padding || bits.empty())) return reply->number(-1);
    reply->number(static_cast<int64_t>(found.value_or(bits.end)));
  });
}

Plan plan_bitop(const Arguments& words, uint64_t) {
  const std::optional<BitOperation> operation = parse_bit_operation(words[1].text());
  if (!operation) return refusal(kSyntax);
  if (operation == BitOperation::bit_not && words.size() != 4) {
    return refusal("ERR BITOP NOT must be called with a single source key.");
  }
  std::vector<BitSource> sources = distinct_sources(std::span(words).subspan(3), *operation);
  std::vector<Buffer> inputs = {words[2]};
  for (const BitSource& source : sources) inputs.push_back(source.key);
  auto compute = [operation = *operation, target = words[2], sources = std::move(sources)](
                     Overlay* overlay, Reply* reply) {
    std::vector<Buffer> values;
    uint64_t size = 0;
    for (const BitSource& source : sources) {
      Buffer value = overlay->get(source.key).value_or(KeyValue{}).bytes;
      size = std::max(size, value.size());
      overlay->charge_work(value.size());
      if (!source.cancels_out) values.push_back(std::move(value));
    }
    if (!overlay->charge_work(size) || size > overlay->max_value_bytes())
      return reply->error(kValueTooLarge);
    if (size == 0) {
      overlay->erase(target);
    } else {
      overlay->put(target, combine_values(operation, values, size), 0);
    }
    reply->number(static_cast<int64_t>(size));
  };
  return computing(std::move(inputs), std::move(compute));
}

}  // namespace grey::resp
