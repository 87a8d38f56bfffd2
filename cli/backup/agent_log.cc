#include "backup/agent_log.h"

#include <boost/json/serialize.hpp>

#include "backup/wording.h"
#include "encoding.h"
#include "repository/utc_time.h"
#include "snapshot_view.h"

namespace greyctl::backups {

void AgentLog::event(const char* name, const std::string& text, boost::json::object fields) {
  const std::lock_guard lock(mutex_);
  if (json_) {
    fields["event"] = name;
    out_ << boost::json::serialize(fields) << '\n' << std::flush;
  } else if (!text.empty()) {
    out_ << text << '\n' << std::flush;
  }
}

void AgentLog::warning(const std::string& text) {
  const std::lock_guard lock(mutex_);
  err_ << "greyctl: warning: " + text + "\n" << std::flush;
}

void AgentLog::stored(const StoredFull& stored, const std::string& location) {
  const Full& full = stored.full;
  event("backup",
        std::string("Stored and verified the ") + (full.anchor ? "base" : "backup") + " of " +
            utc_text(full.stamp.time_ms) + " in " + escape_for_display(location) + ": " +
            counted(stored.manifest.keys, "key") + ", " + size_text(stored.manifest.bytes),
        {{"kind", kind_text(full)},
         {"changed", true},
         {"taken_at_ms", full.stamp.time_ms},
         {"cluster_id", cluster_text(full.cluster)},
         {"keys", stored.manifest.keys},
         {"bytes", stored.manifest.bytes}});
}

void AgentLog::pruned(size_t backups) {
  if (backups == 0) return;
  event("pruned", "Deleted " + counted(backups, "expired backup"), {{"backups", backups}});
}

}  // namespace greyctl::backups
