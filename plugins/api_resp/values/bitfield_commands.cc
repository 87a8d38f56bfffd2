// BITFIELD and BITFIELD_RO: integers of 1 to 64 bits at any bit offset of a value.
#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "command.h"
#include "optimistic/overlay.h"
#include "values/bit_string.h"
#include "words.h"

namespace grey::resp {
namespace {

// At most i64 or u63, so every field's value fits into an int64_t.
struct FieldType {
  bool is_signed = false;
  uint32_t width = 0;

  int64_t max() const { return INT64_MAX >> (is_signed ? 64 - width : 63 - width); }
  int64_t min() const { return is_signed ? -max() - 1 : 0; }
  // The value of the low `width` bits.
  int64_t wrap(uint64_t bits) const {
    const uint32_t unused = 64 - width;
    return is_signed ? static_cast<int64_t>(bits << unused) >> unused
                     : static_cast<int64_t>(bits << unused >> unused);
  }
};

enum class FieldVerb { get, set, incrby };
enum class FieldOverflow { wrap, saturate, fail };

struct FieldOperation {
  FieldVerb verb = FieldVerb::get;
  FieldOverflow overflow = FieldOverflow::wrap;
  FieldType type = {};
  uint64_t offset = 0;
  int64_t operand = 0;

  int64_t read(const Buffer& value) const {
    return type.wrap(read_bits(value.text(), offset, type.width));
  }
};

std::optional<FieldType> parse_field_type(std::string_view text) {
  const bool is_signed = text.starts_with('i');
  if (!is_signed && !text.starts_with('u')) return std::nullopt;
  const int64_t width = parse_whole(text.substr(1)).value_or(0);
  if (width < 1 || width > (is_signed ? 64 : 63)) return std::nullopt;
  return FieldType{is_signed, static_cast<uint32_t>(width)};
}

std::optional<FieldOverflow> parse_field_overflow(std::string_view text) {
  const std::string name = lower_case(text);
  if (name == "wrap") return FieldOverflow::wrap;
  if (name == "sat") return FieldOverflow::saturate;
  if (name == "fail") return FieldOverflow::fail;
  return std::nullopt;
}

// Reads `type offset [operand]`. Returns an error, or "".
std::string_view parse_field(std::span<const Buffer> words, FieldOperation* out) {
  const std::optional<FieldType> type = parse_field_type(words[0].text());
  if (!type) {
    return "ERR Invalid bitfield type. Use something like i16 u8. "
           "Note that u64 is not supported but i64 is.";
  }
  const std::string_view position = words[1].text();
  const std::optional<uint64_t> offset = position.starts_with('#')
                                             ? parse_bit_offset(position.substr(1), type->width)
                                             : parse_bit_offset(position);
  if (!offset) return kBadBitOffset;
  const std::optional<int64_t> operand = parse_whole(words.size() > 2 ? words[2].text() : "0");
  if (!operand) return kNotWhole;
  out->type = *type;
  out->offset = *offset;
  out->operand = *operand;
  return "";
}

// Returns an error, or "".
std::string_view parse_field_operations(std::span<const Buffer> words,
                                        std::vector<FieldOperation>* out) {
  FieldOperation operation;
  while (!words.empty()) {
    const std::string name = lower_case(words[0].text());
    const size_t count = name == "overflow" ? 2 : name == "get" ? 3 : 4;
    if (words.size() < count) return kSyntax;
    const std::span<const Buffer> arguments = words.subspan(1, count - 1);
    words = words.subspan(count);
    if (name == "overflow") {
      const std::optional<FieldOverflow> overflow = parse_field_overflow(arguments[0].text());
      if (!overflow) return "ERR Invalid OVERFLOW type specified";
      operation.overflow = *overflow;
      continue;
    }
    if (name != "get" && name != "set" && name != "incrby") return kSyntax;
    operation.verb = name == "get"   ? FieldVerb::get
                     : name == "set" ? FieldVerb::set
                                     : FieldVerb::incrby;
    const std::string_view error = parse_field(arguments, &operation);
    if (!error.empty()) return error;
    out->push_back(operation);
  }
  return "";
}

// Nothing if the result overflows under OVERFLOW FAIL.
std::optional<int64_t> new_field_value(const FieldOperation& operation, int64_t old) {
  const FieldType& type = operation.type;
  const bool sets = operation.verb == FieldVerb::set;
  int64_t sum = 0;
  const bool exceeds_int64 = __builtin_add_overflow(sets ? 0 : old, operation.operand, &sum);
  if (!exceeds_int64 && sum >= type.min() && sum <= type.max()) return sum;
  if (operation.overflow == FieldOverflow::fail) return std::nullopt;
  if (operation.overflow == FieldOverflow::wrap) return type.wrap(static_cast<uint64_t>(sum));
  // Redis takes the operand of an unsigned SET as unsigned, so a negative one is too large.
  return operation.operand > 0 || (sets && !type.is_signed) ? type.max() : type.min();
}

void apply_field_operation(const FieldOperation& operation, Buffer* value, Reply* reply) {
  const int64_t old = operation.read(*value);
  if (operation.verb == FieldVerb::get) return reply->number(old);
  const std::optional<int64_t> result = new_field_value(operation, old);
  if (!result) return reply->null();
  write_bits(value->mutable_data(), operation.offset, operation.type.width,
             static_cast<uint64_t>(*result));
  reply->number(operation.verb == FieldVerb::set ? old : *result);
}

Plan read_fields(const Buffer& key, std::vector<FieldOperation> operations) {
  return examining_value(
      key, [operations = std::move(operations)](std::span<const Outcome> outcomes, Reply* reply) {
        reply->array(operations.size());
        for (const FieldOperation& each : operations) {
          reply->number(each.read(outcomes[0].value));
        }
      });
}

// As in Redis, the value grows to `size` even if the write that needs it fails.
Plan change_fields(const Buffer& key, std::vector<FieldOperation> operations, uint64_t size) {
  return computing({key},
                   [key, operations = std::move(operations), size](Overlay* overlay, Reply* reply) {
                     std::optional<Buffer> value = editable_value(overlay, key, size);
                     if (!value) return reply->error(kValueTooLarge);
                     const Buffer old = overlay->get(key).value_or(KeyValue{}).bytes;
                     bool changed = value->size() != old.size();
                     reply->array(operations.size());
                     for (const FieldOperation& each : operations) {
                       const int64_t before = each.read(*value);
                       apply_field_operation(each, &*value, reply);
                       changed = changed || each.read(*value) != before;
                     }
                     if (changed) overlay->put_edited(key, std::move(*value));
                   });
}

}  // namespace

Plan plan_bitfield(const Arguments& words, uint64_t) {
  std::vector<FieldOperation> operations;
  const std::string_view error = parse_field_operations(std::span(words).subspan(2), &operations);
  if (!error.empty()) return refusal(error);
  uint64_t written_bits = 0;
  for (const FieldOperation& each : operations) {
    if (each.verb == FieldVerb::get) continue;
    written_bits = std::max(written_bits, each.offset + each.type.width);
  }
  if (written_bits == 0) return read_fields(words[1], std::move(operations));
  if (lower_case(words[0].text()) == "bitfield_ro") {
    return refusal("ERR BITFIELD_RO only supports the GET subcommand");
  }
  return change_fields(words[1], std::move(operations), (written_bits + 7) / 8);
}

}  // namespace grey::resp
