// What a client has said about its connection, and what its next command means by that.
#ifndef GREY_PLUGINS_API_RESP_DIALOG_H_
#define GREY_PLUGINS_API_RESP_DIALOG_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "authentication.h"
#include "command.h"
#include "context.h"
#include "key_walk.h"
#include "plan.h"
#include "plan_work.h"
#include "request_parser.h"
#include "work.h"

namespace grey::resp {

// Of one connection, on its loop.
class Dialog {
 public:
  Dialog(Context* context, Stream* stream);

  // Commands in the order in which they came; each call is begun in that order, too.
  Call next(const Arguments& words);
  // The last answer, to what is no command.
  Call end(std::string_view error);

  // What the connection keeps between commands.
  uint64_t held_bytes() const { return kept_bytes_; }

  // What commands about the connection do (connection_commands.cc).
  void hello(const Arguments& words);
  void auth(const Arguments& words);
  void client(const Arguments& words);
  void eval(const Arguments& words);
  void evalsha(const Arguments& words);
  void script(const Arguments& words);
  void info(const Arguments& words);
  void reset(const Arguments& words);
  void quit(const Arguments& words);
  void readonly(const Arguments& words);
  void readwrite(const Arguments& words);
  void scan(const Arguments& words);
  void keys(const Arguments& words);
  void multi(const Arguments& words);
  void exec(const Arguments& words);
  void discard(const Arguments& words);
  void watch(const Arguments& words);
  void unwatch(const Arguments& words);

 private:
  // By key: the revision that it had, 0: it was missing.
  using Watched = std::map<std::string, uint64_t>;

  void answer(Plan plan, PlanWork::Before before = {});
  void say(std::string_view simple);
  void refuse(std::string_view error);
  void queue(const Command& command, Plan plan);
  void forget_transaction();
  void walk(KeyWalk::Options options);

  Context* context_;
  Loop* loop_;
  const std::string address_;
  const uint64_t id_;
  Authentication authentication_;
  uint32_t protocol_ = 2;
  std::string name_;
  bool stale_ = false;  // READONLY: reads may be

  bool in_multi_ = false;
  std::string fault_;  // of a command in the transaction: it will not be done
  std::vector<Plan> queued_;
  uint64_t kept_bytes_ = 0;  // of what is queued and watched
  size_t queued_steps_ = 0;
  std::shared_ptr<Watched> watched_;  // filled when WATCH has its turn
  bool watches_too_much_ = false;     // the next transaction is not done

  Call call_;  // for the command that is being looked at
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_DIALOG_H_
