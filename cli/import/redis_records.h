// A running Redis server as a source for kv import.
#ifndef GREY_CLI_IMPORT_REDIS_RECORDS_H_
#define GREY_CLI_IMPORT_REDIS_RECORDS_H_

#include "import/record.h"
#include "import/redis_url.h"

namespace greyctl {

// Passes the strings with `prefix` in one database to `sink`, with their remaining TTLs, and skips
// other types. Only reads from the server. SCAN may return a key twice. Throws SourceError.
ImportNotes read_redis_records(const RedisUrl& url, const std::string& prefix,
                               const RecordSink& sink, const InvalidRecordSink& skip_invalid);

}  // namespace greyctl

#endif  // GREY_CLI_IMPORT_REDIS_RECORDS_H_
