// Certificates in greyctl's output.
#ifndef GREY_CLI_CERTS_VIEW_H_
#define GREY_CLI_CERTS_VIEW_H_

#include <boost/json/object.hpp>
#include <string>
#include <vector>

#include "grey/credentials/certificate.h"

namespace greyctl {

// "valid", "expiring" (within 30 days), "expired", "not_yet_valid".
std::string state_of(const grey::credentials::CertificateInfo& info, uint64_t now_ms);

// Whether a certificate is expiring or has expired.
bool needs_renewal(uint64_t expires_ms, uint64_t now_ms);

// "a.example, 10.0.0.1"
std::string listed(const std::vector<std::string>& names);

boost::json::object json_of(const grey::credentials::CertificateInfo& info);

}  // namespace greyctl

#endif  // GREY_CLI_CERTS_VIEW_H_
