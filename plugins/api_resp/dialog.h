// What a client has said about its connection, and what its next command means by that.
#ifndef GREY_PLUGINS_API_RESP_DIALOG_H_
#define GREY_PLUGINS_API_RESP_DIALOG_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "command.h"
#include "connection.h"
#include "multi.h"

namespace grey::resp {

// Of one connection, on its loop.
class Dialog {
 public:
  Dialog(Context* context, Stream* stream, MemoryAccount* memory, Connection::Push push,
         Connection::Disconnect disconnect)
      : connection_(context, stream, memory, std::move(push), std::move(disconnect)) {}

  // Commands in the order in which they came; each call is begun in that order, too.
  Call next(Arguments words);
  // The last answer, to what is no command.
  Call end(std::string_view error) const;
  // A call with `holds_input` has ended. Returns the call of the command that it has prepared.
  std::optional<Call> resume(const Call& ended);

  Connection& connection() { return connection_; }
  bool is_subscribed() const {
    return connection_.subscriber.channel_count() + connection_.subscriber.pattern_count() != 0;
  }
  // What the connection keeps between commands.
  uint64_t transaction_bytes() const { return multi_.held_bytes(); }
  uint64_t held_bytes() const {
    return multi_.memory_bytes() + connection_.subscriber.held_bytes();
  }

  // The commands that have their own meaning inside MULTI.
  Call auth(const Arguments& words) { return sign_in("auth", try_auth, words); }
  Call hello(const Arguments& words) { return sign_in("hello", try_hello, words); }
  Call eval(const Arguments& words);
  Call publish(const Arguments& words);
  Call select(const Arguments& words);
  Call reset(const Arguments& words);
  Call quit(const Arguments& words);
  Call multi(const Arguments& words);
  Call exec(const Arguments& words);
  Call discard(const Arguments& words);
  Call watch(const Arguments& words);
  Call unwatch(const Arguments& words);

 private:
  // A step that a command needs before it can be interpreted, such as fetching its script.
  struct Preparation {
    Arguments words;
    bool has_ended = false;
    std::optional<StoreError> error = {};
    bool is_for_token = false;  // another preparation may follow it
  };

  Call interpret(const Command* command, const Arguments& words);
  Call await_token(const Arguments& words);
  Call run_or_queue(Plan plan, const Arguments& words);
  Call refuse(std::string_view error);
  Call prepare(const Arguments& words, std::function<void(std::function<void()> done)> step);
  // Nothing: the database can be used.
  std::optional<Call> open_database(uint32_t database, const Arguments& words);
  Call sign_in(std::string_view name, std::optional<Call> (*attempt)(Connection*, const Arguments&),
               const Arguments& words);
  void leave_multi();

  Connection connection_;
  Multi multi_{&connection_};
  std::optional<Preparation> preparation_;
  bool has_awaited_token_ = false;  // for the command that is being interpreted
  // A SELECT inside MULTI applies to the commands queued after it, and lasts only if EXEC succeeds.
  uint32_t database_before_multi_ = 0;
  std::optional<uint32_t> database_after_exec_;
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_DIALOG_H_
