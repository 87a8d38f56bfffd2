// AWS Signature Version 4.
#ifndef GREY_CLI_REPOSITORY_AWS_SIGNATURE_H_
#define GREY_CLI_REPOSITORY_AWS_SIGNATURE_H_

#include <string>

#include "repository/credential_source.h"
#include "repository/web_connection.h"

namespace greyctl::backups {

// Makes the URL canonical, and adds the headers that authenticate the request. libcurl can sign
// too, but its versions disagree on how to encode a URL: 8.14 signs "%2B" as a space.
void sign_request(WebRequest& request, const AwsCredentials& credentials, const std::string& region,
                  const std::string& service);

}  // namespace greyctl::backups

#endif  // GREY_CLI_REPOSITORY_AWS_SIGNATURE_H_
