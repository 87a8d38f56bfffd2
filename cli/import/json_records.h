// The file formats of kv import.
#ifndef GREY_CLI_IMPORT_JSON_RECORDS_H_
#define GREY_CLI_IMPORT_JSON_RECORDS_H_

#include <optional>
#include <string_view>

#include "import/record.h"

namespace greyctl {

enum class ImportFormat {
  detect,
  jsonl,   // kv export
  scan,    // kv scan -o json
  etcd,    // etcdctl get -w json
  consul,  // consul kv export, or GET /v1/kv/?recurse
};

// Null for an unknown name.
std::optional<ImportFormat> parse_import_format(std::string_view name);

// Passes each record to `sink` as soon as it is read. Throws SourceError, with a message that
// begins with the line, at the first bad record. With `detect`, leading etcd records without a
// value are held back until one has a value; it is an error if none does within a limit.
//
// With `skip_invalid` it continues after a bad record, unless the JSON around it is broken or no
// record is valid. The text may be UTF-8 or UTF-16; other types of file cause a FileError.
ImportNotes read_json_records(ByteSource source, ImportFormat format, const RecordSink& sink,
                              const InvalidRecordSink& skip_invalid = {});

// The last line of an export to standard output that has failed. The import then fails too.
inline constexpr char kFailedExportLine[] = R"({"error":"the export is incomplete"})";

}  // namespace greyctl

#endif  // GREY_CLI_IMPORT_JSON_RECORDS_H_
