#include "observed_node.h"

#include <cstdlib>
#include <sstream>

namespace grey::testkit::api {
namespace {

// The memory budget is about 16 MiB, so that a check can exhaust it quickly.
constexpr char kSmallNode[] =
    "runtime: {loops: 1, memory: 64MiB}\n"
    "storage: {shards: 1}\n"
    "limits: {value: 1MiB, batch: 2MiB}\n";

}  // namespace

void require_sample(const Job& job, const std::string& sample, const std::string& name) {
  if (!sample.empty()) return;
  job.notes->skip("needs a sample " + name + ": pass --say-" + name +
                  ", or embed it with GREY_API_SAMPLES");
}

ObservedNode::ObservedNode(const Job& job, const std::string& config)
    : job_(job), greyd_(job, {.with_http = true, .config = kSmallNode + config}) {
  if (greyd_.address().empty()) job.notes->skip("the plugin's address() is empty");
  job.notes->asks("observing greyd");
  administer("/readyz");
}

Connection& ObservedNode::connect() {
  return clients_.emplace_back(greyd_.address(), job_.patience_ms);
}

Connection& ObservedNode::request_with_token(const std::string& method, const std::string& path,
                                             const std::string& token, const std::string& body) {
  Connection& connection = clients_.emplace_back(greyd_.http_address(), job_.patience_ms);
  connection.send(method + ' ' + path + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n" +
                  "Authorization: Bearer " + token +
                  "\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body);
  return connection;
}

void ObservedNode::end() {
  disconnect_all();
  greyd_.end();
}

bool ObservedNode::within(uint64_t limit_ms, const Condition& condition) {
  return greyd_.poll_until(condition, limit_ms);
}

void ObservedNode::expect(const Condition& condition, const std::string& failure) {
  if (!within(job_.patience_ms, condition)) job_.notes->wrong(failure);
}

void ObservedNode::retry(const std::function<void()>& attempt, const Condition& condition,
                         const std::string& failure) {
  const auto succeeds = [&] {
    attempt();
    return within(1000, condition);
  };
  expect(succeeds, failure);
}

Connection& ObservedNode::expect_result(const std::string& request, const std::string& code,
                                        const std::string& failure) {
  const uint64_t before = results(code);
  retry([&] { connect().send(request); }, [&] { return results(code) > before; }, failure);
  return clients_.back();
}

uint64_t ObservedNode::metric(const std::string& name, const std::string& label) {
  std::istringstream page(fetch(greyd_.metrics_address(), "/metrics", ""));
  double sum = 0;
  for (std::string line; std::getline(page, line);) {
    if (line.starts_with(name) && line.find_first_of("{ ") == name.size() &&
        line.find(label) != std::string::npos) {
      sum += std::strtod(line.c_str() + line.rfind(' ') + 1, nullptr);
    }
  }
  return static_cast<uint64_t>(sum);
}

uint64_t ObservedNode::results(const std::string& code) {
  return metric("grey_kv_requests_total", "code=\"" + code + '"');
}

bool ObservedNode::has_denial(const std::string& text) {
  return administer("/v1/access/audit?kind=denial").find(text) != std::string::npos;
}

std::string ObservedNode::administer(const std::string& path, const std::string& json) {
  return fetch(greyd_.http_address(), path, json);
}

std::string ObservedNode::create_token(const std::string& role) {
  const std::string response =
      administer("/v1/access/tokens", R"({"name":")" + role + R"(","roles":[")" + role + R"("]})");
  const size_t start = response.find("grey_");
  if (start == std::string::npos) job_.notes->wrong("greyd returned no token: " + response);
  return response.substr(start, response.find('"', start) - start);
}

void ObservedNode::enforce_access() {
  admin_token_ = create_token("admin");
  administer("/v1/access/enable", "{}");
}

std::string ObservedNode::fetch(const std::string& address, const std::string& path,
                                const std::string& json) {
  std::string request = (json.empty() ? "GET " : "POST ") + path +
                        " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n";
  if (!admin_token_.empty()) request += "Authorization: Bearer " + admin_token_ + "\r\n";
  if (!json.empty()) {
    request +=
        "Content-Type: application/json\r\nContent-Length: " + std::to_string(json.size()) + "\r\n";
  }
  request += "\r\n" + json;
  std::string response;
  const bool succeeded = within(job_.patience_ms, [&] {
    Connection connection(address, job_.patience_ms);
    connection.send(request);
    response = connection.receive_until_closed();
    return response.starts_with("HTTP/1.1 2");
  });
  if (!succeeded) job_.notes->wrong("greyd did not serve " + path + ": " + response);
  return response;
}

}  // namespace grey::testkit::api
