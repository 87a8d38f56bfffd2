// A backup as a source for kv import.
#ifndef GREY_CLI_IMPORT_BACKUP_RECORDS_H_
#define GREY_CLI_IMPORT_BACKUP_RECORDS_H_

#include "import/record.h"

namespace greyctl {

// Passes on the keys as they are read, so they are verified only when it returns. Throws FileError.
ImportNotes read_backup_records(const ByteSource& source, const RecordSink& sink);

}  // namespace greyctl

#endif  // GREY_CLI_IMPORT_BACKUP_RECORDS_H_
