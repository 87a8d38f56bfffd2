#include "observed_node.h"
#include "protections.h"

namespace grey::testkit::api {
namespace {

constexpr char kRolesPath[] = "/v1/access/roles";

void enforce_roles(ObservedNode& node) {
  node.administer(kRolesPath, R"({"name":"outsider","read":["elsewhere/"]})");
  node.administer(kRolesPath, R"({"name":"writer","read":[""],"write":[""]})");
  node.administer(kRolesPath, R"({"name":"limited","read":[""],"write":[""],"rate":1})");
  node.enforce_access();
}

void grant(ObservedNode& node, const std::string& identity, const std::string& role) {
  node.administer("/v1/access/grants",
                  R"({"identity":")" + identity + R"(","roles":[")" + role + R"("]})");
}

Connection& expect_served(ObservedNode& node, const std::string& sample) {
  return node.expect_result(expand(sample), "ok",
                            "grey_kv_requests_total counts no success for " +
                                quote(expand(sample)) +
                                ": the sample is wrong, or the plugin bypasses the service");
}

std::string write_as(const Job& job, ObservedNode& node, const std::string& role) {
  const std::string token = node.create_token(role);
  return expand(job.samples.login, token) + expand(job.samples.write, token);
}

}  // namespace

void check_metrics(const Job& job) {
  require_sample(job, job.samples.write, "write");
  ObservedNode node(job);
  expect_served(node, job.samples.write);
  if (!job.samples.read.empty()) expect_served(node, job.samples.read);
  node.end();
}

void check_access(const Job& job) {
  require_sample(job, job.samples.write, "write");
  ObservedNode node(job);
  enforce_roles(node);
  const uint64_t served = node.results("ok");
  for (const std::string& sample : {job.samples.write, job.samples.read}) {
    if (sample.empty()) continue;
    Connection& client = node.connect();
    const std::string port = ":" + std::to_string(client.local_port()) + '"';
    client.send(expand(sample));
    node.expect([&] { return node.has_denial(port); },
                "the audit log has no denial with the address of the anonymous client that sent " +
                    quote(expand(sample)) + "; submit requests through KvAccess::sign_in()");
  }
  if (node.results("ok") != served) job.notes->wrong("a request was served despite its denial");
  node.end();
}

void check_tokens(const Job& job) {
  require_sample(job, job.samples.write, "write");
  require_sample(job, job.samples.login, "login");
  ObservedNode node(job);
  enforce_roles(node);
  node.expect_result(write_as(job, node, "writer"), "ok",
                     "a write with a valid token was not served; pass it to KvAccess::sign_in()");
  Connection& anonymous = node.connect();
  const std::string port = ":" + std::to_string(anonymous.local_port()) + '"';
  anonymous.send(expand(job.samples.write));
  node.expect([&] { return node.has_denial(port); },
              "after one client's login, another client's write without a token was not denied");
  node.connect().send(write_as(job, node, "outsider"));
  node.expect([&] { return node.has_denial("token:outsider"); },
              "the audit log has no denial for a token that lacks write permission");
  node.end();
}

void check_certificates(const Job& job) {
  require_sample(job, job.samples.write, "write");
  ObservedNode node(job, create_tls_config(job, "client"));
  enforce_roles(node);
  const auto write = [&] {
    Connection& client = node.connect();
    if (!client.start_tls(job.folder + "/client")) {
      job.notes->wrong("the TLS handshake failed; listen through the transport");
    }
    client.send(expand(job.samples.write));
  };
  grant(node, "cert:client", "outsider");
  node.retry(
      write, [&] { return node.has_denial("cert:client"); },
      "the audit log has no denial for a client certificate that lacks write permission; "
      "pass the stream's PeerCertificate to KvAccess::sign_in()");
  grant(node, "cert:client", "writer");
  const uint64_t served = node.results("ok");
  node.retry(
      write, [&] { return node.results("ok") > served; },
      "a write with an authorized client certificate was not served");
  node.end();
}

void check_rates(const Job& job) {
  require_sample(job, job.samples.write, "write");
  ObservedNode node(job);
  enforce_roles(node);
  if (job.samples.login.empty()) grant(node, "anonymous", "limited");
  const std::string request = write_as(job, node, "limited");
  const auto burst = [&] {
    for (int i = 0; i < 5; ++i) node.connect().send(request);
  };
  node.retry(
      burst, [&] { return node.metric("grey_access_denied_total", "rate_limited") != 0; },
      "bursts of 5 writes were not counted against the client's rate limit of 1 per second");
  node.end();
}

void check_quotas(const Job& job) {
  require_sample(job, job.samples.write, "write");
  ObservedNode node(job);
  Connection& served = expect_served(node, job.samples.write);
  node.administer("/v1/cluster/quotas", R"({"prefix":"","bytes":1})");
  node.expect([&] { return node.metric("grey_kv_quotas_exceeded") != 0; },
              "the sample write does not count against a quota on all keys");
  Connection& refused = node.expect_result(expand(job.samples.write), "quota_exceeded",
                                           "a write beyond the quota was not refused");
  const auto can_tell = [&] {
    const std::string& success = served.received();
    const bool is_closed = refused.is_closed();
    const std::string& response = refused.received();
    if (success.empty()) return true;  // the protocol does not acknowledge writes
    return is_closed ? response != success : !success.starts_with(response);
  };
  node.expect(can_tell, "the client got no error for a write that the quota refused");
  node.end();
}

}  // namespace grey::testkit::api
