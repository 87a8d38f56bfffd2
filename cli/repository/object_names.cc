#include "repository/object_names.h"

#include <algorithm>
#include <charconv>
#include <cinttypes>
#include <cstdio>

#include "repository/digest.h"
#include "repository/utc_time.h"

namespace greyctl::backups {
namespace {

constexpr int kOriginShift = 32;
constexpr uint64_t kManualTag = 1;
constexpr uint64_t kScheduledTag = 2;

std::string counter_text(uint64_t number) {
  char text[24];
  std::snprintf(text, sizeof text, "%012" PRIu64, number);
  return text;
}

std::string stamp_text(const Stamp& stamp) {
  std::string time = utc_text(stamp.time_ms);
  std::erase_if(time, [](char c) { return c == '-' || c == ':' || c == '.'; });
  return time + "-" + id_text(stamp.id);
}

// Reads fields leniently. The callers accept a name only if formatting the result reproduces it.
class NameFields {
 public:
  explicit NameFields(std::string_view name) : rest_(name) { next(); }

  bool at_end() const { return rest_.empty(); }

  std::string_view next() {
    const std::string_view field = rest_.substr(0, rest_.find_first_of("/-."));
    rest_.remove_prefix(std::min(field.size() + 1, rest_.size()));
    return field;
  }

  std::string cluster() {
    const std::string_view field = next();
    return is_hex(field, 32) ? std::string(field) : "?";
  }

  uint64_t number(int base) {
    const std::string_view field = next();
    uint64_t value = 0;
    std::from_chars(field.data(), field.data() + field.size(), value, base);
    return value;
  }

  Stamp stamp() {
    std::string time(next());
    time.resize(19);
    time.insert(15, ".").insert(13, ":").insert(11, ":").insert(6, "-").insert(4, "-");
    return {parse_rfc3339(time).value_or(0), number(16)};
  }

 private:
  std::string_view rest_;
};

template <typename Parsed>
std::optional<Parsed> if_canonical(Parsed parsed, std::string_view name) {
  if (!is_hex(parsed.cluster, 32) || object_name(parsed) != name) return std::nullopt;
  return parsed;
}

}  // namespace

uint64_t new_stamp_id(Origin origin) {
  if (origin == Origin::unknown) return random_id();
  const uint64_t tag = origin == Origin::manual ? kManualTag : kScheduledTag;
  return tag << kOriginShift | random_id() >> kOriginShift;
}

Origin Full::origin() const {
  const uint64_t tag = stamp.id >> kOriginShift;
  if (anchor || tag == kScheduledTag) return Origin::scheduled;
  return tag == kManualTag ? Origin::manual : Origin::unknown;
}

std::string id_text(uint64_t id) {
  char text[24];
  std::snprintf(text, sizeof text, "%016" PRIx64, id);
  return text;
}

std::string object_name(const Full& full) {
  std::string name = "full/" + full.cluster + "/" + stamp_text(full.stamp);
  if (const auto& anchor = full.anchor) {
    name += "-" + id_text(anchor->chain) + "-" + counter_text(anchor->sequence) + "-" +
            id_text(anchor->id);
  }
  return name;
}

std::string object_name(const ChainRecord& entry) {
  const Record& record = entry.record;
  std::string name = chain_position(entry.cluster, entry.chain, record.sequence) + "-" +
                     stamp_text(record.stamp) + "-" + id_text(record.parent);
  if (record.kind == Record::Kind::unchanged) name += ".unchanged";
  if (record.kind == Record::Kind::ended) name += ".ended";
  return name;
}

std::string object_name(const Piece& piece) {
  return "data/" + piece.cluster + "/" + stamp_text(piece.stamp) + "/" + counter_text(piece.number);
}

std::string partial_name(const Stamp& stamp) {
  return "partial/" + stamp_text(stamp);
}

std::string chain_directory(const std::string& cluster, uint64_t chain) {
  return "chains/" + cluster + "/" + id_text(chain) + "/";
}

std::string chain_position(const std::string& cluster, uint64_t chain, uint64_t sequence) {
  return chain_directory(cluster, chain) + counter_text(sequence);
}

std::optional<Full> parse_full_name(std::string_view name) {
  NameFields fields(name);
  Full full{fields.cluster(), fields.stamp(), std::nullopt};
  if (!fields.at_end()) {
    full.anchor = Anchor{fields.number(16), fields.number(10), fields.number(16)};
  }
  return if_canonical(std::move(full), name);
}

std::optional<ChainRecord> parse_record_name(std::string_view name) {
  NameFields fields(name);
  ChainRecord entry{
      fields.cluster(),
      fields.number(16),
      {fields.number(10), Record::Kind::increment, fields.stamp(), fields.number(16)}};
  const std::string_view suffix = fields.next();
  if (suffix == "unchanged") entry.record.kind = Record::Kind::unchanged;
  if (suffix == "ended") entry.record.kind = Record::Kind::ended;
  return if_canonical(std::move(entry), name);
}

std::optional<Piece> parse_piece_name(std::string_view name) {
  NameFields fields(name);
  return if_canonical(Piece{fields.cluster(), fields.stamp(), fields.number(10)}, name);
}

std::optional<Stamp> parse_partial_name(std::string_view name) {
  const Stamp stamp = NameFields(name).stamp();
  if (partial_name(stamp) != name) return std::nullopt;
  return stamp;
}

}  // namespace greyctl::backups
