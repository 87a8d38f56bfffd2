#include "doctor/documents.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cmath>
#include <set>

#include "api.h"
#include "api_failure.h"
#include "encryption/key_checks.h"
#include "grey/common/client_identity.h"
#include "json_view.h"

namespace greyctl::doctor {
namespace {

constexpr double kFactsFeatureLevel = 3;
constexpr int kFactsAttempts = 4;
constexpr std::chrono::milliseconds kFactsRetryPause{250};
constexpr std::chrono::seconds kKeyCheckWait{15};

bool lacks_shard_leaders(const Document& status) {
  const boost::json::value& shards = value_at(status.body, "shards");
  return number_at(shards, "with_leader") != number_at(shards, "total");
}

Document fetch_document(Api& api, const DocumentSource& source, const Documents& earlier) {
  if (source.reads_shards && lacks_shard_leaders(earlier.status)) {
    return {.error = "some shards have no leader"};
  }
  const std::string path = source.path();
  try {
    boost::json::value body = parse_document(api.get(path));
    if (!value_at(body, source.required_field).is_null()) return {.body = std::move(body)};
    return {.error = path + " has no '" + source.required_field + "'; is it a Grey API?"};
  } catch (const Failure& failure) {
    if (failure.exit_code() == kUnreachable && source.document == &Documents::status) throw;
    const auto* response = dynamic_cast<const ResponseFailure*>(&failure);
    const int status = response == nullptr ? 0 : response->status();
    // A cluster cannot use a feature while a member runs a release without it.
    if ((status == 404 || status == 501) && source.when_unsupported != nullptr &&
        earlier.status.error.empty()) {
      return {.body = boost::json::parse(source.when_unsupported)};
    }
    if (status == 404) {
      return {.error = "the endpoint has no " + path +
                       " (404); it may run an older release, or not be the API port"};
    }
    // A denial is the same for every path, so the report can state it once.
    const std::string message = grey::redact_secrets(without_no_change_claim(failure), SIZE_MAX);
    return {.error = failure.is_denial() ? message : "cannot read " + path + ": " + message};
  }
}

// The responding members that are able to send facts, but whose facts `document` lacks.
size_t count_late_nodes(const Document& document, const Document& diagnostics) {
  std::set<std::string> late;
  for (const boost::json::value& node : list_at(diagnostics.body, "nodes")) {
    if (can_send_facts(node)) late.insert(field(node, "id"));
  }
  for (const boost::json::value& node : list_at(document.body, "nodes")) {
    if (!value_at(node, "started_ms").is_null()) late.erase(field(node, "id"));
  }
  return late.size();
}

// A busy node can miss the server's short deadline. Keeps the most complete response.
void refetch_late_facts(Api& api, const DocumentSource& source, Documents* documents) {
  Document& best = documents->*source.document;
  if (!best.error.empty()) return;
  for (int attempt = 1; attempt < kFactsAttempts; ++attempt) {
    const size_t late = count_late_nodes(best, documents->diagnostics);
    if (late == 0) return;
    api.wait(kFactsRetryPause);
    Document next = fetch_document(api, source, *documents);
    if (count_late_nodes(next, documents->diagnostics) < late) best = std::move(next);
  }
}

}  // namespace

Documents fetch_documents(Api& api) {
  Documents documents;
  for (const DocumentSource& source : kDocumentSources) {
    documents.*source.document = fetch_document(api, source, documents);
    if (source.document == &Documents::diagnostics || source.document == &Documents::stats) {
      refetch_late_facts(api, source, &documents);
    }
  }
  encryption::await_key_checks(api, kKeyCheckWait, &documents.encryption.body);
  // The key checks have renewed what the providers report in the status.
  const auto has_key = [](const auto& node) { return !field(node, "master_key").empty(); };
  if (std::ranges::none_of(list_at(documents.encryption.body, "nodes"), has_key)) return documents;
  static_assert(kDocumentSources.front().document == &Documents::status);
  documents.status = fetch_document(api, kDocumentSources.front(), documents);
  return documents;
}

bool can_send_facts(const boost::json::value& node) {
  return number_at(node, "highest_feature_level").value_or(0) >= kFactsFeatureLevel;
}

const boost::json::value& value_at(const boost::json::value& object, const char* name) {
  static const boost::json::value kMissing;
  const boost::json::value* value = member(object, name);
  return value == nullptr ? kMissing : *value;
}

const boost::json::array& list_at(const boost::json::value& object, const char* name) {
  static const boost::json::array kEmpty;
  const boost::json::value& value = value_at(object, name);
  return value.is_array() ? value.get_array() : kEmpty;
}

std::optional<double> number_at(const boost::json::value& object, const char* name) {
  const boost::json::value& value = value_at(object, name);
  if (!value.is_number()) return std::nullopt;
  const auto number = value.to_number<double>();
  return std::abs(number) <= 0x1p53 ? std::optional(number) : std::nullopt;
}

}  // namespace greyctl::doctor
