#include "cluster/reserved_key_actions.h"

#include <boost/json.hpp>
#include <string>
#include <utility>

#include "grey/common/base64.h"
#include "grey/common/reserved_keys.h"
#include "grey/common/text.h"
#include "layout/keyspace_levels.h"
#include "reserved/stray_rename.h"

namespace grey::kv {
namespace {

constexpr size_t kNamedStrayKeys = 3;
constexpr size_t kShownStrayKeyBytes = 100;

bool has_keyspace_level(const Router& router) {
  return router.current_topology()->control->cluster.level >= kKeyspaceLevel;
}

uint64_t stray_deadline_ns(Router* router, uint64_t requested_ns) {
  return requested_ns != 0 ? requested_ns : router->own_loop()->now_ns() + kDefaultTimeoutNs;
}

std::string shown_stray_key(const std::string& key) {
  return to_utf8(key.substr(0, kShownStrayKeyBytes));
}

Document stray_failure(KvCode code, const std::string& message) {
  return error_document(code, "cannot use the keys under __keyspace__/{: " + message);
}

boost::json::array stray_examples(const StrayKeys& found) {
  boost::json::array keys;
  for (const auto& [key, revision] : found.revisions) {
    if (keys.size() < kNamedStrayKeys) keys.emplace_back(shown_stray_key(key));
  }
  return keys;
}

Document renamed_document(uint64_t found, const boost::json::array& examples,
                          const RenamedKeys& renamed) {
  boost::json::array conflicts;
  for (const std::string& key : renamed.conflicts) conflicts.emplace_back(shown_stray_key(key));
  boost::json::object out{{"found", found},
                          {"renamed", renamed.count},
                          {"sample", examples},
                          {"conflicts", std::move(conflicts)}};
  if (renamed.next) out["next"] = to_base64(*renamed.next);
  return {200, boost::json::serialize(out)};
}

Async<Document> rename_found_keys(Router* router, StrayKeys found, uint64_t deadline_ns) {
  const boost::json::array examples = stray_examples(found);
  const RenamedKeys renamed = co_await rename_stray_keys(router, std::move(found), deadline_ns);
  if (renamed.code != KvCode::ok) co_return stray_failure(renamed.code, renamed.message);
  co_return renamed_document(renamed.count + renamed.conflicts.size(), examples, renamed);
}

}  // namespace

Async<Document> count_hidden_keys(Router* router, uint64_t deadline_ns) {
  if (!router->serving()) co_return not_serving();
  const StrayScan scan{stray_deadline_ns(router, deadline_ns), true, true};
  StrayKeys found;
  if (has_keyspace_level(*router)) found = co_await find_stray_keys(router, scan);
  if (found.code != KvCode::ok) co_return stray_failure(found.code, found.message);
  boost::json::object out;
  out["hidden_keys"] = found.revisions.size();
  out["complete"] = !found.next && !found.has_skipped;
  co_return json_document(out);
}

Async<std::optional<Document>> check_reserved_prefix(Router* router, uint64_t deadline_ns) {
  const StrayScan scan{stray_deadline_ns(router, deadline_ns)};
  const StrayKeys found = co_await find_stray_keys(router, scan);
  if (found.code != KvCode::ok) co_return stray_failure(found.code, found.message);
  if (found.revisions.empty() && found.next) {
    co_return stray_failure(KvCode::no_quorum, "too many have expired recently; retry");
  }
  if (found.revisions.empty()) co_return std::nullopt;
  std::string keys;
  for (const boost::json::value& key : stray_examples(found)) {
    keys += (keys.empty() ? "" : ", ") + json_string(key.get_string());
  }
  co_return unsafe(
      "finalizing reserves the prefix __keyspace__/{ for the etcd API, which would hide "
      "keys such as " +
      keys + ". Delete them, or move them to " + std::string(kRenamedKeysBegin) +
      " with greyctl cluster rename-reserved-keys");
}

Async<HandlerResult> rename_reserved_keys(Router* router,
                                          const action::RenameReservedKeys& arguments,
                                          uint64_t deadline_ns) {
  const std::optional<std::string> from = from_base64(arguments.cursor.value_or(""));
  if (!from || (arguments.cursor && !is_keyspace_key(*from))) {
    co_return bad_request(R"("cursor" must be the "next" of a response)");
  }
  deadline_ns = stray_deadline_ns(router, deadline_ns);
  const StrayScan scan{deadline_ns, has_keyspace_level(*router), false, *from};
  const StrayKeys found = co_await find_stray_keys(router, scan);
  if (found.code != KvCode::ok) co_return stray_failure(found.code, found.message);
  if (arguments.plan) {
    co_return renamed_document(found.revisions.size(), stray_examples(found), {.next = found.next});
  }
  PlannedChange change;
  change.finish = [=](bool) { return rename_found_keys(router, found, deadline_ns); };
  change.would_change = !found.revisions.empty();
  co_return change;
}

}  // namespace grey::kv
