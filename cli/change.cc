#include "change.h"
#include <boost/json.hpp>
#include "api_failure.h"
#include "encoding.h"
#include "json_view.h"

namespace greyctl {
namespace {

bool failure_mentions(const Failure& failure, std::string_view text) {
  return std::string_view(failure.what()).find(text) != std::string_view::npos;
}

bool lacks_previews(const Failure& failure) {
  const int status = http_status_of(failure);
  return (status == 404 && failure_mentions(failure, "no such path")) ||
         (status == 501 && failure_mentions(failure, "preview"));
}

}  // namespace

int http_status_of(const Failure& failure) {
  const auto* response = dynamic_cast<const ResponseFailure*>(&failure);
  return response == nullptr ? 0 : response->status();
}

bool is_missing_object(const Failure& failure) {
  if (failure.exit_code() != kNotFound) return false;
  return http_status_of(failure) != 412 && !failure_mentions(failure, "no such path");
}

std::optional<bool> preview(Context& context, const AdminChange& change) {
  Api& api = context.api();
  const HttpRequest request{
      .method = "POST",
      .target = "/v1/cluster/previews/" + change.action + "?" + api.timeout_parameter(),
      .headers = {{"Content-Type", "application/json"}},
      .body = boost::json::serialize(change.arguments),
      .is_preview = true};
  boost::json::value result;
  try {
    api.retry([&] { result = parse_document(api.call(request, change.on_404).body); });
  } catch (const Failure& failure) {
    if (lacks_previews(failure)) return std::nullopt;
    if (!failure.is_uncertain()) throw;
    throw Failure(kFailed, "the cluster did not check the change in time; nothing was changed");
  }
  for (const boost::json::value& warning : array_field(result, "warnings")) {
    if (context.is_dry_run()) context.err() << "greyctl: warning: " << display(warning) << '\n';
  }
  return is_true(result, "would_change");
}

bool approve(Context& context, const AdminChange& change) {
  return approve(context, change.description, [&] { return preview(context, change); });
}

bool approve(Context& context, const std::string& description,
             const std::function<std::optional<bool>()>& check) {
  if (context.is_dry_run()) {
    const std::optional<bool> would_change = check();
    if (!would_change) {
      throw Failure(kFailed,
                    "this dry run needs version 0.4.0 or later on the nodes; nothing was changed");
    }
    print_dry_run(context, description, *would_change);
    return false;
  }
  if (context.command().effect == Effect::irreversible && may_ask(context)) {
    check();  // A refusal spares the question.
    ask_to_confirm(context, "This will " + escape_for_display(description) +
                                ", which cannot be undone. Continue?");
  }
  context.set_changed(true);
  return true;
}

void print_dry_run(Context& context, const std::string& description, bool would_change) {
  const std::string text = escape_for_display(description);
  if (context.json()) {
    context.out() << boost::json::object{{"dry_run", true},
                                         {"changed", false},
                                         {"would_change", would_change},
                                         {"description", text}}
                  << '\n';
  } else {
    context.out() << (would_change ? "Would " : "No need to ") << text
                  << ". Nothing was changed.\n";
  }
}

bool may_ask(const Context& context) {
  return !context.has("yes") && context.in_is_terminal() && context.err_is_terminal();
}

void ask_to_confirm(Context& context, const std::string& question) {
  context.err() << question << " [y/N] " << std::flush;
  std::string reply;
  std::getline(context.in(), reply);
  if (reply != "y" && reply != "Y" && reply != "yes") {
    throw Failure(kFailed, "cancelled; nothing was changed");
  }
  // The node may have closed the idle connection meanwhile.
  context.api().disconnect();
}

void note_change(Context& context, const boost::json::value& response) {
  context.set_changed(field(response, "changed") != "false");
}

const char* unchanged_suffix(const Context& context) {
  return context.changed().value_or(true) ? "" : " (unchanged)";
}

}  // namespace greyctl
