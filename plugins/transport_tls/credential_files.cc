#include "credential_files.h"

#include <algorithm>
#include <boost/json.hpp>
#include <optional>
#include <utility>
#include <vector>

#include "grey/credentials/node_names.h"
#include "grey/glue/address.h"
#include "grey/glue/plugin.h"

namespace grey::tls {
namespace {

constexpr uint64_t kSoonMs = 30ull * 86'400'000;  // as greyctl doctor and the alerts
constexpr uint64_t kLookNs = 60ull * 1'000'000'000;

Ref<Instrument> instrument(Host* host, MetricKind kind, const char* name, const char* help,
                           const std::string& labels) {
  return Ref<Instrument>::adopt(
      host->meter()->instrument(kind, name, help, labels.c_str(), nullptr, 0));
}

// The file's content; nothing without a value for the key, or with `error` filled.
std::optional<std::string> read_secret(Secrets* secrets, const char* key, std::string* error) {
  struct Reader final : SecretReader {
    void content(ByteView bytes) noexcept override { text = std::string(text_of(bytes)); }
    std::optional<std::string> text;
  } reader;
  ErrorText reason = empty_error_text();
  const Status status = secrets->read(key, &reader, &reason);
  if (!status.ok() && status.code != StatusCode::not_found) *error = reason.text;
  return std::move(reader.text);
}

std::vector<std::string> list_of(ConfigView* config, const char* key) {
  std::vector<std::string> items;
  for (uint32_t i = 0; i < config->count(key); ++i) items.emplace_back(config->text_at(key, i));
  return items;
}

}  // namespace

CredentialFiles::CredentialFiles(Host* host)
    : host_(host),
      secrets_(query_interface<Secrets>(host)),
      notices_(query_interface<Notices>(host)),
      failures_(instrument(host, MetricKind::counter, "grey_tls_reload_failures_total",
                           "Failed reloads of keys or certificates; the previous ones stay active.",
                           "")) {}

std::shared_ptr<const Credentials> CredentialFiles::read(std::string* error) {
  if (!secrets_) {
    *error = "the host has no interface " + std::string(Secrets::kInterfaceId);
    return nullptr;
  }
  credentials::CredentialTexts texts;
  error->clear();
  texts.certificate = read_secret(secrets_.get(), "security.tls.cert_file", error).value_or("");
  texts.key = read_secret(secrets_.get(), "security.tls.key_file", error).value_or("");
  texts.authorities = read_secret(secrets_.get(), "security.tls.ca_file", error);
  texts.revocations = read_secret(secrets_.get(), "security.tls.crl_file", error);
  if (!error->empty()) return nullptr;
  std::vector<credentials::Role> roles = {credentials::Role::server};
  if (host_->config()->boolean("security.mtls.enabled", false)) {
    roles.push_back(credentials::Role::client);
  }
  const credentials::Moment moment = {
      host_->clock()->wall_ms(),
      host_->config()->duration_ns("security.tls.expired_grace", 0) / 1'000'000};
  credentials::CredentialError wrong;
  auto made = Credentials::make(texts, roles, moment, &wrong);
  if (made && made->trust() && !is_for_this_node(*made)) {
    wrong = {"security.tls.cert_file",
             "is issued to " + made->info().subject + ", not to this node" +
                 credentials::wildcard_advice(made->info().names,
                                              list_of(host_->config(), "security.tls.peer_names"))};
    made = nullptr;
  }
  if (!made) {
    const char* file = host_->config()->text(wrong.key.c_str());
    *error = wrong.key + ": " + (file ? file : "the file") + " " + wrong.message;
  }
  return made;
}

bool CredentialFiles::is_for_this_node(const Credentials& credentials) const {
  ConfigView* const config = host_->config();
  std::vector<std::string> hosts = list_of(config, "cluster.bootstrap_peers");
  if (hosts.empty()) return true;  // nobody else asks
  for (std::string& host : hosts) host = host_of(host);
  const char* own = config->text("network.advertise_host");
  hosts.emplace_back(own ? own : "");
  const char* id = config->text("node.id");
  return credentials::stands_for_any(credentials.info().names, id ? id : "", hosts,
                                     list_of(config, "security.tls.peer_names"));
}

void CredentialFiles::watch(const Credentials& now, Changed changed) {
  changed_ = std::move(changed);
  timer_ = Ref<Timer>::adopt(host_->loop(0)->make_timer(&look_task_));
  show(now);
  secrets_->set_observer(this);
}

void CredentialFiles::stop(std::function<void()> done) {
  if (changed_) secrets_->set_observer(nullptr);
  changed_ = nullptr;
  timer_ = {};
  if (!reading_) return done();
  stopped_ = std::move(done);
}

void CredentialFiles::on_secrets_changed() noexcept {
  if (std::exchange(reading_, true)) {
    again_ = true;
  } else {
    reload();
  }
}

void CredentialFiles::reload() {
  const auto read_all = [this] {
    std::string error;
    auto credentials = read(&error);
    post(host_->loop(0), [this, credentials, error] { reloaded(credentials, error); });
  };
  if (!submit(host_->workers(), read_all)) read_all();
}

void CredentialFiles::reloaded(std::shared_ptr<const Credentials> credentials,
                               const std::string& error) {
  if (!changed_) {
    reading_ = false;
    if (stopped_) std::exchange(stopped_, nullptr)();
    return;
  }
  if (credentials) {
    log_line(host_, LogLevel::info, "reloaded TLS files; the node certificate is issued to ",
             credentials->info().subject, " and expires on ",
             credentials::date_text(credentials->info().expires_ms));
    show(*credentials);
    changed_(std::move(credentials));
  } else {
    failures_->add(1);
    log_line(host_, LogLevel::error, error, "; keeping the previous keys and certificates");
  }
  say("tls.reload", error.empty() ? "" : "certificate reload failed: " + error);
  if (std::exchange(again_, false)) return reload();
  reading_ = false;
}

// What greyctl certs status compares between nodes.
std::string CredentialFiles::facts_of(const Credentials& credentials) {
  const auto describe = [](const credentials::CertificateInfo& info) {
    return boost::json::object{{"subject", info.subject},
                               {"expires_ms", info.expires_ms},
                               {"sha256", credentials::fingerprint_text(info)}};
  };
  boost::json::object out = describe(credentials.info());
  const credentials::CertificateInfo* by = credentials.authority();
  out["authority"] = by ? boost::json::value(credentials::fingerprint_text(*by)) : nullptr;
  boost::json::array authorities;
  if (const credentials::Trust* trust = credentials.trust()) {
    for (const auto& authority : trust->authorities()) authorities.push_back(describe(authority));
  }
  out["authorities"] = std::move(authorities);
  return boost::json::serialize(out);
}

void CredentialFiles::show(const Credentials& credentials) {
  if (notices_) {
    notices_->set("certificate", NoticeKind::fact, facts_of(credentials).c_str());
  }
  expiring_ = credentials.first_to_expire();
  uint64_t chain_expires_ms = ~uint64_t{0};
  for (const auto& certificate : credentials.chain()) {
    chain_expires_ms =
        std::min(chain_expires_ms, credentials::time_ms(X509_get0_notAfter(certificate.get())));
  }
  show_expiry("cert_file", chain_expires_ms);
  if (const credentials::Trust* trust = credentials.trust()) {
    uint64_t first_ms = ~uint64_t{0};
    for (const auto& authority : trust->authorities()) {
      first_ms = std::min(first_ms, authority.expires_ms);
    }
    show_expiry("ca_file", first_ms);
    revocations_expire_ms_ = trust->revocations_expire_ms();
    if (revocations_expire_ms_ != 0) show_expiry("crl_file", revocations_expire_ms_);
  }
  look_at_expiry();
}

void CredentialFiles::show_expiry(const char* file, uint64_t expires_ms) {
  instrument(host_, MetricKind::gauge, "grey_tls_expiry_timestamp_seconds",
             "Earliest expiry time of the certificates or CRLs in a security.tls file.",
             std::string("file=\"") + file + "\"")
      ->set(static_cast<double>(expires_ms / 1000));
}

void CredentialFiles::look_at_expiry() {
  const uint64_t now_ms = host_->clock()->wall_ms();
  std::string text;
  const uint64_t expires_ms = expiring_.info.expires_ms;
  if (expires_ms < now_ms + kSoonMs) {
    text = (expiring_.is_leaf ? "its certificate" : "its CA " + expiring_.info.subject) +
           (expires_ms <= now_ms ? " expired on " : " expires on ") +
           credentials::date_text(expires_ms) + "; replace security.tls." +
           (expiring_.in_ca_file ? "ca_file" : "cert_file") + " (no restart needed)";
  }
  say("tls.expiry", text);
  const bool stale = revocations_expire_ms_ != 0 && revocations_expire_ms_ <= now_ms;
  say("tls.revocations", stale ? "security.tls.crl_file expired on " +
                                     credentials::date_text(revocations_expire_ms_) +
                                     "; it is still enforced, but should be replaced"
                               : "");
  timer_->arm(host_->loop(0)->now_ns() + kLookNs);
}

void CredentialFiles::say(const char* topic, const std::string& text) {
  if (notices_) notices_->set(topic, NoticeKind::problem, text.c_str());
}

}  // namespace grey::tls
