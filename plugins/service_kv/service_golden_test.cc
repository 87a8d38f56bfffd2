// Pins the bytes of the service's records and messages. A field's C++ type is its width on the
// wire, so this fails when a type or the order changes. Within a sample, all numbers differ, and
// any two flags differ in some sample.
#include <gtest/gtest.h>

#include <boost/algorithm/hex.hpp>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "backup/journal_page.h"
#include "backup/last_backup.h"
#include "backup/restored_file.h"
#include "backup/stale_message.h"
#include "backup/verify_progress.h"
#include "backup/view_message.h"
#include "cluster/genesis_message.h"
#include "cluster/replica_usage.h"
#include "cluster/transfer_message.h"
#include "diagnostics/node_facts.h"
#include "layout/access_rules.h"
#include "layout/backup_owners.h"
#include "layout/backup_reports.h"
#include "quota/usage_report.h"
#include "recovery/survey.h"
#include "request/record_scan.h"
#include "request/report.h"
#include "request/scan_page.h"
#include "request/txn_read.h"
#include "request/watch_message.h"
#include "testing/golden_bytes.h"

namespace grey::kv::golden {

struct Sample {
  std::string bytes;
  // Decodes bytes and encodes the result; nothing if they are refused.
  std::function<std::optional<std::string>(const std::string&)> recode;
};

class Samples {
 public:
  Samples() {
    add_control_records();
    add_backup_records();
    add_access_rules();
    add_bootstrap_records();
    add_reports();
    add_facts();
    add_surveys();
    add_view_messages();
    add_node_messages();
    add_reads();
  }

  std::map<std::string, Sample> by_name;

 private:
  static constexpr Uuid kId{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16};
  static constexpr Uuid kOtherId{16, 15, 14, 13, 12, 11, 10, 9, 8, 7, 6, 5, 4, 3, 2, 1};

  static std::string text(const std::string& bytes) { return bytes; }
  static std::string text(const std::vector<uint8_t>& bytes) {
    return {bytes.begin(), bytes.end()};
  }
  static std::string text(const Buffer& bytes) { return string_of(bytes.view()); }
  static bool is_ok(bool ok) { return ok; }
  static bool is_ok(Status status) { return status.ok(); }

  // The flag with this number, in one of several variants of a sample.
  static bool flag(unsigned number, unsigned variant) { return ((number >> variant) & 1U) != 0; }

  template <typename Record>
  void add(const std::string& name, const Record& record, const auto& encode, const auto& decode) {
    const auto recode = [=](const std::string& bytes) -> std::optional<std::string> {
      Record decoded{};
      if (!is_ok(decode(view_of(bytes), &decoded))) return std::nullopt;
      return text(encode(decoded));
    };
    by_name.emplace(name, Sample{text(encode(record)), recode});
  }

  // Adapts a decoder that returns an optional.
  static auto into(auto decode) {
    return [decode](ByteView bytes, auto* out) {
      const auto decoded = decode(bytes);
      if (decoded) *out = *decoded;
      return decoded.has_value();
    };
  }

  static Split loading_split() {
    return {1, 2, SplitPhase::abandoned, true, false, 4, 5, 6, 7, 8, "note"};
  }
  static Split forking_split() {
    return {1, 2, SplitPhase::committed, false, true, 4, 5, 6, 7, 8, "note", {9, 10}};
  }
  static GroupTarget target() {
    return {2, 3, {{4, 5, ReplicaRole::voter}, {6, 7, ReplicaRole::learner}}, {8, 9}};
  }

