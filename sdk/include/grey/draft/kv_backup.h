// The include path before SDK 1.1, which made this header stable.
#ifndef GREY_DRAFT_KV_BACKUP_H_
#define GREY_DRAFT_KV_BACKUP_H_

#include "grey/kv_backup.h"

#endif  // GREY_DRAFT_KV_BACKUP_H_
