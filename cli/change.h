// The step between reading a command's arguments and changing the cluster: a dry run ends here, and
// an irreversible command asks.
#ifndef GREY_CLI_CHANGE_H_
#define GREY_CLI_CHANGE_H_

#include <boost/json/object.hpp>
#include <functional>
#include <optional>
#include <string>
#include "context.h"

namespace greyctl {

// A change that the cluster can preview, with POST /v1/cluster/previews/ACTION.
struct AdminChange {
  std::string description;  // Completes "Would ...", such as "delete the role shop".
  std::string action;
  boost::json::object arguments = {};
  Missing on_404 = Missing::thing;
};

// Whether the action would change anything; null if the cluster is too old to tell. Throws the
// Failure with which the cluster would refuse it.
std::optional<bool> preview(Context& context, const AdminChange& change);

// Returns true if the command is to make the change, and false after it has printed a dry run.
// Throws Failure if the change would be refused, or if the operator declines.
[[nodiscard]] bool approve(Context& context, const AdminChange& change);

// The same with the command's own check, which is like preview(). It runs only for a dry run or
// before a question.
[[nodiscard]] bool approve(Context& context, const std::string& description,
                           const std::function<std::optional<bool>()>& check);

void print_dry_run(Context& context, const std::string& description, bool would_change);

// On a terminal, without --yes.
bool may_ask(const Context& context);
// Throws Failure unless the reply is yes.
void ask_to_confirm(Context& context, const std::string& question);

// Takes "changed" from a response. Releases before 0.4.0 lack it, which counts as a change.
void note_change(Context& context, const boost::json::value& response);
// " (unchanged)" or "", for the end of a message.
const char* unchanged_suffix(const Context& context);

// The HTTP status that caused the failure, or 0.
int http_status_of(const Failure& failure);
// A 404 for a key, member or other object, and not for a route that the endpoint lacks.
bool is_missing_object(const Failure& failure);

}  // namespace greyctl

#endif  // GREY_CLI_CHANGE_H_
