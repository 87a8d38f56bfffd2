#include <boost/json/object.hpp>
#include <string>
#include <utility>

#include "change.h"
#include "context.h"
#include "json_view.h"
#include "verbs/access_api.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

// Standard output has only the secret, so that it can be redirected to a token file.
void print_rotated_token(Context& context, const boost::json::value& response) {
  print_token_secret(context, response);
  context.out().flush();
  const std::string overlap_end = time_field(response, "overlap_ends_at_ms");
  context.err() << (overlap_end.empty() ? "The old secret no longer works."
                                        : "The old secret works until " + overlap_end + ".");
  const std::string expiry = time_field(response, "expires_at_ms");
  if (!expiry.empty()) context.err() << " The token expires at " << expiry << '.';
  context.err() << '\n';
}

int access_token_rotate(Context& context) {
  boost::json::object body;
  body["name"] = checked_rule_text(context.values()[0], "the token name");
  for (const std::string flag : {"overlap", "ttl"}) {
    if (const auto text = context.flag(flag)) body[flag] = checked_rule_text(*text, "--" + flag);
  }
  if (!approve(context, {"replace the secret of the token " + context.values()[0],
                         "access/tokens/rotate", body}))
    return kDone;
  return call_access_api(
      context,
      {.method = "POST", .path = "rotate-token", .body = std::move(body), .on_404 = Missing::thing},
      print_rotated_token);
}

}  // namespace

Command access_token_rotate_command() {
  return {
      .words = {"access", "token", "rotate"},
      .arguments = "NAME",
      .min_arguments = 1,
      .max_arguments = 1,
      .choices = {.listed = &kTokenNames},
      .summary = "Give a token a new secret and print it",
      .details =
          "The token keeps its identity and roles, so its leases and locks continue. The old\n"
          "secret works until the overlap ends, also on open connections. Replace the clients'\n"
          "token files before then: a running greyctl reads its file again by itself.\n"
          "Another rotation can shorten an earlier overlap, but never extends it.\n"
          "Exits 4 if the token does not exist. Requires feature level 4.",
      .flags = {{.name = "overlap",
                 .value = "TIME",
                 .help = "how long the old secret still works, 0 to 90d (default: 1h)"},
                {.name = "ttl",
                 .value = "TIME",
                 .help = "expire the token after TIME, such as 90d (default: keep\n"
                         "its expiry time)"}},
      .examples = {{"greyctl access token rotate shop-1 > new.token && mv new.token shop.token",
                    "replace a token file (run umask 077 first)"},
                   {"greyctl access token rotate shop-1 --overlap 0",
                    "stop a leaked secret immediately"}},
      .run = access_token_rotate};
}

}  // namespace greyctl
