#include "change.h"
#include "context.h"
#include "coordination/lease.h"
#include "json_view.h"
#include "table.h"
#include "verbs/key_preview.h"
#include "verbs/kv_conditions.h"
#include "verbs/lease_list.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

HttpResponse call_existing_lease(Context& context, const char* method) {
  const std::string id = checked_lease_id(context.values()[0]);
  Api& api = context.api();
  std::optional<HttpResponse> response;
  api.retry([&] { response = call_lease(api, method, id); });
  if (!response) throw no_such_lease(id);
  return *response;
}

void print_lease(const Context& context, const HttpResponse& response) {
  if (context.json()) return context.print_verbatim(response.body);
  const boost::json::value document = parse_document(response.body);
  FieldList fields;
  fields.add("Lease", field(document, "lease"));
  fields.add("TTL", ttl_field(document));
  fields.add("Remaining", remaining_field(document));
  fields.add("Owner", field(document, "owner"));
  fields.print(context.out(), context.colour());
}

int lease_grant(Context& context) {
  const auto text = context.flag("ttl");
  if (!text) throw Failure(kUsage, "--ttl is required, such as --ttl 15s");
  const auto ttl = parse_lease_ttl(*text);
  const auto near = context.flag("near");
  const std::string near_key = near ? checked_key(*near) : "";
  const auto check = [&] {
    check_lease_permission(context);
    return true;
  };
  if (!approve(context, "create a lease", check)) return kDone;
  Api& api = context.api();
  HttpResponse response;
  api.retry([&] { response = grant_lease(api, ttl, near_key); });
  if (context.json()) {
    context.print_verbatim(response.body);
  } else {
    context.out() << lease_of(response, boot_time()).id << '\n';
  }
  return kDone;
}

bool approve_lease_change(Context& context, const std::string& description) {
  return approve(context, description, [&] {
    call_existing_lease(context, "GET");
    return true;
  });
}

int lease_keep_alive(Context& context) {
  if (!approve_lease_change(context, "renew the lease")) return kDone;
  const BootTime sent = boot_time();
  const HttpResponse response = call_existing_lease(context, "POST");
  if (context.has("once")) {
    print_lease(context, response);
    return kDone;
  }
  const Lease lease = lease_of(response, sent);
  LeaseRenewer(context.api(), lease).run([](BootTime) {});
  throw no_such_lease(lease.id);
}

int lease_revoke(Context& context) {
  if (!approve_lease_change(context, "end the lease and delete its keys")) return kDone;
  const std::string id = checked_lease_id(context.values()[0]);
  Api& api = context.api();
  bool is_revoked = false;
  api.retry([&] {
    try {
      if (call_lease(api, "DELETE", id)) is_revoked = true;
    } catch (const Failure& failure) {
      // If the next attempt finds no lease, it may be this one that has ended it.
      if (failure.is_uncertain()) is_revoked = true;
      throw;
    }
  });
  if (!is_revoked) throw no_such_lease(id);
  return kDone;
}

int lease_show(Context& context) {
  const HttpResponse response = call_existing_lease(context, "GET");
  if (!context.has("with-keys")) {
    print_lease(context, response);
    return kDone;
  }
  if (!context.json()) {
    print_lease(context, response);
    context.out() << '\n';
  }
  print_lease_keys(context, parse_document(response.body));
  return kDone;
}

}  // namespace

Command lease_grant_command() {
  return {.words = {"lease", "grant"},
          .arguments = "",
          .summary = "Create a lease and print its ID",
          .details =
              "Attach keys with kv put --lease. They are deleted when the lease is revoked, or\n"
              "when its TTL passes without a keep-alive.",
          .flags = {{.name = "ttl", .value = "TIME", .help = "1s to 24h; required"},
                    {.name = "near",
                     .value = "KEY",
                     .help = "store the lease in this key's shard, so that keys there\n"
                             "depend on no other shard"}},
          .examples = {{"greyctl lease grant --ttl 15s", "create a lease"}},
          .run = lease_grant};
}

Command lease_keep_alive_command() {
  return {.words = {"lease", "keep-alive"},
          .arguments = "ID",
          .min_arguments = 1,
          .max_arguments = 1,
          .choices = {.listed = &kLeaseIds},
          .summary = "Renew a lease until interrupted",
          .details =
              "Renews the lease every third of its TTL, silently, and retries through outages.\n"
              "Exits 4 when the lease has ended. Interrupting it does not revoke the lease.",
          .flags = {{.name = "once", .value = "", .help = "renew once, print the lease and exit"}},
          .examples = {{"greyctl lease keep-alive \"$lease\" &", "renew in the background"},
                       {"greyctl lease keep-alive \"$lease\" --once",
                        "renew after a successful health check"}},
          .run = lease_keep_alive};
}

Command lease_revoke_command() {
  return {.words = {"lease", "revoke"},
          .arguments = "ID",
          .min_arguments = 1,
          .max_arguments = 1,
          .choices = {.listed = &kLeaseIds},
          .summary = "End a lease and delete its keys",
          .details = "Exits 4 if the lease does not exist.",
          .flags = {},
          .examples = {{"greyctl lease revoke \"$lease\"", "end a lease now"}},
          .run = lease_revoke};
}

Command lease_show_command() {
  return {.words = {"lease", "show"},
          .arguments = "ID",
          .min_arguments = 1,
          .max_arguments = 1,
          .choices = {.listed = &kLeaseIds},
          .summary = "Show a lease's TTL, remaining time and owner",
          .details = "Exits 4 if the lease does not exist. lease timetolive is an alias.",
          .flags = {{.name = "with-keys",
                     .value = "",
                     .help = "also list its keys that you may read\n(requires feature level 4)"}},
          .examples = {{"greyctl lease show \"$lease\"", "inspect a lease"},
                       {"greyctl lease show \"$lease\" --with-keys", "list its keys too"}},
          .run = lease_show};
}

}  // namespace greyctl
