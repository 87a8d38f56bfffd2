// The JSON documents of a repository (docs/formats/repository.md).
#ifndef GREY_CLI_REPOSITORY_MANIFEST_H_
#define GREY_CLI_REPOSITORY_MANIFEST_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace greyctl::backups {

inline constexpr uint64_t kRepositoryFormat = 1;

// Marks a location as a repository.
struct Descriptor {
  uint64_t format = kRepositoryFormat;
  std::string id;         // 32 hexadecimal digits.
  std::string key_check;  // Empty without encryption.
};

// Describes one stored backup stream, which is its pieces followed by `tail`.
struct Manifest {
  std::string point;  // The id in the stream's heading, as 32 hexadecimal digits.
  uint64_t keys = 0;
  uint64_t bytes = 0;
  uint64_t pieces = 0;
  std::string sha256;        // Of the whole stream, in hexadecimal.
  uint64_t interval_ms = 0;  // Between the chain's points; 0 outside a chain.
  std::string tail;
  bool awaits_base = false;  // An increment that was stored before its chain had a base.

  bool operator==(const Manifest&) const = default;
};

std::string encode(const Descriptor& descriptor);
std::string encode(const Manifest& manifest);

// Null if malformed. Of a descriptor with another format, only `format` is set.
std::optional<Descriptor> parse_descriptor(std::string_view text);
std::optional<Manifest> parse_manifest(std::string_view payload);

}  // namespace greyctl::backups

#endif  // GREY_CLI_REPOSITORY_MANIFEST_H_