  void add_control_records() {
    ControlState state;
    state.cluster = {kId, 2, 3, 4, 5, 6, 7, 8, true, 9, 10};
    state.members[1] = {1, "id", kId, "raft", "api", "gossip", "zone", MemberPhase::lost, 4, 5};
    state.groups = {target()};
    state.jobs[1] = {1, JobKind::replace, JobState::failed, 5, 6, "who", 7, 8, 9, 10, "note"};
    state.jobs[2] = {2, JobKind::split, JobState::done, 5, 6, "who", 8, 9, 10, 11, "note", 12};
    state.splits = {{3, loading_split()}, {5, forking_split()}};
    state.gossip = {2, 3, true, 4, {{3, 0, {5, 6}}, {7, 0, {8, 9}}}};
    for (const auto& record : encode_control_state(state)) {
      const std::string key = record.first;
      const auto encode = [key](const ControlState& each) {
        return encode_control_state(each).at(key);
      };
      const auto decode = [key](ByteView bytes, ControlState* out) {
        return decode_control_record(key, bytes, 1, out);
      };
      add("control " + key, state, encode, decode);
    }
  }

  void add_backup_records() {
    const auto decode_report =
        into([](ByteView bytes) { return decode_backup_report(text_of(bytes)); });
    BackupReport report{"where", 2, 3, true, "error", 4, 5};
    add("backup report 1", report, encode_backup_report, decode_report);
    report.encrypted = false;
    add("backup report 2", report, encode_backup_report, decode_report);

    const auto encode_owner = [](const std::string& identity) {
      ControlState state;
      set_backup_owner("name", identity, 2, &state);
      return state.others.at("backup-owner/name");
    };
    const auto decode_owner = [](ByteView bytes, std::string* identity) {
      ControlState state;
      state.others["backup-owner/name"] = text_of(bytes);
      *identity = backup_owner_of(state, "name");
      return !identity->empty();
    };
    add("backup owner", std::string("token:a"), encode_owner, decode_owner);
    add("backup time", uint64_t{2}, encode_backup_time, into(decode_backup_time));

    VerifyProgress progress{2, 3, 4, VerifyTrigger::request, false, true, 5, 6, 0b11100, 7, 8};
    add("verify progress 1", progress, encode_verify_progress, into(decode_verify_progress));
    progress.trigger = VerifyTrigger::schedule;
    progress.is_running = true;
    progress.equal.flip();
    add("verify progress 2", progress, encode_verify_progress, into(decode_verify_progress));
  }

  void add_access_rules() {
    AccessRules rules{3, KvAccessMode::enforced, true, {}, {}, {}};
    rules.roles["role"] = {{"a/", "b/"}, {"c/"}, ClusterRight::read, 4};
    rules.tokens["token"] = {{5, 6}, {"role"}, 7, 8};
    rules.grants["cert:name"] = {"admin", "role"};
    add("access rules 1", rules, encode_access_rules, decode_access_rules);
    rules.tokens["token"].replaced[{9, 10}] = 11;
    add("access rules 2", rules, encode_access_rules, decode_access_rules);
  }

  void add_bootstrap_records() {
    const ClusterSettings plain{{"a:1", "b:1"}, 5, 2, 3, 4};
    ClusterSettings restored = plain;
    restored.restored = {kOtherId, 6};
    ClusterSettings marked = restored;
    marked.restored.has_short_revisions = true;
    const std::vector<ClusterMember> members = {{1, "a", kId, "a:1", "a:2"},
                                                {2, "b", kOtherId, "b:1", "b:2"}};
    const std::vector<GenesisRecord> versions = {{kId, plain, members, {}},
                                                 {kId, restored, members, {}},
                                                 {kId, plain, members, {7, 8}},
                                                 {kId, marked, members, {}, {9, 10}},
                                                 {kId, plain, members, {7, 8}, {0, 10}}};
    for (size_t i = 0; i < versions.size(); ++i) {
      add("genesis record " + std::to_string(i + 1), versions[i], encode_genesis_record,
          decode_genesis_record);
    }
    const auto add_message = [this](const std::string& name, const GenesisMessage& message) {
      add("genesis " + name, message, encode_genesis_message, decode_genesis_message);
    };
    add_message("state", {MessageType::genesis_state, plain, kId, {}});
    add_message("state restored", {MessageType::genesis_state, restored, kId, {}});
    add_message("state revisions", {MessageType::genesis_state, marked, kId, {}, {7, 8}});
    add_message("offer", {MessageType::genesis_offer, {}, {}, versions[0]});
    add_message("accept", {MessageType::genesis_accept, {}, kId, {}});
    add("restored file 1", RestoredFile{restored, 7, {}}, encode_restored_file,
        decode_restored_file);
    add("restored file 2", RestoredFile{marked, 7, RestoredRevisions{8, 9, 10}},
        encode_restored_file, decode_restored_file);
  }

