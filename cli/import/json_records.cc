#include "import/json_records.h"

#include <algorithm>
#include <utility>

#include "duration.h"
#include "encoding.h"
#include "grey/common/base64.h"
#include "import/json_stream.h"

namespace greyctl {
namespace {

namespace json = boost::json;

constexpr std::string_view kUtf8Bom = "\xEF\xBB\xBF";

// Limits on the leading etcd records without a value that are held back.
constexpr size_t kMostHeldRecords = 10'000;
constexpr size_t kMostHeldKeyBytes = 4 << 20;

// Null if the field is absent or null.
const json::string* record_text(const json::object& fields, const std::string& name) {
  const json::value* value = fields.if_contains(name);
  if (value == nullptr || value->is_null()) return nullptr;
  if (!value->is_string()) throw SourceError("\"" + name + "\" must be a string");
  return &value->get_string();
}

std::optional<std::string> record_base64(const json::object& fields, const std::string& name) {
  const json::string* text = record_text(fields, name);
  if (text == nullptr) return std::nullopt;
  auto bytes = grey::from_base64({text->data(), text->size()});
  if (!bytes) throw SourceError("\"" + name + "\" is not valid base64");
  return bytes;
}

// Exactly one of NAME and NAME_base64.
std::string record_bytes(const json::object& fields, const std::string& name) {
  const json::string* text = record_text(fields, name);
  std::optional<std::string> decoded = record_base64(fields, name + "_base64");
  if (text != nullptr && decoded) {
    throw SourceError("the record has both \"" + name + "\" and \"" + name + "_base64\"");
  }
  if (text == nullptr && !decoded) throw SourceError("\"" + name + "\" is missing");
  return decoded ? std::move(*decoded) : std::string(*text);
}

bool has_nonzero(const json::object& fields, const char* name) {
  const json::value* value = fields.if_contains(name);
  return value != nullptr && *value != 0 && *value != "0";
}

ImportRecord grey_record(const json::object& fields) {
  constexpr std::string_view kKnown[] = {"key",          "key_base64", "value",
                                         "value_base64", "ttl",        "revision"};
  for (const auto& each : fields) {
    const std::string_view name = each.key();
    if (std::ranges::find(kKnown, name) != std::end(kKnown)) continue;
    throw SourceError("unknown field \"" + escape_for_display(name.substr(0, 64)) +
                      "\"; a record has key, value and optionally ttl");
  }
  ImportRecord record;
  record.is_from_grey = true;
  record.key = record_bytes(fields, "key");
  record.value = record_bytes(fields, "value");
  if (const json::value* ttl = fields.if_contains("ttl"); ttl != nullptr && !ttl->is_null()) {
    const auto duration = ttl->is_string() ? parse_duration(ttl->get_string()) : std::nullopt;
    if (!duration || duration->count() == 0) {
      throw SourceError(R"("ttl" must be a positive duration of at most 100 years, like "30s")");
    }
    record.ttl_ms = static_cast<uint64_t>(duration->count());
  }
  return record;
}

ImportFormat detect_format(std::string_view start) {
  if (start.starts_with('[')) return ImportFormat::consul;
  if (!start.starts_with('{')) return ImportFormat::jsonl;
  start.remove_prefix(std::min(start.find('"'), start.size()));
  for (const char* name : {"\"header\"", "\"kvs\"", "\"count\"", "\"more\""}) {
    if (start.starts_with(name)) return ImportFormat::etcd;
  }
  return start.starts_with("\"items\"") ? ImportFormat::scan : ImportFormat::jsonl;
}

void reject_other_encodings(std::string_view start) {
  if (start.starts_with("\x1F\x8B") || start.starts_with("\x28\xB5\x2F\xFD")) {
    throw SourceError("the input is compressed; decompress it into a pipe");
  }
  if (start.starts_with("\xFF\xFE") || start.starts_with("\xFE\xFF") ||
      (start.size() >= 2 && (start[0] == '\0') != (start[1] == '\0'))) {
    throw SourceError("the input is not UTF-8; if it is UTF-16, convert it with iconv -f UTF-16");
  }
}

class RecordReader {
 public:
  RecordReader(ByteSource source, ImportFormat format, const RecordSink& sink)
      : stream_(std::move(source)),
        format_(format),
        is_detected_(format == ImportFormat::detect),
        sink_(sink) {}

  // Concatenated files are read one after the other, and each may have a byte order mark.
  void read() {
    reject_other_encodings(stream_.peek());
    stream_.accept(kUtf8Bom);
    if (is_detected_) format_ = detect_format(stream_.peek());
    if (format_ != ImportFormat::jsonl && stream_.at_end()) throw SourceError("the input is empty");
    for (; !stream_.at_end(); stream_.accept(kUtf8Bom)) {
      if (format_ == ImportFormat::jsonl) {
        read_record();
      } else if (format_ == ImportFormat::consul) {
        read_list();
      } else {
        read_response();
      }
    }
    if (!held_.empty()) reject_keys_only();
  }

  // Of the record being read, or else of the next byte.
  std::string position() const {
    return position_.empty() ? "line " + std::to_string(stream_.line()) : position_;
  }

