#include "dialog.h"

#include <algorithm>

#include "command_keys.h"
#include "databases.h"
#include "scripting/script_cache.h"
#include "scripting/script_commands.h"
#include "words.h"

namespace grey::resp {
namespace {

constexpr size_t kShownBytes = 256;  // more than printable() keeps
constexpr size_t kShownArgumentBytes = 128;

constexpr std::string_view kDatabasesNeedLevel =
    "ERR DB index is out of range: databases other than 0 require feature level 3; upgrade all "
    "nodes, then run greyctl cluster finalize";

// HELLO checks for itself, because it may authenticate.
bool works_unauthenticated(std::string_view name) {
  return name == "auth" || name == "hello" || name == "quit" || name == "reset";
}

bool works_while_subscribed(std::string_view name) {
  return name.ends_with("subscribe") || name == "ping" || name == "quit" || name == "reset";
}

uint64_t size_of(const Arguments& words) {
  uint64_t bytes = 0;
  for (const Buffer& word : words) bytes += word.size() + sizeof(Buffer);
  return bytes;
}

Plan saying_ok() {
  return saying([](Reply* reply) { reply->simple("OK"); });
}

Plan subscriber_pong(const Arguments& words) {
  return saying([message = words.size() == 2 ? words[1] : Buffer()](Reply* reply) {
    reply->array(2);
    reply->bulk("pong");
    reply->bulk(message.text());
  });
}

std::string unknown_command_error(const Arguments& words) {
  const auto shown = [](const Buffer& word) {
    return printable(redact_secrets(word.text(), kShownBytes));
  };
  std::string arguments;
  for (size_t i = 1; i < words.size() && arguments.size() < kShownArgumentBytes; ++i) {
    arguments += "'" + shown(words[i]).substr(0, kShownArgumentBytes - arguments.size()) + "' ";
  }
  return "ERR unknown command '" + shown(words[0]) + "', with args beginning with: " + arguments;
}

std::string subscriber_mode_error(std::string_view name) {
  return "ERR Can't execute '" + std::string(name) +
         "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this "
         "context";
}

std::string not_in_transaction_error(std::string_view name) {
  return "ERR '" + std::string(name) + "' is not supported in a transaction";
}

bool is_temporary(KvCode code) {
  return code == KvCode::busy || code == KvCode::read_only || code == KvCode::no_quorum ||
         code == KvCode::starting || code == KvCode::no_space || code == KvCode::unknown_outcome;
}

std::string occupied_error(uint32_t database) {
  const std::string prefix = database_prefix(database);
  return "ERR database " + std::to_string(database) + " is disabled because keys with the prefix " +
         prefix + " already exist; to make them its contents, run: greyctl kv put " + prefix + " " +
         kKvNamespaceMarker;
}

}  // namespace

Call Dialog::next(Arguments words) {
  const Command* command = find_command(lower_case(words[0].text()));
  Call call = interpret(command, words);
  call.held_bytes += size_of(words);
  call.command = command;
  connection_.context->databases->note_use(connection_.loop, connection_.database);
  call.words = std::move(words);
  connection_.client.update(connection_, command,
                            multi_.is_open() ? static_cast<int64_t>(multi_.queued()) : -1);
  return call;
}

Call Dialog::interpret(const Command* command, const Arguments& words) {
  if (!command) return refuse(unknown_command_error(words));
  const std::string_view name = command->name;
  if (connection_.authentication.login().is_signing_in() && !works_unauthenticated(name) &&
      !preparation_ && !has_awaited_token_) {
    return await_token(words);
  }
  std::string error =
      works_unauthenticated(name) ? "" : connection_.authentication.check_command(*command);
  if (error.empty() && !command->takes(words.size())) {
    error = "ERR wrong number of arguments for '" + std::string(name) + "' command";
  }
  if (!error.empty()) {
    // Pipelined commands would wait for the node, and then run singly or in the wrong database.
    if ((name == "multi" || name == "select") && error.starts_with("LOADING")) return end(error);
    if (name != "exec") return refuse(error);
    leave_multi();
    return refuse(error.starts_with("ERR ")
                      ? "EXECABORT Transaction discarded because of: " + error.substr(4)
                      : error);
  }
  if (is_subscribed() && connection_.protocol == 2) {
    if (name == "ping" && words.size() <= 2) return connection_.call(subscriber_pong(words));
    if (!works_while_subscribed(name)) return refuse(subscriber_mode_error(name));
  }
  if (command->say) return (this->*command->say)(words);
  if (command->start) {
    if (!multi_.is_open()) return command->start(&connection_, words);
    return refuse(not_in_transaction_error(name));
  }
  if (auto call = open_database(destination_database(*command, words).value_or(0), words)) {
    return std::move(*call);
  }
  const uint64_t now_ms = connection_.context->host->clock()->wall_ms();
  return run_or_queue(plan_in_database(*command, words, connection_.database, now_ms), words);
}

// After an idle period, the token is verified again before a command uses its permissions.
Call Dialog::await_token(const Arguments& words) {
  Call call = prepare(words, [this](std::function<void()> done) {
    connection_.authentication.when_verified(std::move(done));
  });
  preparation_->is_for_token = true;
  return call;
}

Call Dialog::run_or_queue(Plan plan, const Arguments& words) {
  if (multi_.is_open() || plan.steps.size() > 1) {
    const std::string denial = connection_.authentication.check_keys(plan);
    if (!denial.empty()) return refuse(denial);
  }
  if (multi_.is_open()) return multi_.queue(std::move(plan), size_of(words));
  return connection_.call(std::move(plan));
}

Call Dialog::end(std::string_view error) const {
  Call call = connection_.refuse(error);
  call.closes = true;
  return call;
}

// A transaction with a command that cannot be done is not done.
Call Dialog::refuse(std::string_view error) {
  multi_.fail();
  return connection_.refuse(error);
}

// The call has no reply. resume() then interprets the command again.
Call Dialog::prepare(const Arguments& words, std::function<void(std::function<void()> done)> step) {
  preparation_ = {words};
  Call call = connection_.in_turn(
      [step = std::move(step)](Reply*, std::function<void()> done) { step(std::move(done)); });
  call.holds_input = true;
  return call;
}

std::optional<Call> Dialog::resume(const Call& ended) {
  const std::string& reply = ended.work->reply.bytes();
  const auto selected = std::exchange(database_after_exec_, std::nullopt);
  if (selected && reply.starts_with('*') && !reply.starts_with("*-")) {
    connection_.database = *selected;
  }
  // The client cannot know which database it is in.
  if (selected && reply.starts_with("-UNCERTAIN")) return end("ERR reconnect and SELECT again");
  if (!preparation_) return std::nullopt;
  if (preparation_->is_for_token) {
    has_awaited_token_ = true;
    Call call = next(std::exchange(preparation_, std::nullopt)->words);
    has_awaited_token_ = false;
    return call;
  }
  preparation_->has_ended = true;
  Call call = next(preparation_->words);
  preparation_.reset();
  return call;
}

// Some clients ignore an error from SELECT and would write to the wrong database. If the cause is
// temporary, closing the connection makes them try again.
std::optional<Call> Dialog::open_database(uint32_t database, const Arguments& words) {
  Databases* databases = connection_.context->databases.get();
  if (databases->is_reserved(database)) return std::nullopt;
  if (preparation_ && preparation_->has_ended) {
    const std::optional<StoreError>& error = preparation_->error;
    if (error && is_temporary(error->code)) return end(error->text);
    if (!connection_.context->is_finalized(connection_.loop)) return refuse(kDatabasesNeedLevel);
    return refuse(error ? error->text : occupied_error(database));
  }
  return prepare(words, [this, databases, database](const std::function<void()>& done) {
    // A reservation is a write, which a node that cannot confirm its access rules must not make.
    const auto denial = connection_.authentication.login().check_rules();
    const auto ended = [this, done, denial](std::optional<StoreError> error, KvNamespaceState) {
      if (denial) error.emplace(denial->code, denial->message.c_str());
      if (preparation_) preparation_->error = std::move(error);
      done();
    };
    if (denial) return databases->inspect(connection_.loop, database, true, ended);
    databases->reserve(connection_.loop, database, ended);
  });
}

Call Dialog::sign_in(std::string_view name,
                     std::optional<Call> (*attempt)(Connection*, const Arguments&),
                     const Arguments& words) {
  if (multi_.is_open()) return refuse(not_in_transaction_error(name));
  if (std::optional<Call> call = attempt(&connection_, words)) return std::move(*call);
  return prepare(words, [this](std::function<void()> done) {
    connection_.authentication.when_verified(std::move(done));
  });
}

Call Dialog::select(const Arguments& words) {
  uint32_t database = 0;
  const std::string_view error = parse_database(words[1].text(), &database);
  if (!error.empty()) return run_or_queue(refusal(error), words);
  if (auto call = open_database(database, words)) return std::move(*call);
  connection_.database = database;
  return run_or_queue(saying_ok(), words);
}

Call Dialog::eval(const Arguments& words) {
  std::optional<Plan> plan = plan_eval(connection_, words);
  if (plan || preparation_)
    return run_or_queue(plan ? std::move(*plan) : refusal(kNoSuchScript), words);
  return prepare(words, [this, sha1 = lower_case(words[1].text())](std::function<void()> done) {
    connection_.context->scripts->fetch(connection_.loop, {sha1}, std::move(done));
  });
}

Call Dialog::publish(const Arguments& words) {
  if (!multi_.is_open()) return start_publish(&connection_, words);
  Context* context = connection_.context;
  return run_or_queue(plan_publish(context, words, context->is_finalized(connection_.loop)), words);
}

Call Dialog::reset(const Arguments&) {
  const bool was_subscribed = is_subscribed();
  leave_multi();
  connection_.subscriber.reset();
  connection_.protocol = 2;
  connection_.database = 0;
  connection_.stale = false;
  connection_.client.set_name("");
  connection_.authentication.reset();
  if (!was_subscribed) return connection_.say("RESET");
  // Messages that were pushed in this loop iteration must go out before the reply.
  Call call = connection_.in_turn([this](Reply* reply, std::function<void()> done) {
    reply->simple("RESET");
    post(connection_.loop, std::move(done));
  });
  call.holds_input = true;
  return call;
}

Call Dialog::quit(const Arguments&) {
  Call call = connection_.say("OK");
  call.closes = true;
  return call;
}

// --- Transactions (redis.io, "Transactions").

Call Dialog::multi(const Arguments&) {
  if (multi_.is_open()) return connection_.refuse("ERR MULTI calls can not be nested");
  multi_.open();
  database_before_multi_ = connection_.database;
  return connection_.say("OK");
}

void Dialog::leave_multi() {
  if (multi_.is_open()) connection_.database = database_before_multi_;
  multi_.discard();
}

Call Dialog::discard(const Arguments&) {
  if (!multi_.is_open()) return refuse("ERR DISCARD without MULTI");
  leave_multi();
  return connection_.say("OK");
}

Call Dialog::watch(const Arguments& words) {
  if (multi_.is_open()) return connection_.refuse("ERR WATCH inside MULTI is not allowed");
  std::vector<Buffer> keys;
  for (const Buffer& key : std::span(words).subspan(1)) {
    keys.push_back(stored_key(connection_.database, key));
  }
  return multi_.watch(keys);
}

Call Dialog::unwatch(const Arguments& words) {
  if (!multi_.is_open()) multi_.discard();
  return run_or_queue(saying_ok(), words);
}

Call Dialog::exec(const Arguments&) {
  if (!multi_.is_open()) return refuse("ERR EXEC without MULTI");
  Call call = multi_.exec();
  if (connection_.database != database_before_multi_) {
    database_after_exec_ = std::exchange(connection_.database, database_before_multi_);
    call.holds_input = true;
  }
  return call;
}

}  // namespace grey::resp
