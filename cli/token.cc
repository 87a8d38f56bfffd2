#include "token.h"

#include "encoding.h"
#include "failure.h"
#include "read_file.h"

namespace greyctl {
namespace {

BearerToken read_token_file(const std::string& path, const std::string& given_by) {
  const std::string source = "token file '" + escape_for_display(path) + "' (" + given_by + ")";
  const FileText file = read_file(path, BearerToken::kMaxFileBytes);
  if (!file.error.empty()) throw Failure(kUsage, "cannot read " + source + ": " + file.error);
  return BearerToken::parse(file.text, source, path);
}

BearerToken read_local_token(const EnvironmentLookup& environment) {
  const std::string config_file = config_path(environment);
  const std::optional<NodeConfig> config = read_node_config(config_file, environment);
  const std::string data_dir = config ? config->data_dir : kDefaultDataDir;
  if (data_dir.empty()) {
    throw Failure(kUsage, "cannot find the local token: node.data_dir in " +
                              escape_for_display(config_file) +
                              " uses a variable that is not set; set it, or pass --token-file "
                              "DATA_DIR/service_kv/admin.token");
  }
  const std::string path = data_dir + "/service_kv/admin.token";
  const std::string source = "the local token '" + escape_for_display(path) + "'";
  const FileText file = read_file(path, BearerToken::kMaxFileBytes);
  if (file.error.empty()) return BearerToken::parse(file.text, source, path);
  std::string message = "cannot read " + source + ": " + file.error;
  if (file.is_missing) message += "; a node creates it once the cluster has any access rule";
  if (file.is_forbidden) message += "; run greyctl as root or as the user that runs greyd";
  if (!config) {
    message += " (the default data directory was assumed because " +
               escape_for_display(config_file) + " cannot be read)";
  }
  throw Failure(kUsage, message);
}

}  // namespace

BearerToken choose_token(const TokenFlags& flags, const EnvironmentLookup& environment) {
  if (flags.file && flags.local) {
    throw Failure(kUsage, "--token-file and --local-token cannot be used together");
  }
  if (flags.file) return read_token_file(*flags.file, "--token-file");
  if (flags.local) return read_local_token(environment);
  const char* secret = environment("GREY_TOKEN");
  if (secret != nullptr && *secret != '\0') return BearerToken::parse(secret, "GREY_TOKEN");
  const char* path = environment("GREY_TOKEN_FILE");
  if (path != nullptr && *path != '\0') return read_token_file(path, "GREY_TOKEN_FILE");
  return {};
}

}  // namespace greyctl