  ImportNotes notes() const {
    ImportNotes notes;
    const auto warn = [&notes](uint64_t count, const std::string& what) {
      if (count > 0) notes.warnings.push_back(what + ": " + std::to_string(count));
    };
    if (leased_ > 0) {
      notes.warnings.push_back(std::to_string(leased_) +
                               (leased_ == 1 ? " leased key" : " leased keys") +
                               " will not expire, because etcd's output has no lease times");
    }
    if (has_groups_) {
      notes.warnings.emplace_back(
          "the keys under the listing's \"prefixes\" are not in the input; scan without "
          "--separator, or use kv export");
    }
    warn(flagged_, "Grey does not store Consul's flags; keys that had flags");
    if (format_ == ImportFormat::etcd && !has_values_) {
      warn(records_, "no record has a value, as with etcdctl --keys-only; keys with empty values");
    }
    if (records_ == 0) notes.warnings.emplace_back("the input has no records");
    if (is_partial_) notes.warnings.emplace_back("the input is only one page of a longer listing");
    return notes;
  }

 private:
  // An object with the records in one of its fields. etcd omits that field if there are none.
  void read_response() {
    const bool is_etcd = format_ == ImportFormat::etcd;
    const char* const list = is_etcd ? "kvs" : "items";
    bool is_recognized = false;
    stream_.expect("{");
    do {
      const json::value name = stream_.value();
      if (!name.is_string()) throw SourceError("expected a field name");
      stream_.expect(":");
      is_recognized = is_recognized || name == list || (is_etcd && name == "header");
      if (name == list) {
        read_list();
      } else if (const json::value value = stream_.value(); name == "more" || name == "next") {
        is_partial_ = value != false;
      } else if (name == "prefixes" || name == "prefixes_base64") {
        has_groups_ = has_groups_ || (value.is_array() && !value.get_array().empty());
      }
    } while (stream_.accept(","));
    stream_.expect("}");
    if (!is_recognized) throw SourceError(std::string("the document has no \"") + list + "\"");
  }

  void read_list() {
    stream_.expect("[");
    if (stream_.accept("]")) return;
    do {
      read_record();
    } while (stream_.accept(","));
    stream_.expect("]");
  }

  void read_record() {
    const bool is_object = stream_.peek().starts_with('{');
    position_ = position();
    ++records_;
    if (format_ != ImportFormat::jsonl) position_ += ", record " + std::to_string(records_);
    if (!is_object && !stream_.at_end()) {
      throw SourceError(R"(expected a JSON object like {"key":"a","value":"1"})");
    }
    const json::value value = stream_.value();
    const bool is_foreign = format_ == ImportFormat::etcd || format_ == ImportFormat::consul;
    ImportRecord record =
        is_foreign ? foreign_record(value.get_object()) : grey_record(value.get_object());
    if (record.key.empty()) throw SourceError("the key is missing or empty");
    record.position = std::exchange(position_, {});
    if (is_detected_ && format_ == ImportFormat::etcd && !has_values_) {
      return hold(std::move(record));
    }
    for (ImportRecord& held : std::exchange(held_, {})) sink_(std::move(held));
    sink_(std::move(record));
  }

  // The output of etcdctl --keys-only looks like keys with empty values, and would erase the real
  // ones. Only a later record with a value tells the two apart.
  void hold(ImportRecord record) {
    held_key_bytes_ += record.key.size();
    held_.push_back(std::move(record));
    if (held_.size() > kMostHeldRecords || held_key_bytes_ > kMostHeldKeyBytes) reject_keys_only();
  }

  [[noreturn]] static void reject_keys_only() {
    throw SourceError(
        "no record up to here has a value, as with etcdctl --keys-only. Export the values too, or "
        "pass --format etcd to write empty values");
  }

  // Both etcd and Consul encode values in base64 and may omit an empty one.
  ImportRecord foreign_record(const json::object& fields) {
    ImportRecord record;
    if (format_ == ImportFormat::etcd) {
      record.key = record_base64(fields, "key").value_or("");
      leased_ += has_nonzero(fields, "lease");
    } else {
      // Plain values such as "test" are valid base64, so another list must not pass for Consul's.
      if (is_detected_ && !fields.contains("flags")) {
        throw SourceError(
            "this list has no \"flags\", unlike a Consul export. Pass --format consul if its "
            "values are base64, or else convert it to JSON Lines with jq -c '.[]'");
      }
      if (const json::string* key = record_text(fields, "key")) record.key = *key;
      flagged_ += has_nonzero(fields, "flags");
    }
    record.value = record_base64(fields, "value").value_or("");
    has_values_ = has_values_ || !record.value.empty();
    return record;
  }

  JsonStream stream_;
  ImportFormat format_;
  const bool is_detected_;
  const RecordSink& sink_;
  std::string position_;  // Empty between records.
  std::vector<ImportRecord> held_;
  size_t held_key_bytes_ = 0;
  uint64_t records_ = 0;
  uint64_t leased_ = 0;
  uint64_t flagged_ = 0;
  bool has_values_ = false;
  bool has_groups_ = false;
  bool is_partial_ = false;
};

}  // namespace

std::optional<ImportFormat> parse_import_format(std::string_view name) {
  if (name == "auto") return ImportFormat::detect;
  if (name == "jsonl") return ImportFormat::jsonl;
  if (name == "scan") return ImportFormat::scan;
  if (name == "etcd") return ImportFormat::etcd;
  if (name == "consul") return ImportFormat::consul;
  return std::nullopt;
}

ImportNotes read_json_records(ByteSource source, ImportFormat format, const RecordSink& sink) {
  RecordReader reader(std::move(source), format, sink);
  try {
    reader.read();
  } catch (const SourceError& error) {
    throw SourceError(reader.position() + ": " + error.what());
  }
  return reader.notes();
}

}  // namespace greyctl
