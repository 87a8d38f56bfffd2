#include "change.h"
#include "context.h"
#include "json_view.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

int recover_acknowledge(Context& context) {
  if (!approve(context, {"clear the recovery report", "recover/acknowledge"})) return kDone;
  const HttpResponse response = context.api().call(
      {.method = "POST",
       .target = "/v1/cluster/recover/acknowledge?" + context.api().timeout_parameter(),
       .headers = {{"Content-Type", "application/json"}},
       .body = "{}"});
  context.set_changed(is_true(parse_document(response.body), "acknowledged"));
  if (context.json()) {
    context.print_verbatim(response.body);
  } else if (field(parse_document(response.body), "acknowledged") == "true") {
    context.out() << "The recovery report is acknowledged.\n";
  } else {
    context.out() << "There is no recovery report to acknowledge.\n";
  }
  return kDone;
}

}  // namespace

Command recover_acknowledge_command() {
  return {.words = {"recover", "acknowledge"},
          .arguments = "",
          .summary = "Clear the report of a recovery from the cluster's problems",
          .details = "Until then, cluster status shows which writes may be missing.",
          .flags = {},
          .examples = {{"greyctl recover acknowledge", "after checking the data"}},
          .run = recover_acknowledge};
}

}  // namespace greyctl
