// Commands whose writes depend on current values in ways that the store cannot evaluate.
#include <cctype>
#include <cerrno>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <optional>
#include <string>
#include <utility>

#include "command.h"
#include "optimistic/overlay.h"
#include "values/string_value.h"
#include "words.h"

namespace grey::resp {
namespace {

constexpr std::string_view kNotFloat = "ERR value is not a valid float";
// Holds any finite long double without an exponent. Redis accepts no longer number.
constexpr size_t kFloatTextBytes = 5 << 10;

// Redis computes in long double, and accepts what strtold does, hexadecimal and "inf" included.
std::optional<long double> parse_float(std::string_view text) {
  if (text.empty() || text.size() >= kFloatTextBytes) return std::nullopt;
  if (std::isspace(static_cast<unsigned char>(text[0])) != 0) return std::nullopt;
  const std::string terminated(text);
  char* end = nullptr;
  errno = 0;
  const long double number = std::strtold(terminated.c_str(), &end);
  const bool out_of_range = errno == ERANGE && (std::isinf(number) || number == 0);
  if (end != terminated.c_str() + terminated.size() || out_of_range || std::isnan(number)) {
    return std::nullopt;
  }
  return number;
}

// At most 17 decimal places, without an exponent or trailing zeros.
Buffer format_float(long double number) {
  char digits[kFloatTextBytes];
  const int size = std::snprintf(digits, sizeof(digits), "%.17Lf", number);
  std::string_view text(digits, static_cast<size_t>(size));
  text = text.substr(0, text.find_last_not_of('0') + 1);
  if (text.ends_with('.')) text.remove_suffix(1);
  return Buffer::copy_of(text == "-0" ? "0" : text);
}

// Returns whether it copied. The source may predate a lower limits.value.
bool copy_value(Overlay* overlay, const KeyValue& source, const Buffer& target, Reply* reply) {
  if (source.bytes.size() > overlay->max_value_bytes()) {
    reply->error(kValueTooLarge);
    return false;
  }
  overlay->share_values();
  overlay->put(target, source.bytes, source.ttl_ms);
  return true;
}

}  // namespace

// RENAME and RENAMENX.
Plan plan_rename(const Arguments& words, uint64_t) {
  const bool replaces = lower_case(words[0].text()) == "rename";
  return computing({words[1], words[2]},
                   [from = words[1], to = words[2], replaces](Overlay* overlay, Reply* reply) {
                     const std::optional<KeyValue> source = overlay->get(from);
                     if (!source) return reply->error("ERR no such key");
                     if (!replaces && overlay->get(to)) return reply->number(0);
                     if (from.text() != to.text()) {
                       if (!copy_value(overlay, *source, to, reply)) return;
                       overlay->erase(from);
                     }
                     replaces ? reply->simple("OK") : reply->number(1);
                   });
}

Plan plan_copy(const Arguments& words, uint64_t) {
  for (size_t i = 3; i < words.size(); ++i) {
    if (lower_case(words[i].text()) != "replace") return refusal(kSyntax);
  }
  if (words[1].text() == words[2].text()) {
    return refusal("ERR source and destination objects are the same");
  }
  const bool replaces = words.size() > 3;
  return computing({words[1], words[2]},
                   [from = words[1], to = words[2], replaces](Overlay* overlay, Reply* reply) {
                     const std::optional<KeyValue> source = overlay->get(from);
                     if (!source || (!replaces && overlay->get(to))) return reply->number(0);
                     if (copy_value(overlay, *source, to, reply)) reply->number(1);
                   });
}

Plan plan_incrbyfloat(const Arguments& words, uint64_t) {
  const std::optional<long double> increment = parse_float(words[2].text());
  if (!increment) return refusal(kNotFloat);
  return computing({words[1]}, [key = words[1], by = *increment](Overlay* overlay, Reply* reply) {
    const std::optional<KeyValue> old = overlay->get(key);
    const std::optional<long double> number = parse_float(old ? old->bytes.text() : "0");
    if (!number) return reply->error(kNotFloat);
    const long double sum = *number + by;
    if (!std::isfinite(sum)) return reply->error("ERR increment would produce NaN or Infinity");
    Buffer text = format_float(sum);
    if (text.size() > overlay->max_value_bytes()) return reply->error(kValueTooLarge);
    reply->bulk(text.text());
    overlay->put_keeping_ttl(key, std::move(text));
  });
}

Plan plan_setrange(const Arguments& words, uint64_t now_ms) {
  const std::optional<int64_t> given = parse_whole(words[2].text());
  if (!given) return refusal(kNotWhole);
  if (*given < 0) return refusal("ERR offset is out of range");
  if (words[3].empty()) return plan_strlen(words, now_ms);
  const auto offset = static_cast<uint64_t>(*given);
  return computing(
      {words[1]}, [key = words[1], patch = words[3], offset](Overlay* overlay, Reply* reply) {
        std::optional<Buffer> value = editable_value(overlay, key, offset + patch.size());
        if (!value) return reply->error(kValueTooLarge);
        std::memcpy(value->mutable_data() + offset, patch.data(), patch.size());
        reply->number(static_cast<int64_t>(value->size()));
        overlay->put_edited(key, std::move(*value));
      });
}

}  // namespace grey::resp
