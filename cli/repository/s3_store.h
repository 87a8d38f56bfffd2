// A repository in an S3 bucket.
#ifndef GREY_CLI_REPOSITORY_S3_STORE_H_
#define GREY_CLI_REPOSITORY_S3_STORE_H_

#include <memory>
#include <mutex>
#include <stop_token>
#include <vector>

#include "repository/object_store.h"
#include "repository/s3_connection.h"

namespace greyctl::backups {

// Reads its settings for each request, so credentials can rotate. Retries with backoff.
class S3Store final : public ObjectStore {
 public:
  S3Store(S3Location location, EnvironmentLookup variable, std::stop_token stop);

  std::string location() const override;
  void put(const std::string& name, std::string_view bytes) override;
  std::optional<std::string> get(const std::string& name) override;
  void remove(const std::string& name) override;
  void list(const std::string& directory, const std::string& after, const Visitor& visit) override;

 private:
  using BodyCheck = std::function<bool(std::string_view)>;

  std::string target_of(const std::string& name) const;
  // The body of a successful response, or null for a key that does not exist. A body that fails
  // `is_valid` is requested again. `action` and `name` are for error messages.
  std::optional<std::string> send(const S3Request& request, const char* action,
                                  const std::string& name, const BodyCheck& is_valid = {});
  S3Response attempt(S3Settings& settings, const S3Request& request);

  const S3Location location_;
  const EnvironmentLookup variable_;
  const std::stop_token stop_;
  std::mutex mutex_;
  std::vector<std::unique_ptr<S3Connection>> idle_;  // Guarded by mutex_.
  std::string bucket_region_;  // Guarded by mutex_. Set if the server corrected the region.
};

}  // namespace greyctl::backups

#endif  // GREY_CLI_REPOSITORY_S3_STORE_H_
