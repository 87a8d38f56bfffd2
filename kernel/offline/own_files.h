// The two files of a data directory that the kernel itself cannot do without: FORMAT and identity.
#ifndef GREY_KERNEL_OFFLINE_OWN_FILES_H_
#define GREY_KERNEL_OFFLINE_OWN_FILES_H_

#include <string>

#include "daemon/data_dir.h"
#include "daemon/identity_file.h"
#include "grey/maintenance.h"
#include "offline/examination.h"
#include "offline/offline_run.h"

namespace greyd {

// What is to be written where a file is not good; empty: nothing.
struct OwnFiles {
  std::string format;
  std::string identity;
  StoredIdentity owner;  // whom the directory belongs to, as far as anything in it says
};

// Whom the file `identity` names; nobody when it cannot be read.
StoredIdentity read_owner(const DataDir& data_dir);

// Empty, or why the directory is none of greyd's, and not even to be locked.
std::string foreign_directory(const OfflineJob& job);

// The content of a FORMAT file that a repair or a restore writes.
std::string new_format(const OfflineJob& job);

// Looks at FORMAT. Empty, or why nothing can be said of the directory, such as that it is of a
// newer version.
std::string examine_format(const OfflineJob& job, const DataDir& data_dir, Examination* examination,
                           OwnFiles* files);

// Looks at the identity, and asks `record` and `log`, which may be null, who the node is if it does
// not say that or says otherwise.
void examine_identity(const OfflineJob& job, const DataDir& data_dir, grey::ClusterRecord* record,
                      grey::LogRecord* log, Examination* examination, OwnFiles* files);

// Writes what is to be written. Empty, or why it failed.
std::string mend_own_files(const DataDir& data_dir, const OwnFiles& files,
                           Examination* examination);

}  // namespace greyd

#endif  // GREY_KERNEL_OFFLINE_OWN_FILES_H_
