// Jobs of the cluster, followed to their end.
#ifndef GREY_CLI_VERBS_JOB_H_
#define GREY_CLI_VERBS_JOB_H_

#include <string>

#include <chrono>
#include "change.h"
#include "context.h"

namespace greyctl {

// When --wait ends, counted from now. Throws Failure(kUsage) for invalid flags.
std::chrono::steady_clock::time_point wait_deadline(const Context& context);

// Sends the request, and polls the job that it began or found until that has ended; with
// --no-wait it does not poll. Shows the progress on a terminal, and each blocker once on stderr.
// Returns the last response. Throws Failure at the deadline. The job continues if greyctl ends.
std::string await_job(Context& context, HttpRequest request, Missing missing,
                      std::chrono::steady_clock::time_point deadline);

// Prints a response of await_job() with `-o json`, else `success` or, if that is empty, the job's
// note. Throws Failure if the job has failed or was cancelled.
int report_job(Context& context, const std::string& text, const std::string& success);

// await_job() and report_job(). `missing`: what 404 says.
int follow_job(Context& context, HttpRequest request, const std::string& success,
               Missing missing = Missing::path);

// The request for the progress of a job.
HttpRequest job_request(Context& context, const std::string& id);

// With this flag a verb that moves or gives up data only tells what would happen.
Flag plan_flag();
// Serves --plan and --dry-run: sends the request, which asks for the plan, and prints it.
int show_plan(Context& context, HttpRequest request, const AdminChange& change);
// Prints a plan as JSON. A dry run adds "would_change".
void print_plan_json(Context& context, const std::string& text);
// The exit code after a plan. Only a dry run fails for a plan that is not allowed.
int plan_verdict(const Context& context, const boost::json::value& plan);

}  // namespace greyctl

#endif  // GREY_CLI_VERBS_JOB_H_
