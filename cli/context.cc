#include "context.h"

#include <algorithm>
#include <charconv>
#include <filesystem>

#include "duration.h"
#include "encoding.h"
#include "failure.h"
#include "tls/identity.h"
#include "token.h"

namespace greyctl {
namespace {

std::optional<NamedFile> tls_file(const Context& context, const std::string& flag,
                                  const char* variable) {
  if (const auto path = context.flag(flag)) return NamedFile{*path, "--" + flag};
  const char* path = context.variable(variable);
  if (path == nullptr || *path == '\0') return std::nullopt;
  return NamedFile{path, variable};
}

TlsFlags tls_files(const Context& context) {
  TlsFlags files = {tls_file(context, "cacert", "GREY_CACERT"),
                    tls_file(context, "cert", "GREY_CERT"), tls_file(context, "key", "GREY_KEY")};
  // GREY_KEY belongs to the certificate that --cert replaces.
  if (context.has("cert") && !context.has("key")) files.key.reset();
  return files;
}

// The program may change its directory. Links stay, because a rotation may redirect them.
std::string path_variable(const std::string& name, const std::string& path) {
  std::error_code error;
  const std::filesystem::path absolute = std::filesystem::absolute(path, error);
  return name + "=" + (error ? path : absolute.string());
}

}  // namespace

Context::Context(const Arguments& arguments, const Environment& environment)
    : arguments_(arguments), environment_(environment) {
  const ExitCode usage = arguments.command->usage_exit_code;
  const std::string format = flag("format").value_or("table");
  if (format != "table" && format != "json") {
    const bool writes_file = std::ranges::count(command().flags, "output", &Flag::name) != 0;
    throw Failure(usage, "-o must be table or json, not '" + escape_for_display(format) + "'" +
                             (writes_file ? "; give a path with --output" : ""));
  }
  json_ = format == "json";
  const char* no_colour = environment.variable("NO_COLOR");
  colour_ = environment.out_is_terminal && (no_colour == nullptr || *no_colour == '\0');
  if (const auto text = flag("timeout")) {
    const auto timeout = parse_duration(*text);
    if (!timeout || timeout->count() == 0) {
      throw Failure(usage, "--timeout must be a duration like 500ms, 5s or 1m30s, not '" +
                               escape_for_display(*text) + "'");
    }
    timeout_ = *timeout;
  }
}

std::ostream& Context::out() const {
  return json_ && environment_.out_is_terminal ? terminal_json_ : environment_.out;
}

std::optional<std::string> Context::flag(const std::string& name) const {
  const auto found = arguments_.flags.find(name);
  if (found == arguments_.flags.end()) return std::nullopt;
  return found->second.front();
}

std::vector<std::string> Context::all(const std::string& flag) const {
  const auto found = arguments_.flags.find(flag);
  return found == arguments_.flags.end() ? std::vector<std::string>() : found->second;
}

uint64_t Context::number(const std::string& name, uint64_t usual, uint64_t least,
                         uint64_t most) const {
  const auto text = flag(name);
  if (!text) return usual;
  uint64_t value = 0;
  const auto [end, error] = std::from_chars(text->data(), text->data() + text->size(), value);
  if (error == std::errc() && end == text->data() + text->size() && value >= least && value <= most)
    return value;
  throw Failure(kUsage, "--" + name + " must be a number from " + std::to_string(least) + " to " +
                            std::to_string(most) + ", not '" + escape_for_display(*text) + "'");
}

// Whoever gives certificates means an encrypted connection; to speak plaintext instead would be
// the opposite.
void Context::refuse_idle_certificates(const std::vector<Endpoint>& endpoints) const {
  for (const Endpoint& endpoint : endpoints) {
    if (endpoint.tls) return;
  }
  for (const char* name : {"cacert", "cert", "key"}) {
    if (!has(name)) continue;
    throw Failure(kUsage, std::string("--") + name + " requires an https endpoint, but " +
                              endpoints.front().url() + " is plain HTTP");
  }
}

Api& Context::api() {
  if (!api_) {
    const std::string config = config_path();
    const TlsFlags tls = tls_files(*this);
    endpoints_ = choose_endpoints(all("endpoint"), environment_.variable, config,
                                  tls.cacert || tls.cert || tls.key);
    // Of the nodes in GREY_ENDPOINTS, only this machine's accepts its token.
    if (has("local-token") && !has("endpoint") && endpoints_.size() > 1) {
      if (const auto own = endpoint_from_config(config, environment_.variable)) {
        endpoints_.insert(endpoints_.begin(), *own);
      }
    }
    refuse_idle_certificates(endpoints_);
    if (std::any_of(endpoints_.begin(), endpoints_.end(),
                    [](const Endpoint& e) { return e.tls; })) {
      identity_ = TlsIdentity::load(tls, read_node_config(config, environment_.variable));
    }
    token_ = choose_token({.file = flag("token-file"), .local = has("local-token")},
                          environment_.variable);
    api_ = std::make_unique<Api>(endpoints_, identity_, timeout_, token_);
    if (is_dry_run() && !command().has_own_dry_run) api_->forbid_changes();
  }
  return *api_;
}

const std::vector<Endpoint>& Context::endpoints() {
  (void)api();
  return endpoints_;
}

const std::shared_ptr<const TlsIdentity>& Context::identity() {
  (void)api();
  return identity_;
}

const std::string& Context::token() {
  (void)api();
  return token_.secret();
}

// The program may use another cluster or identity, so it gets neither endpoints nor the token, and
// its own variables stay.
std::vector<std::string> Context::tls_variables() const {
  std::vector<std::string> variables;
  for (const char* name : {"GREY_CACERT", "GREY_CERT", "GREY_KEY"}) {
    if (variable(name) != nullptr) return variables;
  }
  const TlsFlags tls = tls_files(*this);
  if (tls.cacert) variables.push_back(path_variable("GREY_CACERT", tls.cacert->path));
  if (tls.cert) variables.push_back(path_variable("GREY_CERT", tls.cert->path));
  if (tls.key) variables.push_back(path_variable("GREY_KEY", tls.key->path));
  return variables;
}

void Context::print_verbatim(const std::string& document) const {
  (void)parse_document(document);
  out() << document;
  if (!document.ends_with('\n')) out() << '\n';
}

}  // namespace greyctl
