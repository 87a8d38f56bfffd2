// The output of greyctl backup run: one line of text or JSON for each event.
#ifndef GREY_CLI_BACKUP_AGENT_LOG_H_
#define GREY_CLI_BACKUP_AGENT_LOG_H_

#include <boost/json/object.hpp>
#include <mutex>
#include <ostream>
#include <string>

#include "backup/stream_upload.h"

namespace greyctl::backups {

// Thread-safe.
class AgentLog {
 public:
  AgentLog(std::ostream& out, std::ostream& err, bool json) : out_(out), err_(err), json_(json) {}

  // An event without `text` appears only in JSON.
  void event(const char* name, const std::string& text, boost::json::object fields = {});
  void warning(const std::string& text);

  void stored(const StoredFull& stored, const std::string& location);
  void pruned(size_t backups);

 private:
  std::mutex mutex_;
  std::ostream& out_;
  std::ostream& err_;
  const bool json_;
};

}  // namespace greyctl::backups

#endif  // GREY_CLI_BACKUP_AGENT_LOG_H_
