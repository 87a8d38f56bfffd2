// The commands of Redis that there are here, and what each asks of the store.
#ifndef GREY_PLUGINS_API_RESP_COMMAND_H_
#define GREY_PLUGINS_API_RESP_COMMAND_H_

#include <optional>
#include <span>
#include <string_view>

#include "plan.h"
#include "request_parser.h"
#include "work.h"

namespace grey::resp {

class Dialog;
struct Connection;
struct Context;

// As the answer to COMMAND describes it.
struct Command {
  std::string_view name;  // in lower case
  int arity;              // words, its name included; negative: at least so many
  int first_key;          // 0: it has none
  int last_key;           // -1: the last word
  int key_step;
  bool writes;
  // Exactly one of the next three is set. Only a plan can be part of a transaction or a script; its
  // keys already have their database's prefix, and `now_ms` is the wall clock.
  Plan (*plan)(const Arguments&, uint64_t now_ms);
  Call (*start)(Connection*, const Arguments&) = nullptr;
  // A command that has its own meaning inside MULTI.
  Call (Dialog::*say)(const Arguments&) = nullptr;

  bool takes(size_t words) const {
    return arity < 0 ? words >= static_cast<size_t>(-arity) : words == static_cast<size_t>(arity);
  }
};

// Null: there is none.
const Command* find_command(std::string_view name);
std::span<const Command> all_commands();

// --- Commands about one string (string_commands.cc).
Plan plan_get(const Arguments& words, uint64_t now_ms);
Plan plan_set(const Arguments& words, uint64_t now_ms);
Plan plan_setnx(const Arguments& words, uint64_t now_ms);
Plan plan_setex(const Arguments& words, uint64_t now_ms);
Plan plan_getset(const Arguments& words, uint64_t now_ms);
Plan plan_getdel(const Arguments& words, uint64_t now_ms);
Plan plan_getex(const Arguments& words, uint64_t now_ms);
Plan plan_mget(const Arguments& words, uint64_t now_ms);
Plan plan_mset(const Arguments& words, uint64_t now_ms);
Plan plan_append(const Arguments& words, uint64_t now_ms);
Plan plan_strlen(const Arguments& words, uint64_t now_ms);
Plan plan_getrange(const Arguments& words, uint64_t now_ms);
Plan plan_incr(const Arguments& words, uint64_t now_ms);
Plan plan_incrby(const Arguments& words, uint64_t now_ms);

// --- Commands about keys (key_commands.cc).
Plan plan_del(const Arguments& words, uint64_t now_ms);
Plan plan_delifeq(const Arguments& words, uint64_t now_ms);
Plan plan_exists(const Arguments& words, uint64_t now_ms);
Plan plan_type(const Arguments& words, uint64_t now_ms);
Plan plan_expire(const Arguments& words, uint64_t now_ms);
Plan plan_persist(const Arguments& words, uint64_t now_ms);
Plan plan_ttl(const Arguments& words, uint64_t now_ms);

// --- Commands about the server (server_commands.cc).
Plan plan_ping(const Arguments& words, uint64_t now_ms);
Plan plan_echo(const Arguments& words, uint64_t now_ms);
Plan plan_time(const Arguments& words, uint64_t now_ms);
Plan plan_command(const Arguments& words, uint64_t now_ms);
Call start_config(Connection* connection, const Arguments& words);

// --- Commands that compute their result from current values (computed_commands.cc).
Plan plan_rename(const Arguments& words, uint64_t now_ms);
Plan plan_copy(const Arguments& words, uint64_t now_ms);  // its DB option is already applied
Plan plan_incrbyfloat(const Arguments& words, uint64_t now_ms);
Plan plan_setrange(const Arguments& words, uint64_t now_ms);

// --- Bit commands (bit_commands.cc, bitfield_commands.cc).
Plan plan_getbit(const Arguments& words, uint64_t now_ms);
Plan plan_setbit(const Arguments& words, uint64_t now_ms);
Plan plan_bitcount(const Arguments& words, uint64_t now_ms);
Plan plan_bitpos(const Arguments& words, uint64_t now_ms);
Plan plan_bitop(const Arguments& words, uint64_t now_ms);
Plan plan_bitfield(const Arguments& words, uint64_t now_ms);

// --- Commands about a whole database (keyspace_commands.cc).
Call start_scan(Connection* connection, const Arguments& words);
Call start_keys(Connection* connection, const Arguments& words);
Call start_dbsize(Connection* connection, const Arguments& words);
Call start_randomkey(Connection* connection, const Arguments& words);
Call start_flush(Connection* connection, const Arguments& words);

// --- Introspection (info_command.cc, client_command.cc, slowlog_command.cc).
Call start_info(Connection* connection, const Arguments& words);
Call start_wait(Connection* connection, const Arguments& words);
Call start_client(Connection* connection, const Arguments& words);
Call start_latency(Connection* connection, const Arguments& words);
Call start_slowlog(Connection* connection, const Arguments& words);

// --- Pub/sub (pubsub_commands.cc).
Call start_subscribe(Connection* connection, const Arguments& words);
Call start_unsubscribe(Connection* connection, const Arguments& words);
Call start_publish(Connection* connection, const Arguments& words);
Call start_pubsub(Connection* connection, const Arguments& words);

// --- Commands about the connection (connection_commands.cc).
// These two return nothing while a token is being verified; see Authentication::authenticate().
std::optional<Call> try_hello(Connection* connection, const Arguments& words);
std::optional<Call> try_auth(Connection* connection, const Arguments& words);
Call start_readonly(Connection* connection, const Arguments& words);

// --- Scripts (script_commands.cc).
Call start_script(Connection* connection, const Arguments& words);
// PUBLISH inside a transaction or a script.
Plan plan_publish(const Context* context, const Arguments& words, bool is_finalized);

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_COMMAND_H_
