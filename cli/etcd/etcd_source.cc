#include "etcd/etcd_source.h"

#include <algorithm>
#include <boost/algorithm/string/replace.hpp>
#include <boost/json.hpp>
#include <charconv>
#include <utility>

#include "encoding.h"
#include "grey/common/base64.h"
#include "json_view.h"
#include "key_progress.h"
#include "read_file.h"
#include "tls/identity.h"

namespace greyctl {
namespace {

constexpr std::chrono::seconds kEtcdTimeout{60};
constexpr int kEtcdAttempts = 4;
// As a key, the lowest one; as a range's end, no limit.
constexpr char kZeroByteInBase64[] = "AA==";
constexpr char kSnapshotAdvice[] =
    ". This command needs the JSON gateway on the client URL of etcd 3.4 or later, which refuses "
    "certificate users and which k3s and RKE2 do not serve. Without it, run etcdctl snapshot save "
    "FILE, then greyctl etcd keyspace restore NAME --input FILE";

// The gateway writes integers as strings, and leaves zeros out.
int64_t etcd_integer(const boost::json::value& object, const char* name) {
  const std::string text = field(object, name);
  int64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

// The gateway leaves an empty value out.
std::optional<std::string> etcd_bytes(const boost::json::value& object, const char* name) {
  const boost::json::value* encoded = member(object, name);
  if (encoded == nullptr) return "";
  return encoded->is_string() ? grey::from_base64(encoded->get_string()) : std::nullopt;
}

std::optional<NamedFile> source_file(const Context& context, const std::string& flag) {
  const std::optional<std::string> path = context.flag(flag);
  return path ? std::optional(NamedFile{*path, "--" + flag}) : std::nullopt;
}

// The HTTP client's errors name the flags for Grey's own nodes.
std::string with_source_flags(std::string error) {
  for (const std::string flag : {"cacert", "cert", "key"})
    boost::algorithm::replace_all(error, " --" + flag, " --from-" + flag);
  return error;
}

Failure etcd_failure(const HttpResponse& response) {
  boost::system::error_code error;
  std::string message = field(boost::json::parse(response.body, error), "message");
  if (message.find("has been compacted") != std::string::npos) {
    message += "; stop etcd's clients, or its automatic compaction, and run this again";
  } else if (message.find("user name is empty") != std::string::npos) {
    message += std::string("; pass --from-user and --from-password-file") + kSnapshotAdvice;
  } else if (message.empty()) {
    constexpr size_t kQuotedBodyBytes = 200;
    const std::string line =
        response.body.substr(0, std::min(response.body.find_first_of("\r\n"), kQuotedBodyBytes));
    message = "HTTP " + std::to_string(response.status) + (line.empty() ? "" : ": ") +
              escape_for_display(line) + kSnapshotAdvice;
  }
  return {kFailed, "cannot read etcd at " + response.endpoint + ": " + message};
}

}  // namespace

std::vector<Flag> etcd_source_flags() {
  return {{.name = "from", .value = "URL", .help = "etcd's client URL (required)"},
          {.name = "from-cacert", .value = "FILE", .help = "CA bundle (PEM) that verifies etcd"},
          {.name = "from-cert", .value = "FILE", .help = "client certificate (PEM) for etcd"},
          {.name = "from-key", .value = "FILE", .help = "its private key"},
          {.name = "from-user", .value = "NAME", .help = "an etcd user who may read all keys"},
          {.name = "from-password-file", .value = "FILE", .help = "that user's password"}};
}

EtcdSource::EtcdSource(const Context& context) : user_(context.flag("from-user").value_or("")) {
  const std::optional<std::string> url = context.flag("from");
  if (!url) throw Failure(kUsage, "etcd migrate needs --from URL, such as http://127.0.0.1:2379");
  if (url->find(',') != std::string::npos)
    throw Failure(kUsage, "--from takes the URL of one etcd member");
  const TlsFlags tls{source_file(context, "from-cacert"), source_file(context, "from-cert"),
                     source_file(context, "from-key")};
  const bool has_tls_flags = tls.cacert || tls.cert || tls.key;
  const Endpoint endpoint = parse_endpoint(*url, has_tls_flags);
  if (has_tls_flags && !endpoint.tls) {
    throw Failure(kUsage, "--from-cacert, --from-cert and --from-key require an https URL");
  }
  if (endpoint.tls && !tls.cacert)
    throw Failure(kUsage,
                  "an https URL needs --from-cacert FILE, the CA that signed etcd's certificate");
  const std::optional<std::string> password_file = context.flag("from-password-file");
  if (user_.empty() != !password_file) {
    throw Failure(kUsage, "--from-user and --from-password-file must be given together");
  }
  if (password_file) {
    const FileText file = read_file(*password_file);
    if (!file.error.empty())
      throw Failure(kUsage, "cannot read --from-password-file: " + file.error);
    password_ = file.text.substr(0, file.text.find_first_of("\r\n"));
  }
  client_ = std::make_unique<HttpClient>(
      std::vector{endpoint}, endpoint.tls ? TlsIdentity::load(tls, std::nullopt) : nullptr,
      kEtcdTimeout);
  has_credentials_ = !user_.empty() || tls.cert;
  if (!user_.empty()) authenticate();
}

// Everything that is asked of etcd can be repeated.
HttpOutcome EtcdSource::send(const char* path, const boost::json::object& body) {
  HttpRequest request{.method = "POST",
                      .target = path,
                      .headers = {{"Content-Type", "application/json"}},
                      .body = boost::json::serialize(body)};
  if (!token_.empty()) request.headers["Authorization"] = token_;
  for (int attempt = 1;; ++attempt) {
    HttpOutcome outcome = client_->exchange(request);
    const bool has_response = outcome.kind == HttpOutcome::Kind::answered;
    const bool is_last = attempt == kEtcdAttempts;
    if (has_response && (outcome.response.status != 503 || is_last)) return outcome;
    // A wrong address or certificate fails at once.
    if (is_last || (!has_response && response_bytes_ == 0)) {
      // A port that serves only gRPC accepts the connection, and then closes it.
      const bool may_lack_gateway =
          response_bytes_ == 0 &&
          (outcome.is_anybody_there || outcome.kind != HttpOutcome::Kind::unreachable);
      throw Failure(kUnreachable, "cannot read etcd: " + with_source_flags(outcome.error) +
                                      (may_lack_gateway ? kSnapshotAdvice : ""));
    }
    client_->fail_over(std::chrono::seconds(attempt));
  }
}

void EtcdSource::authenticate() {
  token_.clear();
  const HttpOutcome outcome =
      send("/v3/auth/authenticate", {{"name", user_}, {"password", password_}});
  if (outcome.response.status != 200) throw etcd_failure(outcome.response);
  token_ = field(parse_document(outcome.response.body), "token");
}

boost::json::value EtcdSource::call(const char* path, const boost::json::object& body) {
  HttpOutcome outcome = send(path, body);
  // etcd's tokens expire after five minutes by default.
  if (outcome.response.status == 401 && !user_.empty()) {
    authenticate();
    outcome = send(path, body);
  }
  boost::system::error_code error;
  boost::json::value document = boost::json::parse(outcome.response.body, error);
  if (outcome.response.status != 200 || !member(document, "header"))
    throw etcd_failure(outcome.response);
  response_bytes_ = outcome.response.body.size();
  return document;
}

EtcdSource::Summary EtcdSource::summary() {
  const boost::json::value response =
      call("/v3/kv/range",
           {{"key", kZeroByteInBase64}, {"range_end", kZeroByteInBase64}, {"count_only", true}});
  return {etcd_integer(*member(response, "header"), "revision"),
          static_cast<uint64_t>(etcd_integer(response, "count"))};
}

KeyspaceSummary EtcdSource::read(const KeyspaceItemSink& sink,
                                 const std::function<void(double)>& progress) {
  const Summary counted = summary();
  KeyspaceSummary out;
  out.revision = counted.revision;
  out.leases = leases();
  out.has_access_control = has_credentials_;
  uint64_t listed = 0;
  scan(counted.revision, [&](const KeyspaceItem& item) {
    if (item.lease == 0 || out.leases.contains(item.lease)) {
      sink(item);
    } else {
      ++out.expired_keys;
    }
    progress(static_cast<double>(++listed) / static_cast<double>(counted.keys));
  });
  if (listed == counted.keys) return out;
  throw Failure(kFailed, "etcd has counted " + keys_text(counted.keys) + ", but listed " +
                             std::to_string(listed));
}

void EtcdSource::scan(int64_t revision, const KeyspaceItemSink& visit) {
  constexpr uint64_t kSourcePageBytes = 4 << 20;
  constexpr uint64_t kMaxSourcePageKeys = 2048;
  std::string start(1, '\0');
  for (uint64_t limit = 16;;) {
    boost::json::value page = call("/v3/kv/range", {{"key", grey::to_base64(start)},
                                                    {"range_end", kZeroByteInBase64},
                                                    {"revision", std::to_string(revision)},
                                                    {"limit", limit}});
    if (!member(page, "kvs") || array_field(page, "kvs").empty()) return;
    for (const boost::json::value& item : array_field(page, "kvs")) {
      const std::optional<std::string> key = etcd_bytes(item, "key");
      const std::optional<std::string> value = etcd_bytes(item, "value");
      if (!key || !value || *key < start)
        throw Failure(kFailed, "etcd has sent a malformed page of keys");
      start = *key + '\0';
      visit({*key, *value, etcd_integer(item, "create_revision"),
             etcd_integer(item, "mod_revision"), etcd_integer(item, "version"),
             etcd_integer(item, "lease")});
    }
    if (!is_true(page, "more")) return;
    limit = std::clamp<uint64_t>(limit * kSourcePageBytes / response_bytes_, 1,
                                 std::min(2 * limit, kMaxSourcePageKeys));
  }
}

std::map<int64_t, int64_t> EtcdSource::leases() {
  std::map<int64_t, int64_t> ttls;
  const boost::json::value listing = call("/v3/lease/leases", {});
  if (!member(listing, "leases")) return ttls;
  for (const boost::json::value& each : array_field(listing, "leases")) {
    const int64_t id = etcd_integer(each, "ID");
    const boost::json::value lease = call("/v3/lease/timetolive", {{"ID", std::to_string(id)}});
    const int64_t ttl_s = etcd_integer(lease, "grantedTTL");
    if (ttl_s > 0) ttls[id] = ttl_s;
  }
  return ttls;
}

}  // namespace greyctl
