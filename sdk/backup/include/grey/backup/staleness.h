// Explains to an operator what a stale backup may lack.
#ifndef GREY_BACKUP_STALENESS_H_
#define GREY_BACKUP_STALENESS_H_

#include <string>
#include <string_view>
#include <vector>

#include "grey/backup/format.h"

namespace grey::backup {

// Complete sentences, the most serious first, in printable ASCII. Lists are shortened.
std::vector<std::string> stale_warnings(const Staleness& staleness);

// Its id, shard and key, in printable ASCII.
std::string transaction_text(const PartialTransaction& transaction);

// The key in quotes, shortened if it is long. Unusual bytes are percent-encoded, because greyctl
// would escape the backslashes in a message again.
std::string quoted_key(std::string_view key);

}  // namespace grey::backup

#endif  // GREY_BACKUP_STALENESS_H_
