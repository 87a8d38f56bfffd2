// Which master keys the members need after a rotation, or would need after a previewed one.
#ifndef GREY_CLI_ENCRYPTION_ROTATION_VERDICT_H_
#define GREY_CLI_ENCRYPTION_ROTATION_VERDICT_H_

#include <boost/json/object.hpp>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace greyctl::encryption {

class RotationVerdict {
 public:
  // `status` is the encryption status from before the rotation whose response is `result`.
  RotationVerdict(const boost::json::value& status, const boost::json::value& result,
                  bool is_preview);

  // Whether members that shared a master key end with different ones.
  bool diverges() const { return diverges_; }

  std::string text() const;
  void add_to(boost::json::object* document) const;

 private:
  std::map<std::string, std::vector<std::string>> nodes_by_needed_key_;
  std::set<std::string> removable_keys_;
  std::vector<std::string> failed_nodes_;
  std::vector<std::string> credential_nodes_;  // those whose master key is unchanged
  bool has_changed_key_ = false;
  bool diverges_ = false;
};

}  // namespace greyctl::encryption

#endif  // GREY_CLI_ENCRYPTION_ROTATION_VERDICT_H_
