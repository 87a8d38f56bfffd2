// The handlers of the routes that read and write keys (route_table.h).
#ifndef GREY_PLUGINS_API_HTTP_KEY_ROUTES_H_
#define GREY_PLUGINS_API_HTTP_KEY_ROUTES_H_

#include "call.h"

namespace grey::http {

ExchangePtr get_key(Call& call);
ExchangePtr put_key(Call& call);
ExchangePtr delete_key(Call& call);
ExchangePtr list_keys(Call& call);
ExchangePtr delete_prefix(Call& call);
ExchangePtr run_batch(Call& call);
ExchangePtr run_txn(Call& call);

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_KEY_ROUTES_H_
