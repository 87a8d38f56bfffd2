// A repository in an S3 bucket.
#ifndef GREY_CLI_REPOSITORY_S3_STORE_H_
#define GREY_CLI_REPOSITORY_S3_STORE_H_

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <stop_token>
#include <vector>

#include "repository/credential_cache.h"
#include "repository/object_store.h"
#include "repository/web_connection.h"

namespace greyctl::backups {

// How the server is asked to encrypt new objects. Empty fields leave it to the bucket.
struct ServerEncryption {
  std::string algorithm;
  std::string kms_key_id;
};

// Reads its settings for each request, so credentials can rotate. Retries with backoff.
class S3Store final : public ObjectStore {
 public:
  using Warn = std::function<void(const std::string&)>;

  // Calls `warn` at most once, during a request, if one source of credentials overrides another.
  S3Store(S3Location location, ServerEncryption encryption, EnvironmentLookup variable,
          std::stop_token stop, Warn warn = {});

  std::string location() const override;
  void put(const std::string& name, std::string_view bytes) override;
  std::optional<std::string> get(const std::string& name) override;
  void remove(const std::string& name) override;
  void list(const std::string& directory, const std::string& after, const Visitor& visit) override;

 private:
  using BodyCheck = std::function<bool(std::string_view)>;

  struct Request {
    std::string method;
    std::string target;  // The percent-encoded path and query below the bucket.
    std::string_view body = {};
  };

  struct Access {
    S3Settings settings;
    AwsCredentials credentials;
  };

  std::string target_of(const std::string& name) const;
  // The body of a successful response, or null for a key that does not exist. A body that fails
  // `is_valid` is requested again. `action` and `name` are for error messages.
  std::optional<std::string> send(const Request& request, const char* action,
                                  const std::string& name, const BodyCheck& is_valid = {});
  Access load_access();
  WebResponse attempt(const Access& access, const Request& request);
  WebResponse exchange(const Access& access, WebRequest request);

  const S3Location location_;
  const ServerEncryption encryption_;
  const EnvironmentLookup variable_;
  const std::stop_token stop_;
  const Warn warn_;
  CredentialCache credentials_;
  std::atomic<bool> has_warned_ = false;
  std::atomic<int> max_attempts_ = 0;  // Of the settings that were read last.
  std::atomic<bool> had_access_ = false;
  std::atomic<bool> had_endpoint_ = false;
  std::mutex mutex_;
  std::vector<std::unique_ptr<WebConnection>> idle_;  // Guarded by mutex_.
  std::string bucket_region_;  // Guarded by mutex_. Set if the server corrected the region.
};

}  // namespace greyctl::backups

#endif  // GREY_CLI_REPOSITORY_S3_STORE_H_
