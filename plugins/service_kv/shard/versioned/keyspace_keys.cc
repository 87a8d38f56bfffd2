#include "shard/versioned/keyspace_keys.h"

#include <algorithm>

#include "grey/glue/crc32c.h"
#include "layout/slots.h"
#include "shard/value_record.h"

namespace grey::kv {
namespace {

// A zero byte in a key is followed by kEscapedZero, so the end of a key sorts below its extensions.
constexpr char kEscapedZero = '\xff';
constexpr std::string_view kEndOfKey{"\0\1", 2};

void append_big_endian(std::string* out, int64_t number) {
  WireWriter(out).number(__builtin_bswap64(static_cast<uint64_t>(number)));
}

int64_t read_big_endian(std::string_view bytes) {
  return static_cast<int64_t>(__builtin_bswap64(WireReader(view_of(bytes)).number<uint64_t>()));
}

std::string history_key_start(uint8_t kind, size_t further_bytes) {
  std::string key;
  key.reserve(2 + further_bytes);
  key += static_cast<char>(kMetadataPrefix);
  key += static_cast<char>(kind);
  return key;
}

}  // namespace

std::string data_record_key(std::string_view key) {
  std::string out;
  out.reserve(1 + key.size());
  out += static_cast<char>(kDataPrefix);
  out += key;
  return out;
}

std::string index_key(std::string_view key) {
  std::string out = history_key_start(kKeyIndexKind, key.size());
  out += key;
  return out;
}

std::string alias_key(std::string_view root, int64_t alias) {
  std::string key = std::string(root) + kAliasMark;
  append_big_endian(&key, alias);
  return key;
}

int64_t alias_of(std::string_view key) {
  return read_big_endian(key.substr(key.size() - sizeof(int64_t)));
}

LeaseId keyspace_lease_id(std::string_view root, int64_t alias, uint64_t ttl_ms) {
  // The slot is a CRC-16, so names that share one rarely share this checksum too.
  const auto checksum = static_cast<uint16_t>(crc32c(view_of(root)));
  return make_lease_id(static_cast<uint16_t>(slot_of(view_of(root))), ttl_ms,
                       static_cast<uint64_t>(alias), checksum);
}

std::string old_version_bound(std::string_view key) {
  std::string out =
      history_key_start(kOldVersionKind, key.size() + kEndOfKey.size() + sizeof(int64_t));
  for (size_t zero = key.find('\0'); zero != std::string_view::npos; zero = key.find('\0')) {
    out.append(key.substr(0, zero + 1)) += kEscapedZero;
    key.remove_prefix(zero + 1);
  }
  out += key;
  return out;
}

std::string old_version_key(std::string_view key, int64_t replaced_at) {
  std::string out = old_version_bound(key);
  out += kEndOfKey;
  append_big_endian(&out, replaced_at);
  return out;
}

bool decode_old_version_key(std::string_view engine_key, std::string* key, int64_t* replaced_at) {
  constexpr size_t kTailBytes = kEndOfKey.size() + sizeof(int64_t);
  if (engine_key.size() < 2 + kTailBytes) return false;
  *replaced_at = read_big_endian(engine_key.substr(engine_key.size() - sizeof(int64_t)));
  key->clear();
  for (size_t i = 2; i < engine_key.size() - kTailBytes; i += engine_key[i] == '\0' ? 2U : 1U) {
    *key += engine_key[i];
  }
  return true;
}

std::string change_bound(std::string_view root, int64_t revision) {
  return change_key(root, revision, 0, {});
}

std::string change_key(std::string_view root, int64_t revision, uint32_t number,
                       std::string_view key) {
  std::string out = history_key_start(kChangeLogKind,
                                      root.size() + sizeof(revision) + sizeof(number) + key.size());
  out += root;
  append_big_endian(&out, revision);
  WireWriter(&out).number(__builtin_bswap32(number));
  out += key;
  return out;
}

ChangeKey decode_change_key(std::string_view root, std::string_view engine_key) {
  WireReader reader(view_of(engine_key));
  reader.raw(2 + root.size());
  const int64_t revision = read_big_endian(text_of(reader.raw(sizeof(int64_t))));
  reader.number<uint32_t>();
  return {revision, text_of(reader.rest())};
}

}  // namespace grey::kv
