// Jobs of the cluster, followed to their end.
#ifndef GREY_CLI_VERBS_JOB_H_
#define GREY_CLI_VERBS_JOB_H_

#include <string>

#include "context.h"

namespace greyctl {

// Sends the request, and asks for the job that it began, or found, until that has ended; each
// answer tells how far it is. On a terminal a line shows it; what it waits for is told on stderr
// once. Prints the last answer with `-o json`, else `success` or, if that is empty, the job's note.
// The job goes on if greyctl is ended. Returns the command's exit code. `missing`: what 404 says.
int follow_job(Context& context, HttpRequest request, const std::string& success,
               Missing missing = Missing::path);

// Like follow_job(), but returns as soon as the job exists.
int start_job(Context& context, const HttpRequest& request, Missing missing);

// With this flag a verb that moves or gives up data only tells what would happen.
Flag plan_flag();
// Sends the request, which asks for the plan, and prints it.
int show_plan(Context& context, const HttpRequest& request);

}  // namespace greyctl

#endif  // GREY_CLI_VERBS_JOB_H_
