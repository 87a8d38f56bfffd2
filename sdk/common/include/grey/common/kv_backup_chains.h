// The include path before SDK 1.2.
#ifndef GREY_COMMON_KV_BACKUP_CHAINS_H_
#define GREY_COMMON_KV_BACKUP_CHAINS_H_

#include "grey/kv_backup_chains.h"

#endif  // GREY_COMMON_KV_BACKUP_CHAINS_H_