  static GroupReport group_report(unsigned variant) {
    return {.group = 7,
            .role = GroupRole::leader,
            .quorum_reachable = flag(3, variant),
            .installed = flag(5, variant),
            .no_space = flag(1, variant),
            .leader = 8,
            .term = 9,
            .commit_index = 10,
            .applied_index = 11,
            .last_index = 12,
            .older_copy = flag(2, variant),
            .replica_id = 13,
            .bytes = 14,
            .received_bytes = 15,
            .retired = 16,
            .joint = flag(4, variant),
            .problem = "problem",
            .problem_ids = {},
            .waits_for = "wait",
            .replicas = {{17, 18, ReplicaRole::outgoing, ReplicaProgress::unknown, true, 19}}};
  }

  void add_reports() {
    const auto encode = [](const NodeReport& report) {
      std::vector<uint8_t> bytes;
      encode_report(report, &bytes);
      return bytes;
    };
    NodeReport report{2,     "0.5.0",  3,      4,     5,  {6, 7}, {{8, "moved"}}, 9, 10, 11,
                      "api", "gossip", "zone", false, {}, {}};
    report.groups = {group_report(0), group_report(1), group_report(2)};
    report.notices = {{NoticeKind::notice, "topic", "text"}, {NoticeKind::fact, "fact", "{}"}};
    add("report", report, encode, decode_report);
    report.groups.pop_back();
    report.groups[0].split = {true, SplitStep::sealed, 20, 21, "split", false};
    report.groups[1].split = {false, SplitStep::copying, 22, 23, "", true};
    report.groups[1].problem_ids = {"one", "two"};
    report.leads_shard_below_floor = true;
    add("report with extensions", report, encode, decode_report);
  }

  void add_facts() {
    const auto add_kind = [this](const std::string& name, FactsKind kind, const NodeFacts& facts) {
      add("facts " + name, facts, std::bind_front(encode_facts, kind),
          std::bind_front(decode_facts, kind));
    };
    NodeFacts facts{2, 3, 4, {{5, 6}, 7, 8, {{9, {10, 11}}}}, {}};
    add_kind("traffic", FactsKind::traffic, facts);
    facts.traffic.busiest =
        Busiest{{{{12, 13, true, "key\xff"}, {14, 15}}}, {{{"address", "identity"}, {16, 17}}}};
    add_kind("traffic with busiest", FactsKind::traffic, facts);
    for (unsigned variant = 0; variant < 3; ++variant) {
      facts.health = {flag(1, variant),
                      flag(2, variant),
                      flag(3, variant),
                      flag(4, variant),
                      flag(5, variant),
                      {5, 6, 7, 8},
                      9,
                      10,
                      11,
                      12,
                      {{13, {LinkState::relayed, MemberHealth::suspect}}, {14, {}}},
                      {{15, {"host", {"one", "two"}, "error\xff"}}},
                      {{"certificate", 16}},
                      {{"key", "value"}},
                      "[]",
                      {}};
      if (variant == 2) facts.health.limits = {{"limit", {17, 18}}};
      add_kind("health " + std::to_string(variant + 1), FactsKind::health, facts);
    }
  }

  static SurveyedReplica surveyed_replica(unsigned variant) {
    return {.group = 7,
            .id = 8,
            .intact = flag(1, variant),
            .eligible = flag(2, variant),
            .settling = flag(3, variant),
            .corrupt = flag(4, variant),
            .configuration_committed = flag(5, variant),
            .leader = 9,
            .term = 10,
            .last = {11, 12},
            .last_entry_ms = 13,
            .commit_index = 14,
            .heard_commit_index = 15,
            .age_ms = 16,
            .retired = 17,
            .durable_lowest_id = 18,
            .configuration = {{19, 20, ReplicaRole::outgoing}},
            .problem = "problem",
            .sealed = flag(6, variant),
            .complete = flag(7, variant),
            .current = flag(0, variant),
            .parent_seal_revision = 21,
            .last_revision = 22};
  }

