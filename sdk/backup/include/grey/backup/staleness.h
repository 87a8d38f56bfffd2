// Explains to an operator what a stale backup may lack.
#ifndef GREY_BACKUP_STALENESS_H_
#define GREY_BACKUP_STALENESS_H_

#include <string>
#include <vector>

#include "grey/backup/format.h"

namespace grey::backup {

// Complete sentences, the most serious first, together well below 800 bytes of printable ASCII.
std::vector<std::string> stale_warnings(const Staleness& staleness);

}  // namespace grey::backup

#endif  // GREY_BACKUP_STALENESS_H_
