#include "combined/quota_operator.h"

#include <array>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <utility>

#include "grey/glue/mark.h"
#include "lock_contender.h"
#include "single_response.h"

namespace grey::sim {
namespace {

constexpr uint64_t kQuotaActionTimeoutMs = 2'000;
constexpr uint32_t kQuotaAgreements = 5;
constexpr std::array<const char*, 3> kQuotaPrefixes = {"", kFencedPrefix, "lock/"};

}  // namespace

QuotaOperator::QuotaOperator(SimCluster* cluster)
    : cluster_(cluster), random_(cluster->world().random().branch()) {}

void QuotaOperator::start() {
  if (stopped_) return;
  const bool sets = random_.chance(75);
  boost::json::object arguments{
      {"prefix", kQuotaPrefixes.at(random_.below(kQuotaPrefixes.size()))}};
  if (sets) arguments["bytes"] = INT64_MAX;
  act(sets ? "quotas/set" : "quotas/delete", boost::json::serialize(arguments),
      [this](const std::string&) {
        cluster_->after_ms(random_.between(1, 1'500), [this] { start(); });
      });
}

void QuotaOperator::act(const std::string& action, const std::string& arguments,
                        const std::function<void(const std::string&)>& done) {
  SimDaemon* daemon = cluster_->any_daemon(&random_);
  // After a recovery, most machines can be blank, and waiting for them would outlast the run.
  const bool is_blank = daemon && cluster_->is_blank(daemon->process()->node()->number());
  const uint32_t leader = cluster_->leader_of(0);
  if (is_listing_ && is_blank && leader != 0) daemon = cluster_->daemon(leader);
  const auto ended = [=, this](const std::string& body) {
    cluster_->trace("operator: " + action + " " + arguments + ": " +
                    (body.empty() ? "failed" : body));
    done(body);
  };
  const auto respond =
      expect_response<std::string>(cluster_, daemon, kQuotaActionTimeoutMs + 200, ended);
  if (!daemon) return;
  daemon->act(
      action, arguments, kQuotaActionTimeoutMs * testkit::kMillisecondNs,
      [respond](uint32_t status, const std::string& body) { respond(status == 200 ? body : ""); });
}

std::string QuotaOperator::wind_up(const StoreContent& store, uint64_t keyspace_bytes) {
  if (agreements_ >= kQuotaAgreements) return "";
  if (!std::exchange(is_listing_, true)) {
    act("quotas/list", "{}", [this, store, keyspace_bytes](const std::string& list) {
      is_listing_ = false;
      if (!list.empty()) compare(list, store, keyspace_bytes);
    });
  }
  return difference_;
}

void QuotaOperator::compare(const std::string& list, const StoreContent& store,
                            uint64_t keyspace_bytes) {
  ++agreements_;
  const boost::json::value document = boost::json::parse(list);
  for (const boost::json::value& quota : document.at("quotas").as_array()) {
    const std::string prefix(quota.at("prefix").as_string());
    uint64_t bytes = prefix.empty() ? keyspace_bytes : 0;
    for (const auto& [key, put] : store) {
      if (key.starts_with(prefix)) bytes += key.size() + put.value.size();
    }
    if (quota.at("used_bytes") == bytes) {
      GREY_MARK("sim: combined: a quota's usage equals the size of its keys");
      continue;
    }
    agreements_ = 0;
    difference_ = "the keys have " + std::to_string(bytes) + " bytes, but a node reports " +
                  boost::json::serialize(quota);
  }
}

}  // namespace grey::sim
