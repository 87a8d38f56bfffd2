#include <boost/json.hpp>
#include <limits>

#include "certs/report.h"
#include "certs/rotation.h"
#include "clock.h"
#include "context.h"
#include "encoding.h"
#include "failure.h"
#include "table.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

void print_cluster(Context& context, const ClusterCertificates& cluster, const std::string& step) {
  Table table({"NODE", "CERTIFICATE", "EXPIRES", "SIGNED BY", "TRUSTED CAS"});
  for (const NodeCertificate& node : cluster.nodes) {
    std::string believed;
    for (const std::string& authority : node.believed) {
      believed += (believed.empty() ? "" : "; ") + shown_authority(cluster, authority);
    }
    table.add_row({node.node, node.subject, grey::credentials::date_text(node.expires_ms),
                   shown_authority(cluster, node.authority), believed});
  }
  context.out() << '\n';
  if (!cluster.nodes.empty()) table.print(context.out(), context.colour());
  context.out() << styled("Next step:", Style::bold, context.colour()) << ' ' << step << '\n';
}

int certs_status(Context& context) {
  CertificateReport report(now_ms());
  ClusterCertificates cluster;
  std::string step;
  if (context.values().empty()) {
    const std::string path = context.config_path();
    const auto config = read_node_config(path, [&](const char* n) { return context.variable(n); });
    const bool has_files = config && !config->cert_file.empty();
    if (!has_files && context.all("endpoint").empty() && !context.variable("GREY_ENDPOINTS")) {
      throw Failure(
          kFailed,
          "'" + escape_for_display(path) + "' " +
              (config ? "does not set security.tls.cert_file" : "cannot be read") +
              "; specify files (greyctl certs status FILE...) or a node (--endpoint https://...)");
    }
    if (has_files) report.add_node(*config);
    try {
      cluster = certificates_of(parse_document(context.api().get("/v1/cluster/members")));
      step = next_step(cluster, now_ms());
    } catch (const Failure& failure) {
      if (!has_files) throw;
      step = std::string("unknown; cannot query the cluster: ") + failure.what();
    }
  }
  for (const std::string& path : context.values()) report.add_file(path);
  if (context.json()) {
    boost::json::object document = report.json();
    if (context.values().empty()) document["next_step"] = step;
    context.out() << document << '\n';
  } else {
    report.print(context.out(), context.colour());
    if (context.values().empty()) print_cluster(context, cluster, step);
  }
  return report.is_readable() ? kDone : kFailed;
}

}  // namespace

Command certs_status_command() {
  return {.words = {"certs", "status"},
          .arguments = "[FILE...]",
          .min_arguments = 0,
          .max_arguments = std::numeric_limits<size_t>::max(),
          .summary = "Show certificate subjects, issuers and expiry dates",
          .details =
              "Without arguments, checks that greyd would accept the files configured in\n"
              "security.tls, then shows each node's certificate and trusted CAs and the next\n"
              "safe step of a CA rotation. A certificate that expires within 30 days is\n"
              "reported as a problem.",
          .flags = {},
          .examples = {{"greyctl certs status", "check this node's certificates (as root)"},
                       {"greyctl certs status certs/*.crt", "check certificate files"},
                       {"set -o pipefail; greyctl certs status -o json | jq -r '.problems[]'",
                        "for a script"}},
          .run = certs_status};
}

}  // namespace greyctl
