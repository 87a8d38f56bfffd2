// The import of a backup, or with --prefix, --into, --if-absent or --replace.
#ifndef GREY_CLI_IMPORT_STAGED_IMPORT_H_
#define GREY_CLI_IMPORT_STAGED_IMPORT_H_

#include <string>

#include "context.h"
#include "import/conditional_writer.h"
#include "import/import_options.h"
#include "import/import_report.h"
#include "import/import_source.h"
#include "import/record_filter.h"

namespace greyctl {

// Verifies the whole input, checks that the cluster would accept it, writes the keys that differ,
// and only then deletes. Throws Failure, with what was done until then.
ImportCounts run_staged_import(Context& context, const ImportOptions& options, ImportSource& source,
                               RecordFilter& filter, ImportReport& report);

// "Added 3 keys, changed 2, deleted 1, left 10 unchanged", or "Would add 3 keys, ...".
std::string import_counts_text(const ImportCounts& counts, bool is_dry_run);

}  // namespace greyctl

#endif  // GREY_CLI_IMPORT_STAGED_IMPORT_H_
