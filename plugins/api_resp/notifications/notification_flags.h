// Which keyspace notifications are sent, in the syntax of Redis's notify-keyspace-events.
#ifndef GREY_PLUGINS_API_RESP_NOTIFICATION_FLAGS_H_
#define GREY_PLUGINS_API_RESP_NOTIFICATION_FLAGS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace grey::resp {

inline constexpr char kNotificationOption[] = "plugins.options.resp.notify_keyspace_events";

class NotificationFlags {
 public:
  // Classes of events that cannot occur in Grey, such as those of lists, are accepted. `m` and `n`
  // are not: their events occur, but watches do not report them. Sets `error` on failure.
  static std::optional<NotificationFlags> parse(std::string_view text, std::string* error);

  // `flag` is not `A`.
  bool has(char flag) const;
  // Whether any notification is sent.
  bool is_enabled() const;
  // Whether every notification that `requested` asks for is sent. A value that turns notifications
  // off is satisfied only if they are off.
  bool satisfies(NotificationFlags requested) const;
  // In the order in which Redis reports the flags.
  std::string text() const;

 private:
  uint32_t bits_ = 0;
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_NOTIFICATION_FLAGS_H_
