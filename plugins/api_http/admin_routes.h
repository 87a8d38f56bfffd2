// The handlers of the routes for health, the cluster and access control (route_table.h).
#ifndef GREY_PLUGINS_API_HTTP_ADMIN_ROUTES_H_
#define GREY_PLUGINS_API_HTTP_ADMIN_ROUTES_H_

#include <boost/json/object.hpp>

#include "call.h"

namespace grey::http {

// Calls the route's operation in the service.
ExchangePtr act_with(Call& call, const boost::json::object& arguments);

ExchangePtr report_alive(Call& call);
ExchangePtr report_readiness(Call& call);
ExchangePtr report_version(Call& call);
ExchangePtr list_plugins(Call& call);

// These call the route's operation in the service.
ExchangePtr get_document(Call& call);
ExchangePtr act_on_body(Call& call);
ExchangePtr act_without_arguments(Call& call);
ExchangePtr act_on_name(Call& call);
ExchangePtr preview_action(Call& call);
ExchangePtr act_on_job(Call& call);
ExchangePtr remove_member(Call& call);
ExchangePtr revoke_grant(Call& call);
ExchangePtr delete_quota(Call& call);
ExchangePtr read_audit_log(Call& call);

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_ADMIN_ROUTES_H_
