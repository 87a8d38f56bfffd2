#include "repository/manifest.h"

#include <boost/json.hpp>

#include "repository/digest.h"
#include "repository/object_store.h"

namespace greyctl::backups {
namespace {

// Reads the fields of a JSON object, and remembers whether all were valid.
class DocumentFields {
 public:
  explicit DocumentFields(std::string_view text) {
    boost::json::error_code error;
    boost::json::value document = boost::json::parse(text, error);
    if (!error && document.is_object()) object_ = std::move(document.get_object());
  }

  bool ok() const { return ok_; }
  bool has(const char* name) const { return object_.contains(name); }

  uint64_t number(const char* name) {
    const boost::json::value& value = object_[name];
    if (value.is_int64() && value.get_int64() >= 0) return static_cast<uint64_t>(value.get_int64());
    ok_ = false;
    return 0;
  }

  std::string hex(const char* name, size_t digits) {
    const boost::json::string* text = object_[name].if_string();
    if (text != nullptr && is_hex(*text, digits)) return std::string(*text);
    ok_ = false;
    return "";
  }

 private:
  boost::json::object object_;
  bool ok_ = true;
};

}  // namespace

std::string encode(const Descriptor& descriptor) {
  boost::json::object document{{"format", descriptor.format}, {"id", descriptor.id}};
  if (!descriptor.key_check.empty()) document["key_check"] = descriptor.key_check;
  return boost::json::serialize(document) + "\n";
}

std::string encode(const Manifest& manifest) {
  boost::json::object document{{"point", manifest.point},   {"keys", manifest.keys},
                               {"bytes", manifest.bytes},   {"pieces", manifest.pieces},
                               {"sha256", manifest.sha256}, {"interval_ms", manifest.interval_ms}};
  if (manifest.awaits_base) document["awaits_base"] = true;
  return boost::json::serialize(document) + "\n" + manifest.tail;
}

std::optional<Descriptor> parse_descriptor(std::string_view text) {
  DocumentFields fields(text);
  Descriptor descriptor;
  descriptor.format = fields.number("format");
  if (descriptor.format == kRepositoryFormat) {
    descriptor.id = fields.hex("id", 32);
    if (fields.has("key_check")) descriptor.key_check = fields.hex("key_check", 64);
  }
  if (!fields.ok()) return std::nullopt;
  return descriptor;
}

std::optional<Manifest> parse_manifest(std::string_view payload) {
  const size_t line_end = payload.find('\n');
  if (line_end == std::string_view::npos) return std::nullopt;
  DocumentFields fields(payload.substr(0, line_end));
  Manifest manifest{.point = fields.hex("point", 32),
                    .keys = fields.number("keys"),
                    .bytes = fields.number("bytes"),
                    .pieces = fields.number("pieces"),
                    .sha256 = fields.hex("sha256", 2 * kSha256Bytes),
                    .interval_ms = fields.number("interval_ms"),
                    .tail = std::string(payload.substr(line_end + 1)),
                    .awaits_base = fields.has("awaits_base")};
  if (!fields.ok() || manifest.tail.size() > manifest.bytes) return std::nullopt;
  const uint64_t in_pieces = manifest.bytes - manifest.tail.size();
  if (manifest.pieces != (in_pieces + kPieceBytes - 1) / kPieceBytes) return std::nullopt;
  return manifest;
}

}  // namespace greyctl::backups
