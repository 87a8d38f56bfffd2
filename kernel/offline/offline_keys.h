// The keys of an encrypted data directory, for fsck and repair.
#ifndef GREY_KERNEL_OFFLINE_OFFLINE_KEYS_H_
#define GREY_KERNEL_OFFLINE_OFFLINE_KEYS_H_

#include <string>

#include "daemon/data_dir.h"
#include "offline/examination.h"
#include "offline/offline_run.h"

namespace greyd {

// Afterwards, `job.encryption` has keys exactly if the directory is encrypted: only a start or a
// restore enables encryption. Changes nothing. Returns an error message, or nothing. Blocking.
std::string load_keys(const OfflineJob& job, const DataDir& data_dir);

// Reports a copy of the key ring that is missing, corrupt or out of date.
void examine_key_ring(const OfflineJob& job, Examination* examination);

}  // namespace greyd

#endif  // GREY_KERNEL_OFFLINE_OFFLINE_KEYS_H_
