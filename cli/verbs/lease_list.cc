#include "verbs/lease_list.h"

#include <algorithm>
#include <boost/json.hpp>
#include <functional>
#include <utility>

#include "coordination/lease.h"
#include "duration.h"
#include "encoding.h"
#include "json_view.h"
#include "table.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

constexpr uint64_t kLeasePageLimit = 1000;

struct LeaseListing {
  std::string path;
  const char* list;  // the member of a page that has the items
  Missing on_404 = Missing::path;
  uint64_t limit = UINT64_MAX;
};

void for_each_lease_page(Context& context, const LeaseListing& listing,
                         const std::function<void(const boost::json::array&)>& take) {
  Api& api = context.api();
  uint64_t left = listing.limit;
  std::string cursor;
  do {
    HttpRequest request;
    request.method = "GET";
    request.target = listing.path + "?" + api.timeout_parameter() +
                     "&limit=" + std::to_string(std::min(left, kLeasePageLimit));
    if (!cursor.empty()) request.target += "&cursor=" + percent_encode(cursor);
    HttpResponse response;
    api.retry([&] { response = api.call(request, listing.on_404); });
    const boost::json::value page = parse_document(response.body);
    const boost::json::array& items = array_field(page, listing.list);
    take(items);
    left -= std::min<uint64_t>(left, items.size());
    const std::string previous = std::exchange(cursor, field(page, "next"));
    if (!cursor.empty() && cursor == previous) {
      throw Failure(kFailed, "the node returned the same cursor twice");
    }
  } while (!cursor.empty() && left != 0 && context.out());
}

// Prints `head` with the items as one more member. Nothing is printed if the first page fails.
void print_lease_json(Context& context, const LeaseListing& listing, boost::json::object head,
                      const char* name) {
  head[name] = boost::json::array();
  std::string opening = boost::json::serialize(head);
  const std::string closing = "]}";
  opening.resize(opening.size() - closing.size());
  const char* separator = "";
  for_each_lease_page(context, listing, [&](const boost::json::array& items) {
    context.out() << std::exchange(opening, "");
    for (const boost::json::value& item : items) {
      context.out() << std::exchange(separator, ",") << boost::json::serialize(item);
    }
  });
  context.out() << closing << '\n';
}

int lease_list(Context& context) {
  const LeaseListing listing{"/v1/leases", "leases", Missing::path,
                             context.number("limit", UINT64_MAX, 1, UINT32_MAX)};
  if (context.json()) {
    print_lease_json(context, listing, {}, "leases");
    return kDone;
  }
  Table table({"LEASE", "TTL", "REMAINING", "OWNER"});
  for_each_lease_page(context, listing, [&](const boost::json::array& leases) {
    for (const boost::json::value& lease : leases) {
      table.add_row({field(lease, "lease"), ttl_field(lease), remaining_field(lease),
                     escape_for_display(bytes_field(lease, "owner"))});
    }
    // The first rows set the widths of the header.
    if (!leases.empty()) table.print(context.out(), context.colour());
  });
  table.print(context.out(), context.colour());
  return kDone;
}

}  // namespace

std::string remaining_field(const boost::json::value& lease) {
  const auto remaining = parse_duration(field(lease, "remaining"));
  return remaining ? duration_text(*remaining) : "";
}

void print_lease_keys(Context& context, const boost::json::value& lease) {
  const std::string id = field(lease, "lease");
  const LeaseListing listing{"/v1/lease-keys/" + checked_lease_id(id), "items", Missing::thing};
  if (context.json()) return print_lease_json(context, listing, lease.as_object(), "keys");
  Table table({"KEY", "REVISION"});
  for_each_lease_page(context, listing, [&](const boost::json::array& keys) {
    for (const boost::json::value& key : keys) {
      table.add_row({escape_for_display(bytes_field(key, "key")), field(key, "revision")});
    }
    if (!keys.empty()) table.print(context.out(), context.colour());
  });
  table.print(context.out(), context.colour());
}

Command lease_list_command() {
  return {
      .words = {"lease", "list"},
      .arguments = "",
      .summary = "List the live leases",
      .details =
          "With access control enforced, only an admin sees other identities' leases.\n"
          "REMAINING can be too high by a second or an eighth; lease show is exact.\n"
          "Requires feature level 4.",
      .flags = {{.name = "limit", .value = "N", .help = "maximum number of leases (default: all)"}},
      .examples = {{"greyctl lease list", "all leases"},
                   {"greyctl lease list --limit 10 -o json", "ten leases, as JSON"}},
      .run = lease_list};
}

}  // namespace greyctl
