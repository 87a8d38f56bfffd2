// The routes below /v1/snapshot: full backups, and the chains of continuous backup.
#ifndef GREY_PLUGINS_API_HTTP_BACKUP_ROUTES_H_
#define GREY_PLUGINS_API_HTTP_BACKUP_ROUTES_H_

#include "call.h"

namespace grey::http {

ExchangePtr take_backup(Call& call);
ExchangePtr advance_chain(Call& call);
ExchangePtr close_chain(Call& call);

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_BACKUP_ROUTES_H_
