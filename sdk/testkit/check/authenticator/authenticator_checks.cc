#include "authenticator_checks.h"

#include <list>
#include <string>

#include "check/api/observed_node.h"
#include "check/servers.h"
#include "grey/testkit/sim_random.h"

namespace grey::testkit {
namespace {

constexpr char kWhoAmI[] = "/v1/access/whoami";

// The response once the plugin has decided. It may be unavailable at first, while it loads keys.
std::string decision_for(const Job& job, api::ObservedNode& node, const std::string& token) {
  std::string response;
  const bool is_decided = node.within(job.patience_ms, [&] {
    response = node.request_with_token("GET", kWhoAmI, token).receive_until_closed();
    node.disconnect_all();
    return response.starts_with("HTTP/1.1 200") || response.starts_with("HTTP/1.1 401");
  });
  if (is_decided) return response;
  job.notes->wrong(job.notes->asked() + " was neither accepted nor rejected: " +
                   response.substr(response.rfind("\r\n") + 1));
}

// Printable, because it travels in an HTTP header. No sample is changed only near its ends, where
// a lenient decoder may ignore a character.
std::string forged_token(const std::string& sample, SimRandom& random) {
  const auto printable = [&random] { return static_cast<char>('!' + random.below(94)); };
  std::string token = sample;
  if (sample.size() < 8 || random.chance(30)) {
    token.resize(1 + random.below(random.chance(10) ? 16'000 : 100));
    for (char& c : token) c = printable();
    return token;
  }
  const size_t place = 2 + random.below(sample.size() - 6);
  if (random.chance(30)) return token.substr(0, place);
  if (random.chance(30)) return token.insert(place, 1 + random.below(200), printable());
  while ((token[place] | 0x20) == (sample[place] | 0x20)) token[place] = printable();
  return token;
}

void check_valid_token(const Job& job) {
  if (job.request.empty()) job.notes->skip("needs a valid token: pass --say TOKEN");
  api::ObservedNode node(job, "log: {level: trace}\n");
  node.enforce_access();
  job.notes->asks("the token of --say");
  const std::string response = decision_for(job, node, job.request);
  if (response.find(R"("identity":"user:)") == std::string::npos) {
    job.notes->wrong("the token of --say was refused: " + response.substr(response.find('{')));
  }
  node.end();  // greyd writes its log in the background, so the log is complete only now
  if (node.has_logged(job.request)) job.notes->wrong("the log contains the token");
}

void check_forged_tokens(const Job& job) {
  api::ObservedNode node(job);
  node.enforce_access();
  SimRandom random(job.seed);
  const uint64_t rounds = 300 * job.times;
  for (uint64_t round = 0; round < rounds; ++round) {
    job.notes->progress(round, rounds);
    const std::string token = forged_token(job.request, random);
    job.notes->asks("the forged token " + quote(token));
    if (token != job.request && decision_for(job, node, token).starts_with("HTTP/1.1 200")) {
      job.notes->wrong(job.notes->asked() + " was accepted");
    }
  }
  node.end();
}

void check_stop_with_calls(const Job& job) {
  api::ObservedNode node(job);
  SimRandom random(job.seed);
  for (int i = 0; i < 100; ++i) {
    node.request_with_token("GET", kWhoAmI, forged_token(job.request, random));
  }
  node.end();
}

}  // namespace

std::vector<Check> authenticator_checks() {
  return {
      {"serving", "greyd starts, stops and restarts with the plugin", check_serving},
      {"accepts", "a valid token yields a user, and is not logged", check_valid_token},
      {"forgeries", "altered and random tokens are refused", check_forged_tokens},
      {"shutdown", "calls in flight do not block shutdown", check_stop_with_calls},
  };
}

}  // namespace grey::testkit
