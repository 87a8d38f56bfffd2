#include "coordination/lock_queue.h"

#include <algorithm>
#include <charconv>
#include <tuple>
#include <utility>

#include "encoding.h"
#include "failure.h"
#include "json_view.h"
#include "verbs/kv_range.h"

namespace greyctl {
namespace {

// A closing brace would end the hash tag early, and could make one prefix contain another.
constexpr char kReservedInLockNames[] = "{}/";
constexpr char kLockKeyStart[] = "lock/{";

}  // namespace

Ticket make_ticket(std::string key, const std::string& revision, std::string value) {
  Ticket ticket{std::move(key), 0, std::move(value)};
  const char* const last = revision.data() + revision.size();
  const auto [end, error] = std::from_chars(revision.data(), last, ticket.revision);
  if (error != std::errc() || end != last) {
    throw Failure(kFailed, "the revision of " + escape_for_display(ticket.key) +
                               " is not a number; is it a Grey API?");
  }
  return ticket;
}

bool comes_before(const Ticket& a, const Ticket& b) {
  return std::tie(a.revision, a.key) < std::tie(b.revision, b.key);
}

std::string lock_prefix(const std::string& name) {
  if (name.empty() || name.find_first_of(kReservedInLockNames) != std::string::npos) {
    const bool has_slash = name.find('/') != std::string::npos;
    throw Failure(kUsage, "NAME must not be empty or contain '{', '}' or '/', but is '" +
                              escape_for_display(name) + "'" +
                              (has_slash ? "; separate its parts with '-', '.' or ':'" : ""));
  }
  return kLockKeyStart + name + "}/";
}

std::string lock_family_prefix(const std::string& start) {
  if (start.find_first_of(kReservedInLockNames) == std::string::npos) return kLockKeyStart + start;
  throw Failure(kUsage,
                "--lock takes the start of a lock name, such as shop-, which cannot contain '{', "
                "'}' or '/', but is '" +
                    escape_for_display(start) + "'");
}

Failure lock_denial(const Failure& denial, const std::string& prefix, const char* permissions) {
  return Failure(denial.exit_code(), std::string(denial.what()) + "; this needs " + permissions +
                                         " permission for the prefix '" +
                                         escape_for_display(prefix) +
                                         "' (see --lock in 'greyctl access role set --help')")
      .denied();
}

std::vector<Ticket> read_lock_queue(Api& api, const std::string& prefix) {
  std::vector<Ticket> queue;
  RangePages pages(api, "&prefix=" + percent_encode(prefix), RangePages::Retries::no);
  while (const auto page = pages.next()) {
    for (const boost::json::value& item : array_field(page->document, "items")) {
      queue.push_back(make_ticket(bytes_field(item, "key"), field(item, "revision"),
                                  bytes_field(item, "value")));
    }
  }
  std::sort(queue.begin(), queue.end(), comes_before);
  return queue;
}

std::optional<QueuePlace> place_in_queue(const std::vector<Ticket>& queue, const std::string& key) {
  const auto own = std::ranges::find(queue, key, &Ticket::key);
  if (own == queue.end()) return std::nullopt;
  if (own == queue.begin()) return QueuePlace{*own, std::nullopt};
  return QueuePlace{*own, *std::prev(own)};
}

}  // namespace greyctl
