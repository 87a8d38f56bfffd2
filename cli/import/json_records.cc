#include "import/json_records.h"

#include <algorithm>
#include <utility>

#include "duration.h"
#include "encoding.h"
#include "grey/common/base64.h"
#include "import/file_type.h"
#include "import/json_stream.h"
#include "import/utf16.h"

namespace greyctl {
namespace {

namespace json = boost::json;

constexpr char kNotARecord[] = R"(expected a JSON object like {"key":"a","value":"1"})";

// Limits on the leading etcd records without a value that are held back.
constexpr size_t kMostHeldRecords = 10'000;
constexpr size_t kMostHeldKeyBytes = 4 << 20;

// Null if the field is absent or null.
const json::string* record_string(const json::object& fields, const std::string& name) {
  const json::value* value = fields.if_contains(name);
  if (value == nullptr || value->is_null()) return nullptr;
  if (!value->is_string()) throw SourceError("\"" + name + "\" must be a string");
  return &value->get_string();
}

std::optional<std::string> record_base64(const json::object& fields, const std::string& name) {
  const json::string* text = record_string(fields, name);
  if (text == nullptr) return std::nullopt;
  auto bytes = grey::from_base64({text->data(), text->size()});
  if (!bytes) throw SourceError("\"" + name + "\" is not valid base64");
  return bytes;
}

// Exactly one of NAME and NAME_base64.
std::string record_bytes(const json::object& fields, const std::string& name) {
  const json::string* text = record_string(fields, name);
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

// A list stays undetected until its first record.
ImportFormat detect_format(std::string_view start) {
  if (start.starts_with('[')) return ImportFormat::detect;
  if (!start.starts_with('{')) return ImportFormat::jsonl;
  start.remove_prefix(std::min(start.find('"'), start.size()));
  for (const char* name : {"\"header\"", "\"kvs\"", "\"count\"", "\"more\""}) {
    if (start.starts_with(name)) return ImportFormat::etcd;
  }
  return start.starts_with("\"items\"") ? ImportFormat::scan : ImportFormat::jsonl;
}

// The format that only these fields occur in, if any.
std::optional<ImportFormat> format_of_fields(const json::object& fields) {
  const auto has_any = [&fields](std::initializer_list<const char*> names) {
    return std::ranges::any_of(names,
                               [&fields](const char* name) { return fields.contains(name); });
  };
  if (has_any({"create_revision", "mod_revision"})) return ImportFormat::etcd;
  if (has_any({"flags", "Flags", "ModifyIndex"})) return ImportFormat::consul;
  if (has_any({"key_base64", "value_base64", "revision", "ttl"})) return ImportFormat::jsonl;
  return std::nullopt;
}

// Plain text such as "test" is valid base64, so the encoding cannot be guessed from the content.
ImportFormat detect_list_format(const json::object& first) {
  if (const auto format = format_of_fields(first)) return *format;
  throw SourceError(
      "this list has no \"flags\" or revisions that identify its source. Pass --format jsonl if "
      "its keys and values are plain text, --format consul if only the values are base64, or "
      "--format etcd if both are");
}

class RecordReader {
 public:
  RecordReader(ByteSource source, ImportFormat format, const RecordSink& sink,
               const InvalidRecordSink& skip_invalid)
      : stream_(std::move(source)),
        format_(format),
        is_detected_(format == ImportFormat::detect),
        sink_(sink),
        skip_invalid_(skip_invalid) {}

  // Concatenated files are read one after the other, and each may have a byte order mark.
  void read() {
    stream_.accept(kUtf8Bom);
    if (is_detected_) format_ = detect_format(stream_.peek());
    is_list_ = stream_.peek().starts_with('[');
    if (format_ != ImportFormat::jsonl && stream_.at_end()) throw SourceError("the input is empty");
    for (; !stream_.at_end(); stream_.accept(kUtf8Bom)) {
      if (is_list_ || format_ == ImportFormat::consul) {
        read_list();
      } else if (format_ == ImportFormat::jsonl) {
        read_record();
      } else {
        read_response();
      }
    }
    if (!held_.empty()) reject_keys_only();
    if (records_ > 0 && invalid_ == records_) throw FileError("has no valid record");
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
      notes.gap = "it is a listing without the keys under its \"prefixes\"";
    }
    warn(flagged_, "Grey does not store Consul's flags; keys that had flags");
    if (format_ == ImportFormat::etcd && !has_values_) {
      warn(records_, "no record has a value, as with etcdctl --keys-only; keys with empty values");
    }
    if (records_ == 0) notes.warnings.emplace_back("the input has no records");
    if (is_partial_) {
      notes.warnings.emplace_back("the input is only one page of a longer listing");
      notes.gap = "it is only one page of a longer listing";
    }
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
        is_partial_ = is_partial_ || value != false;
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
    position_ = position();
    ++records_;
    const bool is_line = format_ == ImportFormat::jsonl && !is_list_;
    if (!is_line) position_ += ", record " + std::to_string(records_);
    const std::optional<json::value> value = is_line ? read_line() : std::optional(stream_.value());
    if (!value) return;
    const json::object* fields = value->if_object();
    if (fields != nullptr && fields->size() == 1 && fields->contains("error")) {
      throw SourceError("the command that wrote this input failed, so it is incomplete");
    }
    if (format_ == ImportFormat::detect && fields != nullptr) format_ = detect_list_format(*fields);
    ImportRecord record;
    try {
      if (fields == nullptr) throw SourceError(kNotARecord);
      const bool is_foreign = format_ == ImportFormat::etcd || format_ == ImportFormat::consul;
      record = is_foreign ? foreign_record(*fields) : grey_record(*fields);
      if (record.key.empty()) throw SourceError("the key is missing or empty");
    } catch (const SourceError& error) {
      if (!skip_invalid_) throw;
      return skip(error);
    }
    record.position = std::exchange(position_, {});
    if (is_detected_ && format_ == ImportFormat::etcd && !has_values_) {
      return hold(std::move(record));
    }
    for (ImportRecord& held : std::exchange(held_, {})) sink_(std::move(held));
    sink_(std::move(record));
  }

  // Null if the line is skipped. A skipped line must not swallow the next one, so a record may then
  // span lines only if it is pretty-printed.
  std::optional<json::value> read_line() {
    const std::string_view start = stream_.peek();
    const bool may_skip = skip_invalid_ && !start.starts_with("{\n") && !start.starts_with("{\r");
    try {
      if (!start.starts_with('{')) throw SourceError(kNotARecord);
      return may_skip ? stream_.value_in_line() : stream_.value();
    } catch (const SourceError& error) {
      if (!may_skip) throw;
      stream_.skip_line();
      skip(error);
      return std::nullopt;
    }
  }

  void skip(const SourceError& error) {
    ++invalid_;
    skip_invalid_(std::exchange(position_, {}) + ": " + error.what());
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
    if (format_of_fields(fields).value_or(format_) != format_) {
      throw SourceError(std::string("the record's fields are not those of ") +
                        (format_ == ImportFormat::etcd ? "etcd" : "Consul") +
                        (is_detected_ ? "" : "; omit --format"));
    }
    // Consul's HTTP API capitalizes the names.
    const auto name = [&fields](const char* capitalized, const char* usual) {
      return fields.contains(capitalized) ? capitalized : usual;
    };
    ImportRecord record;
    if (format_ == ImportFormat::etcd) {
      record.key = record_base64(fields, "key").value_or("");
      leased_ += has_nonzero(fields, "lease");
    } else {
      const json::string* key = record_string(fields, name("Key", "key"));
      if (key != nullptr) record.key = *key;
      flagged_ += has_nonzero(fields, name("Flags", "flags"));
    }
    record.value = record_base64(fields, name("Value", "value")).value_or("");
    has_values_ = has_values_ || !record.value.empty();
    return record;
  }

  JsonStream stream_;
  ImportFormat format_;
  const bool is_detected_;
  const RecordSink& sink_;
  const InvalidRecordSink& skip_invalid_;
  bool is_list_ = false;
  std::string position_;  // Empty between records.
  std::vector<ImportRecord> held_;
  size_t held_key_bytes_ = 0;
  uint64_t records_ = 0;
  uint64_t invalid_ = 0;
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

ImportNotes read_json_records(ByteSource source, ImportFormat format, const RecordSink& sink,
                              const InvalidRecordSink& skip_invalid) {
  source = decode_if_utf16(std::move(source));
  reject_foreign_file(peek_bytes(&source, kFileHeadBytes));
  RecordReader reader(std::move(source), format, sink, skip_invalid);
  try {
    reader.read();
  } catch (const FileError&) {
    throw;
  } catch (const SourceError& error) {
    throw SourceError(reader.position() + ": " + error.what());
  }
  return reader.notes();
}

}  // namespace greyctl