  void add_surveys() {
    const SurveyRequest request{2, {{{3, 4, {5, 6}, 7, {{8, 9, ReplicaRole::learner}}}}, 10}};
    add("survey request", request, encode_survey_request, decode_survey_request);
    const auto decode = [](ByteView bytes, SurveyReply* out) {
      return decode_survey_reply(bytes, 1, out);
    };
    SurveyReply reply{2, {3, 5, {6}, {surveyed_replica(0)}}};
    add("survey reply at level 3", reply, encode_survey_reply, decode);
    reply.node.level = 4;
    reply.node.replicas = {surveyed_replica(0), surveyed_replica(1), surveyed_replica(2)};
    reply.node.splits = {{23, forking_split(), {target(), GroupTarget{}}}};
    add("survey reply at level 4", reply, encode_survey_reply, decode);
  }

  void add_view_messages() {
    const auto add_request = [this](const std::string& name, const ViewPageRequest& request) {
      add("view page request" + name, request, encode_view_page_request, decode_view_page_request);
    };
    add_request("", {2, kId, 3, "after"});
    add_request(" with txns", {2, kId, 3, "after", true, {{{4, 5, 6}, Branch::otherwise}}});
    add_request(" with form", {2, kId, 3, "after", false, {}, PageForm::increment});
    add_request(" with slots", {2, kId, 3, "after", false, {}, PageForm::backup, {4, 5}});
    add("view page reply", ViewPage{ViewPageStatus::busy, true, "last", "part"},
        std::bind_front(encode_view_page_reply, 3), decode_view_page_reply);
    add("view digest request", InspectionRequest{2, kId, 3, InspectionStep::replace},
        encode_view_digest_request, decode_view_digest_request);
    const ViewDigest digest{ViewPageStatus::busy, 4, 5, 6};
    const auto encode_digest = std::bind_front(encode_view_digest_reply, 3);
    add("view digest reply", Inspection{digest, false, false, false, 0, 0, {}}, encode_digest,
        decode_view_digest_reply);
    add("view digest reply with details", Inspection{digest, true, false, true, 7, 8, {9, 10}},
        encode_digest, decode_view_digest_reply);
    using Lease = std::pair<FenceId, uint64_t>;
    const auto encode_lease = [](const Lease& lease) {
      return encode_view_lease(lease.first, lease.second);
    };
    const auto decode_lease = [](ByteView bytes, Lease* out) {
      return decode_view_lease(bytes, &out->first, &out->second);
    };
    add("view lease", Lease{kId, 2}, encode_lease, decode_lease);
    add("stale request", kId, encode_stale_request, decode_stale_request);
    const StaleOffer offer{
        kId,
        true,
        {{2, false, 3, 4, 5, 6, true}, {7, true, 8, 9, 10, 11, false, {{{12, 13}, true, 14, 15}}}}};
    add("stale offer", offer, encode_stale_offer, decode_stale_offer);
  }

  void add_node_messages() {
    add("transfer orders", TransferOrders{2, 3, {{4, 5, 6}, {7, 8, 9}}}, encode_transfer_orders,
        decode_transfer_orders);
    add("transfer results", TransferResults{3, {{4, TransferOutcome::uncertain, "reason"}}},
        encode_transfer_results, decode_transfer_results);
    add("replica usage", NodeUsage{{2, {3, 4}}, {5, {6, std::nullopt}}}, encode_usage,
        decode_usage);
    add("quota usage", UsageReport{{"a/", "b/"}, {{3, 4, 5, {6, kUncounted}}}}, encode_usage_report,
        decode_usage_report);
  }

