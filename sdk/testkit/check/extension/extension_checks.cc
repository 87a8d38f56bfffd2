#include "extension_checks.h"

#include <string>
#include <utility>

#include "check/api/observed_node.h"
#include "check/servers.h"

namespace grey::testkit {
namespace {

// An extension has no response to wait for. The node watches for its failure meanwhile.
void let_it_work(api::ObservedNode& node, uint64_t limit_ms) {
  node.within(limit_ms, [] { return false; });
}

std::string url_encoded(const std::string& bytes) {
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  std::string text;
  for (const unsigned char c : bytes) text += {'%', kDigits[c / 16], kDigits[c % 16]};
  return text;
}

void check_denials(const Job& job) {
  api::ObservedNode node(job);
  job.notes->asks("running without any grant");
  node.enforce_access();
  let_it_work(node, 3000);
  node.end();
}

void check_unusual_data(const Job& job) {
  const std::pair<std::string, std::string> items[] = {
      {"empty", ""},
      {"number", "-99999999999999999999999"},
      {"json", R"({"unclosed":[)"},
      {"a b\r\n\"%s\\", "line\nbreak\r\n%n"},
      {std::string("\xff\0\xfe", 3), std::string("\0\xc3\x28\xff", 4)},
      {std::string(4000, 'k'), std::string(1 << 20, 'v')},
  };
  api::ObservedNode node(job);
  node.administer("/v1/access/roles", R"({"name":"all","read":[""],"write":[""]})");
  const std::string name = job.plugin.descriptor->name;
  node.administer("/v1/access/grants", R"({"identity":"plugin:)" + name + R"(","roles":["all"]})");
  const std::string writer = node.create_token("all");
  node.enforce_access();
  node.within(2000, [&] { return node.has_logged(name + " is active on this node"); });
  let_it_work(node, 1000);

  job.notes->asks("following unusual keys and values");
  const Settings options = job.plugin.options(job.settings);
  const std::string prefix = options.contains("prefix") ? options.at("prefix") : "";
  for (const auto& [key, value] : items) {
    const std::string path = "/v1/kv/" + url_encoded(prefix + key);
    node.request_with_token("PUT", path, writer, value).receive_until_closed();
    node.request_with_token("DELETE", path, writer).receive_until_closed();
    node.request_with_token("PUT", path + "?ttl=1s", writer, value).receive_until_closed();
    node.request_with_token("GET", path, "wrong").receive_until_closed();  // for the audit log
  }
  let_it_work(node, 3000);
  node.end();
}

}  // namespace

std::vector<Check> extension_checks() {
  return {
      {"serving", "greyd starts, stops and restarts with the plugin", check_serving},
      {"denials", "the extension survives having no permissions", check_denials},
      {"data", "unusual keys, values and audit events do not stop it", check_unusual_data},
  };
}

}  // namespace grey::testkit
