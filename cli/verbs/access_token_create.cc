#include <openssl/sha.h>
#include <unistd.h>

#include <boost/json.hpp>
#include <cerrno>
#include <cstring>
#include <filesystem>

#include "change.h"
#include "encoding.h"
#include "grey/common/client_identity.h"
#include "new_files.h"
#include "read_file.h"
#include "repository/digest.h"
#include "verbs/access_api.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

constexpr size_t kTokenSecretBytes = 32;

struct ChosenSecret {
  std::string text;
  bool is_new = false;  // Its file does not exist yet.
};

// Only this form is masked in logs, and is long enough for an unsalted hash.
ChosenSecret choose_secret(const std::string& path) {
  const std::string source = "secret file '" + escape_for_display(path) + "'";
  const FileText file = read_file(path, BearerToken::kMaxFileBytes);
  if (file.is_missing) {
    if (::access(std::filesystem::path(path).replace_filename(".").c_str(), W_OK) != 0) {
      const std::string reason = std::strerror(errno);
      throw Failure(kFailed, "cannot create " + source + ": " + reason);
    }
    return {std::string(grey::kSecretPrefix) +
                backups::hex_of(backups::random_bytes(kTokenSecretBytes)),
            true};
  }
  if (!file.error.empty()) throw Failure(kUsage, "cannot read " + source + ": " + file.error);
  const std::string secret = BearerToken::parse(file.text, source).secret();
  if (!secret.starts_with(grey::kSecretPrefix) ||
      !backups::is_hex(secret.substr(grey::kSecretPrefix.size()), 2 * kTokenSecretBytes)) {
    throw Failure(kUsage, source +
                              " must contain grey_ and 64 lowercase hexadecimal digits, as from: "
                              "echo grey_$(openssl rand -hex 32)");
  }
  return {secret};
}

std::string secret_hash_text(const std::string& secret) {
  std::string hash(SHA256_DIGEST_LENGTH, '\0');
  SHA256(reinterpret_cast<const uint8_t*>(secret.data()), secret.size(),
         reinterpret_cast<uint8_t*>(hash.data()));
  return backups::hex_of(hash);
}

int create_named_token(Context& context, const std::string& name) {
  AdminChange change{"create the token " + name,
                     "access/tokens/create",
                     {{"name", name}, {"roles", required_roles(context)}}};
  if (const auto ttl = context.flag("ttl"))
    change.arguments["ttl"] = checked_rule_text(*ttl, "--ttl");
  const auto path = context.flag("secret-file");
  const ChosenSecret secret = path ? choose_secret(*path) : ChosenSecret();
  if (path) change.arguments["secret_sha256"] = secret_hash_text(secret.text);
  if (!approve(context, change)) return kDone;
  const AccessRequest request{
      .method = "POST", .path = "tokens", .body = change.arguments, .on_404 = Missing::thing};
  if (!path) return call_access_api(context, request, print_token_secret);
  // A refused token leaves no file. The file precedes the token, so a crash cannot lose the secret.
  if (!preview(context, change).has_value()) {
    throw Failure(kFailed,
                  "--secret-file needs version 0.4.0 or later on the node; nothing was changed");
  }
  if (secret.is_new) write_new_files({{*path, secret.text + "\n", true}});
  return call_access_api(context, request, [&](Context&, const boost::json::value&) {
    context.out() << "Token " << name << " saved" << unchanged_suffix(context) << '\n';
  });
}

int access_token_create(Context& context) {
  const std::string name = checked_rule_text(context.values()[0], "the token name");
  try {
    return create_named_token(context, name);
  } catch (const Failure& failure) {
    const std::string_view message = failure.what();
    const bool exists = http_status_of(failure) == 409 && message.starts_with("a token named ");
    if (!exists || !context.has("if-absent")) throw;
    context.err() << "greyctl: " << message.substr(0, message.find(';'))
                  << "; nothing was changed\n";
    context.set_changed(false);
    if (context.json()) context.out() << boost::json::object{{"name", name}} << '\n';
    return kDone;
  }
}

}  // namespace

Command access_token_create_command() {
  return {.words = {"access", "token", "create"},
          .arguments = "NAME --role ROLE",
          .min_arguments = 1,
          .max_arguments = 1,
          .summary = "Create a token and print its secret",
          .details =
              "Prints only the secret. The cluster stores a hash, so the secret cannot be shown\n"
              "again. HTTP clients send 'Authorization: Bearer SECRET' and Redis clients send\n"
              "'AUTH SECRET'. greyctl reads it from --token-file, GREY_TOKEN or GREY_TOKEN_FILE.",
          .flags = {{.name = "role",
                     .value = "ROLE",
                     .help = "role of the token; required, repeatable",
                     .repeatable = true,
                     .choices = {.words = {"admin"}, .listed = &kRoleNames}},
                    {.name = "ttl",
                     .value = "TIME",
                     .help = "expire the token after TIME, such as 90d (default: never)"},
                    {"secret-file", "FILE",
                     "use the secret in FILE, or write a new one there if FILE\n"
                     "is missing, instead of printing it; safe to repeat"},
                    {"if-absent", "", "leave an existing token unchanged and exit 0"}},
          .examples = {{"greyctl access token create shop-1 --role shop --ttl 90d",
                        "create a token for an application"},
                       {"greyctl access token create ci --role shop --secret-file ci.token",
                        "in a provisioning script"},
                       {"greyctl access token create ops --role admin > ops.token",
                        "save an admin token (run umask 077 first)"}},
          .run = access_token_create};
}

}  // namespace greyctl
