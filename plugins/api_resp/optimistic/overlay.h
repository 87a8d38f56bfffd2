// Keys as they were read at one point in time, with the changes of the commands that have run
// since. The changes are committed only if none of those keys has changed meanwhile.
#ifndef GREY_PLUGINS_API_RESP_OVERLAY_H_
#define GREY_PLUGINS_API_RESP_OVERLAY_H_

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "grey/kv_txn.h"
#include "plan.h"

namespace grey::resp {

class ScriptRunner;

// Each key takes two parts of a transaction.
inline constexpr size_t kMaxOverlayKeys = kMaxTxnParts / 2;

struct KeyValue {
  Buffer bytes;
  uint64_t ttl_ms = 0;  // 0: none
};

struct ReadKey {
  std::optional<KeyValue> value;
  uint64_t revision = 0;
  Buffer version;  // empty below feature level 3
};

struct KeyPattern {
  uint32_t database = 0;
  std::string glob;

  bool operator==(const KeyPattern&) const = default;
};

struct Snapshot {
  std::map<std::string, ReadKey, std::less<>> keys;
  // `keys` has all that matched these just before it was read.
  std::vector<KeyPattern> patterns;
};

struct Publication {
  Buffer channel;
  Buffer message;
};

// Used by one thread at a time.
class Overlay {
 public:
  struct Change {
    std::optional<KeyValue> value;
    bool sets_value = false;
    bool sets_ttl = false;
    bool is_merged = false;   // several commands have changed the key
    uint32_t command = 0;     // the last of them
    uint64_t edit_epoch = 0;  // the value may be changed in place while this epoch lasts
  };
  // Everything that a failed run must take back.
  struct Effects {
    std::map<std::string, Change, std::less<>> changes;
    std::vector<Publication> publications;
    uint64_t bytes = 0;       // of the new values and messages
    bool has_merged = false;  // see Change::is_merged
  };

  // Work is measured in bytes that are copied or scanned. A step of matches() takes as long as so
  // many.
  static constexpr uint64_t kBytesPerMatchStep = 8;

  // `snapshot` and `scripts` outlive it. `now_ms` is the wall clock.
  Overlay(const Snapshot* snapshot, uint64_t max_value_bytes, uint64_t now_ms,
          ScriptRunner* scripts)
      : snapshot_(snapshot),
        max_value_bytes_(max_value_bytes),
        now_ms_(now_ms),
        scripts_(scripts) {}

  // A key that was not read appears to be missing, and is listed in unread_keys(); the run is then
  // repeated with it.
  // It counts no work; a caller that copies or scans the value does.
  std::optional<KeyValue> get(const Buffer& key);
  // The existing keys that `is_listed` accepts; it implements the pattern. If the pattern was not
  // read, it becomes unlisted_pattern(), and the run is repeated with its keys.
  std::vector<std::string> list(const KeyPattern& pattern,
                                const std::function<bool(std::string_view)>& is_listed);
  // The value must not exceed max_value_bytes().
  void put(const Buffer& key, Buffer value, uint64_t ttl_ms);
  void put_keeping_ttl(const Buffer& key, Buffer value);
  // Like put_keeping_ttl(), for a value that nothing else refers to. It is then editable, so that a
  // series of small writes copies it only once.
  void put_edited(const Buffer& key, Buffer value);
  bool is_editable(const Buffer& key) const;
  // Must be called before a key's value is stored anywhere else. No value is editable afterwards.
  void share_values() { ++edit_epoch_; }
  // These two do nothing for a missing key.
  void erase(const Buffer& key);
  void set_ttl(const Buffer& key, uint64_t ttl_ms);
  // Sent after the commit.
  void publish(Publication publication);

  // Work from now on counts against `bytes`. Beyond that, commands are cut short, and the run must
  // be discarded.
  void set_work_limit(uint64_t bytes) { work_left_bytes_ = bytes; }
  // Returns false if the limit is exceeded.
  bool charge_work(uint64_t bytes);
  bool exceeds_work_limit() const { return exceeds_work_limit_; }
  // Lowers the limit on one reply.
  void limit_replies(uint64_t bytes) { max_reply_bytes_ = std::min(max_reply_bytes_, bytes); }
  bool exceeds_reply_limit() const { return reply_overflows_; }

  // Runs a plan of either kind, as the store would.
  void run(const Plan& plan, Reply* reply);
  // Later changes belong to another command. A script or a transaction counts as one.
  void end_command() { ++command_; }

  uint64_t max_value_bytes() const { return max_value_bytes_; }
  uint64_t now_ms() const { return now_ms_; }
  ScriptRunner* scripts() const { return scripts_; }
  // Whether the effects are too large for one transaction, or the work or a reply is over its
  // limit.
  bool overflows() const;
  const Effects& effects() const { return effects_; }
  // A copy that later commands do not change.
  Effects checkpoint();
  void restore(Effects effects) { effects_ = std::move(effects); }
  const std::vector<std::string>& unread_keys() const { return unread_; }
  // The keys of the snapshot that were used before the first unread one.
  const std::set<std::string_view>& used_keys() const { return used_; }
  const std::optional<KeyPattern>& unlisted_pattern() const { return unlisted_; }

 private:
  // The reply of a transaction has space for at least so many values of the maximum size.
  static constexpr uint64_t kReplyValues = 4;

  void run_steps(const Plan& plan, Reply* reply);
  void change(const Buffer& key, std::optional<KeyValue> value, bool sets_value, bool sets_ttl);

  const Snapshot* const snapshot_;
  const uint64_t max_value_bytes_;
  const uint64_t now_ms_;
  ScriptRunner* const scripts_;
  Effects effects_;
  uint32_t command_ = 0;
  std::set<std::string_view> used_;
  std::optional<KeyPattern> unlisted_;
  uint64_t edit_epoch_ = 1;
  uint64_t max_reply_bytes_ = kReplyValues * max_value_bytes_;
  bool reply_overflows_ = false;
  uint64_t work_left_bytes_ = UINT64_MAX;
  bool exceeds_work_limit_ = false;
  std::vector<std::string> unread_;  // in order of first use
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_OVERLAY_H_
