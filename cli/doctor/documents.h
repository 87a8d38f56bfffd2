// The API documents that greyctl doctor examines, and tolerant access to their fields.
#ifndef GREY_CLI_DOCTOR_DOCUMENTS_H_
#define GREY_CLI_DOCTOR_DOCUMENTS_H_

#include <array>
#include <boost/json/array.hpp>
#include <boost/json/value.hpp>
#include <optional>
#include <string>

namespace greyctl {
class Api;
}

namespace greyctl::doctor {

struct Document {
  boost::json::value body = nullptr;  // Null if it could not be fetched.
  std::string error = {};             // Why not; safe to print.
};

struct Documents {
  Document status;
  Document members;
  Document jobs;
  Document diagnostics;
  Document stats;
  Document quotas;
  Document keyspaces;
  Document reserved_keys;
  Document encryption;
};

struct DocumentSource {
  const char* name;            // The path below `parent`.
  const char* required_field;  // Tells the document from another server's response.
  Document Documents::*document;
  // The body for a cluster whose release or feature level lacks the route. Null: that is an error.
  const char* when_unsupported = nullptr;
  bool reads_shards = false;  // Its request would only time out while a shard has no leader.
  const char* parent = "/v1/cluster/";

  std::string path() const { return std::string(parent) + name; }
};

inline constexpr std::array<DocumentSource, 9> kDocumentSources = {{
    {"status", "state", &Documents::status},
    {"members", "members", &Documents::members},
    {"jobs", "jobs", &Documents::jobs},
    {"diagnostics", "nodes", &Documents::diagnostics},
    {"stats", "shards", &Documents::stats},
    {"quotas", "quotas", &Documents::quotas, R"({"quotas":[]})"},
    {"keyspaces", "keyspaces", &Documents::keyspaces, R"({"keyspaces":[]})", true},
    {"reserved-keys", "hidden_keys", &Documents::reserved_keys, "{}", true},
    {"encryption", "nodes", &Documents::encryption, "{}", false, "/v1/"},
}};

// Records a failed request in its Document. Throws Failure(kUnreachable) only if no endpoint
// responds to the first request. Repeats a request a few times while a member's facts are late.
Documents fetch_documents(Api& api);

// Whether a node of the diagnostics document runs a release that sends facts about itself.
bool can_send_facts(const boost::json::value& node);

// Each returns null, or an empty list, for a member that is missing or of another type.
const boost::json::value& value_at(const boost::json::value& object, const char* name);
const boost::json::array& list_at(const boost::json::value& object, const char* name);
// Also null beyond 2^53, so that the result can be converted to an integer.
std::optional<double> number_at(const boost::json::value& object, const char* name);

}  // namespace greyctl::doctor

#endif  // GREY_CLI_DOCTOR_DOCUMENTS_H_