  void add_reads() {
    const ByteView start = view_of("\1start");
    const ByteView end = view_of("\1to");
    const auto add_scan = [this](const std::string& name, const ScanArguments& arguments) {
      add("scan " + name, arguments, encode_scan_arguments, decode_scan_arguments);
    };
    add_scan("count", {2, 3, false, true, false, true, start, end});
    add_scan("reverse", {2, 3, true, true, false, false, start, end});
    add_scan("whole", {2, 3, false, false, true, false, start, end});
    add_scan("folders", {2, 3, false, false, true, false, start, end, view_of("/"), 4});
    const auto encode_page = [](const ScanPage& page) {
      ScanPageWriter writer;
      for (const KvItem& item : page.items) writer.add(item);
      return writer.finish(page.more, page.withheld);
    };
    add("scan page", ScanPage{{{start, end, 2, 3}}, false, true}, encode_page, decode_scan_page);
    add("record scan", RecordScan{start, end, 2}, encode_record_scan, decode_record_scan);
    add("record page", RecordPage{{{start, end}}, true, 2}, encode_record_page, decode_record_page);
    TxnReadRequest read{{}, 2, true, 3, 4};
    read.program.then = {{TxnVerb::get, view_of("key")}};
    add("txn read", read, encode_txn_read, decode_txn_read);
    add("watch read", WatchRead{"a", {"ab", true}, 2, 3, 4, "listed"}, encode_watch_read,
        decode_watch_read);
    add("watch joint poll", WatchRead{"", {"", false}, 2, 3, 4, "", {{"a", "ab", 5}, {"", "c", 6}}},
        encode_watch_read, decode_watch_read);
    add("watch page 1", WatchPage{2, {{3, start}}, true, false, "listed", 4, 5, 6, {}, true},
        encode_watch_page, decode_watch_page);
    add("watch page 2", WatchPage{2, {}, false, true, "", 4, 5, {}, 7, true}, encode_watch_page,
        decode_watch_page);
  }
};

TEST(GoldenBytesTest, EveryRecordIsEncodedAsItWasReleased) {
  const Samples samples;
  EXPECT_EQ(samples.by_name.size(), golden_bytes().size());
  for (const GoldenBytes& golden : golden_bytes()) {
    EXPECT_EQ(boost::algorithm::hex_lower(samples.by_name.at(golden.name).bytes), golden.hex)
        << golden.name;
  }
}

TEST(GoldenBytesTest, ReleasedBytesAreDecodedWithoutLoss) {
  const Samples samples;
  for (const GoldenBytes& golden : golden_bytes()) {
    const std::string bytes = boost::algorithm::unhex(std::string(golden.hex));
    EXPECT_EQ(samples.by_name.at(golden.name).recode(bytes), bytes) << golden.name;
  }
}

// Their encoders read an engine, and share the field lists with these decoders.
TEST(GoldenBytesTest, AScanCountAndALinkListingAreDecoded) {
  const std::string count_bytes = boost::algorithm::unhex(std::string("02000000010000006b"));
  ScanCount count;
  ASSERT_TRUE(decode_scan_count(view_of(count_bytes), &count));
  EXPECT_EQ(count.keys, 2U);
  EXPECT_EQ(text_of(count.last), "k");

  const std::string listing_bytes =
      boost::algorithm::unhex(std::string("0200000000000000010300000000000000006b"));
  ByteView rest = view_of(listing_bytes);
  LinkListing listing;
  ASSERT_TRUE(take_link_listing(&rest, &listing));
  EXPECT_EQ(listing.time, 2U);
  EXPECT_TRUE(listing.is_point);
  EXPECT_EQ(listing.after, 3U);
  EXPECT_FALSE(listing.changed);
  EXPECT_EQ(text_of(rest), "k");
}

TEST(GoldenBytesTest, ATruncatedRecordIsRefused) {
  const Samples samples;
  for (const auto& [name, sample] : samples.by_name) {
    if (name == "view page request with form") continue;  // its last byte is an optional field
    EXPECT_EQ(sample.recode(sample.bytes.substr(0, sample.bytes.size() - 1)), std::nullopt) << name;
  }
}

}  // namespace grey::kv::golden
