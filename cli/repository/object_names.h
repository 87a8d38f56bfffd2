// The names in a repository (docs/formats/repository.md). They hold all that retention needs.
#ifndef GREY_CLI_REPOSITORY_OBJECT_NAMES_H_
#define GREY_CLI_REPOSITORY_OBJECT_NAMES_H_

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace greyctl::backups {

inline constexpr char kDescriptorName[] = "grey-repository.json";

// Identifies one upload. The id is random, so two agents never write the same name.
struct Stamp {
  uint64_t time_ms = 0;
  uint64_t id = 0;

  auto operator<=>(const Stamp&) const = default;
};

// An increment's place in a chain.
struct Anchor {
  uint64_t chain = 0;
  uint64_t sequence = 0;
  uint64_t id = 0;  // Of its stamp.
};

// Who took a full backup. Release 0.3.0 did not record it.
enum class Origin : uint8_t { unknown, manual, scheduled };

// A random id for a stamp. Its upper half records a known origin, in a name that release 0.3.0
// still accepts.
uint64_t new_stamp_id(Origin origin);

// A full backup.
struct Full {
  std::string cluster;
  Stamp stamp;
  std::optional<Anchor> anchor;  // Set for a base: the increment that it follows.

  Origin origin() const;
};

// An entry of a chain. The order is that of the chain, with notes behind their increment.
struct Record {
  enum class Kind : uint8_t {
    increment,
    unchanged,  // A note: `parent` was still the cluster's state at the stamp's time.
    ended,      // A note: the cluster ended the chain after `parent`.
  };

  uint64_t sequence = 0;  // A note has that of its parent.
  Kind kind = Kind::increment;
  Stamp stamp;
  uint64_t parent = 0;  // The id of an increment; 0 at the start of a chain.

  bool is_increment() const { return kind == Kind::increment; }
  auto operator<=>(const Record&) const = default;
};

struct ChainRecord {
  std::string cluster;
  uint64_t chain = 0;
  Record record;
};

struct Piece {
  std::string cluster;
  Stamp stamp;
  uint64_t number = 0;
};

// 16 hexadecimal digits.
std::string id_text(uint64_t id);

std::string object_name(const Full& full);
std::string object_name(const ChainRecord& entry);
std::string object_name(const Piece& piece);
// A file that a directory store is writing.
std::string partial_name(const Stamp& stamp);

std::string chain_directory(const std::string& cluster, uint64_t chain);
// Sorts before the chain's records from `sequence` on, and after the earlier ones.
std::string chain_position(const std::string& cluster, uint64_t chain, uint64_t sequence);

// Each is null for any name that the functions above would not produce.
std::optional<Full> parse_full_name(std::string_view name);
std::optional<ChainRecord> parse_record_name(std::string_view name);
std::optional<Piece> parse_piece_name(std::string_view name);
std::optional<Stamp> parse_partial_name(std::string_view name);

}  // namespace greyctl::backups

#endif  // GREY_CLI_REPOSITORY_OBJECT_NAMES_H_
