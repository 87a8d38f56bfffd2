#include <boost/json/serialize.hpp>
#include <map>

#include "api_failure.h"
#include "context.h"
#include "coordination/line_output.h"
#include "coordination/lock_session.h"
#include "encoding.h"
#include "json_view.h"
#include "verbs/key_preview.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

void print_election_leader(const Context& context, const std::optional<Ticket>& leader) {
  if (!context.json()) {
    context.out() << (leader ? escape_for_display(leader->value) : "") << '\n';
    return;
  }
  boost::json::object document = {{"leader", nullptr}};
  if (leader) {
    boost::json::object& fields = document["leader"].emplace_object();
    set_bytes_field(fields, "key", leader->key);
    set_bytes_field(fields, "value", leader->value);
    fields["token"] = std::to_string(leader->revision);
  }
  context.out() << boost::json::serialize(document) << '\n';
}

int show_election(Context& context, const std::string& prefix) {
  Api& api = context.api();
  std::vector<Ticket> queue;
  try {
    api.retry([&] { queue = read_lock_queue(api, prefix); });
  } catch (const ResponseFailure& failure) {
    if (failure.status() == 403) throw lock_denial(failure, prefix, "read");
    throw;
  }
  if (queue.empty()) {
    throw Failure(kNotFound, "'" + escape_for_display(context.values()[0]) + "' has no leader");
  }
  print_election_leader(context, queue.front());
  return kDone;
}

std::optional<Ticket> first_ticket(const std::map<std::string, Ticket>& tickets) {
  std::optional<Ticket> first;
  for (const auto& [key, ticket] : tickets) {
    if (!first || comes_before(ticket, *first)) first = ticket;
  }
  return first;
}

int observe_election(Context& context, const std::string& prefix) {
  std::map<std::string, Ticket> tickets;
  std::optional<Ticket> printed;
  bool has_printed = false;
  const auto on_line = [&](const WatchLine& line) {
    for (const WatchEvent& event : line.events) {
      tickets.erase(event.key);
      if (event.type != "put") continue;
      tickets[event.key] = make_ticket(event.key, event.revision, event.value);
    }
    if (line.token.empty()) return;  // The listing is incomplete.
    const std::optional<Ticket> leader = first_ticket(tickets);
    if (!has_printed || leader != printed) print_election_leader(context, leader);
    printed = leader;
    has_printed = true;
  };
  print_watch(context, {.key = prefix, .is_prefix = true, .initial = true}, on_line);
  return kDone;
}

int campaign(Context& context) {
  if (context.values().size() < 2 || context.values()[1].empty()) {
    throw Failure(kUsage, "pass a non-empty VALUE to campaign, or --show or --observe");
  }
  if (context.is_dry_run()) return preview_lock(context);
  return hold_lock(context, context.values()[1], [&](const Ticket& ticket) {
    if (context.json()) {
      print_election_leader(context, ticket);
    } else {
      context.out() << "Elected with key " << escape_for_display(ticket.key) << " and token "
                    << ticket.revision << '\n';
    }
    if (!context.out().flush()) throw Failure(kFailed, "the output could not be written");
  });
}

int elect(Context& context) {
  const bool shows = context.has("show");
  const bool observes = context.has("observe");
  if (!shows && !observes) return campaign(context);
  if (shows && observes) throw Failure(kUsage, "--show and --observe are mutually exclusive");
  if (context.values().size() > 1 || !context.program().empty() || context.has("ttl") ||
      context.has("wait")) {
    throw Failure(kUsage, "--show and --observe take no VALUE, COMMAND, --ttl or --wait");
  }
  const std::string prefix = lock_prefix(context.values()[0]);
  return shows ? show_election(context, prefix) : observe_election(context, prefix);
}

}  // namespace

Command elect_command() {
  std::vector<Flag> flags = lock_flags();
  flags.push_back(
      {.name = "show", .value = "", .help = "print the leader's VALUE; exit 4 if there is none"});
  flags.push_back({.name = "observe",
                   .value = "",
                   .help = "print the leader's VALUE now and after each change; an\n"
                           "empty line means that there is no leader"});
  return {.words = {"elect"},
          .arguments = "NAME [VALUE]",
          .min_arguments = 1,
          .max_arguments = 2,
          .program = "[-- COMMAND...]",
          .summary = "Campaign in a leader election, or show its leader",
          .details =
              "Waits until elected, prints its key and fencing token, and publishes VALUE, such\n"
              "as an address. It leads until COMMAND ends, and exits with its status. Without\n"
              "COMMAND it leads until interrupted, and exits 0. If it loses the leadership, it\n"
              "exits 1.\n"
              "An election is the lock NAME; see greyctl lock --help for how COMMAND is run.",
          .flags = flags,
          .examples = {{"greyctl elect scheduler \"$HOSTNAME:7000\" -- ./scheduler",
                        "run a service on one machine at a time"},
                       {"greyctl elect scheduler --observe", "follow the leader's address"}},
          .run = elect};
}

}  // namespace greyctl
