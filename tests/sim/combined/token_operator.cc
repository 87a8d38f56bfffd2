#include "combined/token_operator.h"

#include <boost/json/parse.hpp>

#include "access/secrets.h"
#include "combined/add_on_plugins.h"
#include "combined/redis_call.h"
#include "grey/glue/mark.h"
#include "sim_variety.h"
#include "single_response.h"

namespace grey::sim {
namespace {

constexpr uint64_t kRuleChangeTimeoutMs = 2'000;

}  // namespace

TokenOperator::TokenOperator(SimCluster* cluster)
    : cluster_(cluster), random_(cluster->world().random().branch()) {}

void TokenOperator::start() {
  change("grants/add", R"({"identity":"anonymous","roles":["admin"]})", [this](const auto&) {
    change("enable", R"({"allow_plaintext":true})", [this](const auto&) { create_token(); });
  });
}

// Responses are not traced, because secrets do not derive from the seed.
void TokenOperator::change(const std::string& action, const std::string& arguments,
                           const Changed& done) {
  if (stopped_) return;
  SimDaemon* daemon = cluster_->any_daemon(&random_);
  const auto ended = [=, this](const std::string& body) {
    cluster_->trace("operator: access/" + action + " " + arguments +
                    (body.empty() ? ": failed" : ": done"));
    cluster_->after_ms(random_.between(1, 300), [=, this] {
      body.empty() ? start() : done(boost::json::parse(body).as_object());
    });
  };
  const auto respond =
      expect_response<std::string>(cluster_, daemon, kRuleChangeTimeoutMs + 200, ended);
  if (!daemon) return;
  daemon->act(
      "access/" + action, arguments, kRuleChangeTimeoutMs * testkit::kMillisecondNs,
      [respond](uint32_t status, const std::string& body) { respond(status == 200 ? body : ""); });
}

void TokenOperator::create_token() {
  const std::string name = "token-" + std::to_string(++tokens_);
  if (runs_add_ons(cluster_->options())) try_external_tokens(name);
  // A node's own secrets are random, and would change the size of compressed snapshots.
  const std::string secret = std::string(kSecretPrefix) + kv::to_hex(kv::sha256(name));
  change("tokens/create",
         R"({"roles":["admin"],"name":")" + name + R"(","secret_sha256":")" +
             kv::to_hex(kv::sha256(secret)) + R"("})",
         [=, this](const boost::json::object&) {
           try_token(secret, [=, this](bool wrote) {
             if (wrote) GREY_MARK("sim: combined: a client writes with a token");
             revoke_token(name, secret);
           });
         });
}

void TokenOperator::revoke_token(const std::string& name, const std::string& secret) {
  change("tokens/revoke", R"({"name":")" + name + R"("})",
         [=, this](const boost::json::object& result) {
           create_token();
           if (!result.at("warnings").as_array().empty()) return;
           GREY_MARK("sim: combined: a revoked token is tried");
           try_token(secret, [=, this](bool wrote) {
             if (wrote) cluster_->fail("a client wrote with the revoked " + name);
           });
         });
}

void TokenOperator::try_external_tokens(const std::string& name) {
  try_token(kValidTokenPrefix + name, [](bool wrote) {
    if (wrote) GREY_MARK("sim: add-ons: a client writes with an external token");
  });
  try_token("forged-" + name, [this](bool wrote) {
    if (wrote) cluster_->fail("a client wrote with a token that the authenticator has rejected");
  });
}

void TokenOperator::try_token(const std::string& secret, const std::function<void(bool)>& done) {
  if (stopped_) return;
  send_redis_pipeline(
      cluster_, &random_, {RedisCommand{"AUTH", secret}, {"SET", "token", "1"}},
      [done](const RedisReplies& replies) { done(replies == RedisReplies(2, "+OK\r\n")); });
}

}  // namespace grey::sim
