// The documents of a healthy cluster, which doctor's tests change.
#ifndef GREY_CLI_DOCTOR_DOCTOR_FIXTURE_H_
#define GREY_CLI_DOCTOR_DOCTOR_FIXTURE_H_

#include <gmock/gmock.h>

#include <boost/json.hpp>
#include <sstream>

#include "doctor/bundle.h"
#include "doctor/phrases.h"
#include "doctor/report.h"

namespace greyctl::doctor {

namespace json = boost::json;

inline constexpr int64_t kHourMs = 3'600'000;
inline constexpr int64_t kNowMs = 10'000 * kHourMs;

inline json::value healthy_node(const std::string& id) {
  json::value node = json::parse(R"({
    "responded":true, "version":"0.2.0", "highest_feature_level":3, "restart_pending":false,
    "clock_offset_ms":0, "clock_error_ms":1, "links":[], "dns":[], "certificates":[],
    "disk":{"used_bytes":1e9, "free_bytes":5e10, "min_free_bytes":1e8, "nearly_full":false,
            "slow":false, "sync_mean_ms":2, "sync_p99_ms":5, "syncs":100},
    "files":{"open":100, "limit":65536, "connections_refused":0},
    "plugins":[{"name":"raft", "version":"1"}],
    "config":{"consensus.election_timeout":"1000ms", "storage.engine":"rocksdb"}})");
  json::object& fields = node.as_object();
  fields["id"] = id;
  fields["raft_addr"] = id + ".test:9080";
  for (const std::string peer : {"a", "b", "c"}) {
    fields["dns"].as_array().push_back(
        json::object{{"member", peer}, {"host", peer + ".test"}, {"addresses", json::array{peer}}});
    if (peer == id) continue;
    fields["links"].as_array().push_back(
        json::object{{"to", peer}, {"state", "direct"}, {"gossip", "alive"}});
  }
  return node;
}

// A healthy cluster of the nodes a, b and c.
class Doctor : public testing::Test {
 protected:
  Doctor() {
    documents_.status.body = json::parse(R"({"cluster_id":"id", "state":"healthy", "leader":"a",
        "fault_tolerance":1, "shards":{"total":3, "with_leader":3}, "problems":[],
        "findings":[]})");
    documents_.status.body.as_object()["as_of_ms"] = kNowMs;
    documents_.members.body = json::parse(R"({"members":[{"id":"a"}, {"id":"b"}, {"id":"c"}]})");
    documents_.jobs.body = json::parse(R"({"jobs":[]})");
    documents_.diagnostics.body = json::object{
        {"as_of_ms", kNowMs},
        {"node", "a"},
        {"feature_level", 3},
        {"last_backup_ms", kNowMs - kHourMs},
        {"nodes", json::array{healthy_node("a"), healthy_node("b"), healthy_node("c")}}};
    set_load({10, 10, 10});
  }

  // Sets a member of an object in the diagnostics document, by JSON pointer.
  void set(const std::string& pointer, const json::value& value) {
    const size_t slash = pointer.rfind('/');
    documents_.diagnostics.body.at_pointer(pointer.substr(0, slash))
        .as_object()[pointer.substr(slash + 1)] = value;
  }
  void set_load(const std::vector<int>& reads_per_s) {
    json::array shards;
    for (const int reads : reads_per_s) {
      shards.push_back(json::object{
          {"shard", shards.size()}, {"leader", "b"}, {"reads_per_s", reads}, {"writes_per_s", 0}});
    }
    documents_.stats.body = json::object{{"shards", shards}};
  }
  void set_certificate(const char* file, int64_t days_left) {
    set("/nodes/1/certificates",
        json::array{
            json::object{{"file", file}, {"expires_ms", kNowMs + days_left * 24 * kHourMs}}});
  }
  void set_job(const char* phase, int percent, int64_t minutes, json::array blockers,
               json::array kinds = {"progress", "progress"}) {
    documents_.jobs.body.at("jobs") =
        json::array{json::object{{"job", 7},
                                 {"member", "c"},
                                 {"phase", phase},
                                 {"percent", percent},
                                 {"blockers", std::move(blockers)},
                                 {"blocker_kinds", std::move(kinds)},
                                 {"begun_ms", kNowMs - minutes * 60'000}}};
  }
  void add_problem(const std::string& text) {
    documents_.status.body.at("problems").as_array().emplace_back(text);
  }
  void add_finding(const char* id, const char* node, const char* severity = "warning") {
    json::array& list = documents_.status.body.at("findings").as_array();
    list.push_back(json::object{{"id", id},
                                {"severity", severity},
                                {"nodes", json::array{node}},
                                {"cause", "any text"},
                                {"command", "greyctl next"}});
  }
  void stop_c() {
    documents_.diagnostics.body.at_pointer("/nodes/2") =
        json::object{{"id", "c"}, {"responded", false}};
    set("/nodes/0/links/1/state", "down");
    set("/nodes/1/links/1/state", "down");
    documents_.stats.body.as_object()["load_complete"] = false;
  }

  Report report() const { return {documents_, max_backup_age_, " --endpoint E"}; }
  std::string text() const {
    std::ostringstream out;
    report().print(out, false);
    return out.str();
  }
  // Each as "SEVERITY ID NODE...".
  std::vector<std::string> findings() const {
    std::vector<std::string> lines;
    const json::object document = report().json();
    for (const json::value& finding : document.at("findings").as_array()) {
      auto words = json::value_to<std::vector<std::string>>(finding.at("nodes"));
      words.insert(words.begin(), {finding.at("severity").as_string().c_str(),
                                   finding.at("id").as_string().c_str()});
      lines.push_back(joined(words, " "));
    }
    return lines;
  }
  std::vector<std::string> checks_with(const char* result) const {
    std::vector<std::string> ids;
    const json::object document = report().json();
    for (const json::value& check : document.at("checks").as_array()) {
      if (check.at("result") == result) ids.emplace_back(check.at("id").as_string());
    }
    return ids;
  }

  Documents documents_;
  BackupAgeLimit max_backup_age_;
};

}  // namespace greyctl::doctor

#endif  // GREY_CLI_DOCTOR_DOCTOR_FIXTURE_H_
