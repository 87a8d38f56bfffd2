#include "command.h"

#include <algorithm>

#include "dialog.h"

namespace grey::resp {
namespace {

constexpr bool kWrites = true, kReads = false;

constexpr Command kCommands[] = {
    {"append", 3, 1, 1, 1, kWrites, plan_append},
    {"auth", -2, 0, 0, 0, kReads, nullptr, nullptr, &Dialog::auth},
    {"bitcount", -2, 1, 1, 1, kReads, plan_bitcount},
    {"bitfield", -2, 1, 1, 1, kWrites, plan_bitfield},
    {"bitfield_ro", -2, 1, 1, 1, kReads, plan_bitfield},
    {"bitop", -4, 2, -1, 1, kWrites, plan_bitop},
    {"bitpos", -3, 1, 1, 1, kReads, plan_bitpos},
    {"client", -2, 0, 0, 0, kReads, nullptr, start_client},
    {"command", -1, 0, 0, 0, kReads, plan_command},
    {"config", -2, 0, 0, 0, kReads, nullptr, start_config},
    {"copy", -3, 1, 2, 1, kWrites, plan_copy},
    {"dbsize", 1, 0, 0, 0, kReads, nullptr, start_dbsize},
    {"decr", 2, 1, 1, 1, kWrites, plan_incr},
    {"decrby", 3, 1, 1, 1, kWrites, plan_incrby},
    {"del", -2, 1, -1, 1, kWrites, plan_del},
    {"delifeq", 3, 1, 1, 1, kWrites, plan_delifeq},
    {"discard", 1, 0, 0, 0, kReads, nullptr, nullptr, &Dialog::discard},
    {"echo", 2, 0, 0, 0, kReads, plan_echo},
    {"eval", -3, 0, 0, 0, kWrites, nullptr, nullptr, &Dialog::eval},
    {"eval_ro", -3, 0, 0, 0, kReads, nullptr, nullptr, &Dialog::eval},
    {"evalsha", -3, 0, 0, 0, kWrites, nullptr, nullptr, &Dialog::eval},
    {"evalsha_ro", -3, 0, 0, 0, kReads, nullptr, nullptr, &Dialog::eval},
    {"exec", 1, 0, 0, 0, kReads, nullptr, nullptr, &Dialog::exec},
    {"exists", -2, 1, -1, 1, kReads, plan_exists},
    {"expire", -3, 1, 1, 1, kWrites, plan_expire},
    {"expireat", -3, 1, 1, 1, kWrites, plan_expire},
    {"expiretime", 2, 1, 1, 1, kReads, plan_ttl},
    {"flushall", -1, 0, 0, 0, kWrites, nullptr, start_flush},
    {"flushdb", -1, 0, 0, 0, kWrites, nullptr, start_flush},
    {"get", 2, 1, 1, 1, kReads, plan_get},
    {"getbit", 3, 1, 1, 1, kReads, plan_getbit},
    {"getdel", 2, 1, 1, 1, kWrites, plan_getdel},
    {"getex", -2, 1, 1, 1, kWrites, plan_getex},
    {"getrange", 4, 1, 1, 1, kReads, plan_getrange},
    {"getset", 3, 1, 1, 1, kWrites, plan_getset},
    {"hello", -1, 0, 0, 0, kReads, nullptr, nullptr, &Dialog::hello},
    {"incr", 2, 1, 1, 1, kWrites, plan_incr},
    {"incrby", 3, 1, 1, 1, kWrites, plan_incrby},
    {"incrbyfloat", 3, 1, 1, 1, kWrites, plan_incrbyfloat},
    {"info", -1, 0, 0, 0, kReads, nullptr, start_info},
    {"keys", 2, 0, 0, 0, kReads, nullptr, start_keys},
    {"latency", -2, 0, 0, 0, kReads, nullptr, start_latency},
    {"mget", -2, 1, -1, 1, kReads, plan_mget},
    {"mset", -3, 1, -1, 2, kWrites, plan_mset},
    {"msetnx", -3, 1, -1, 2, kWrites, plan_mset},
    {"multi", 1, 0, 0, 0, kReads, nullptr, nullptr, &Dialog::multi},
    {"persist", 2, 1, 1, 1, kWrites, plan_persist},
    {"pexpire", -3, 1, 1, 1, kWrites, plan_expire},
    {"pexpireat", -3, 1, 1, 1, kWrites, plan_expire},
    {"pexpiretime", 2, 1, 1, 1, kReads, plan_ttl},
    {"ping", -1, 0, 0, 0, kReads, plan_ping},
    {"psetex", 4, 1, 1, 1, kWrites, plan_setex},
    {"psubscribe", -2, 0, 0, 0, kReads, nullptr, start_subscribe},
    {"pttl", 2, 1, 1, 1, kReads, plan_ttl},
    {"publish", 3, 0, 0, 0, kWrites, nullptr, nullptr, &Dialog::publish},
    {"pubsub", -2, 0, 0, 0, kReads, nullptr, start_pubsub},
    {"punsubscribe", -1, 0, 0, 0, kReads, nullptr, start_unsubscribe},
    {"quit", -1, 0, 0, 0, kReads, nullptr, nullptr, &Dialog::quit},
    {"randomkey", 1, 0, 0, 0, kReads, nullptr, start_randomkey},
    {"readonly", 1, 0, 0, 0, kReads, nullptr, start_readonly},
    {"readwrite", 1, 0, 0, 0, kReads, nullptr, start_readonly},
    {"rename", 3, 1, 2, 1, kWrites, plan_rename},
    {"renamenx", 3, 1, 2, 1, kWrites, plan_rename},
    {"reset", 1, 0, 0, 0, kReads, nullptr, nullptr, &Dialog::reset},
    {"scan", -2, 0, 0, 0, kReads, nullptr, start_scan},
    {"script", -2, 0, 0, 0, kReads, nullptr, start_script},
    {"select", 2, 0, 0, 0, kReads, nullptr, nullptr, &Dialog::select},
    {"set", -3, 1, 1, 1, kWrites, plan_set},
    {"setbit", 4, 1, 1, 1, kWrites, plan_setbit},
    {"setex", 4, 1, 1, 1, kWrites, plan_setex},
    {"setnx", 3, 1, 1, 1, kWrites, plan_setnx},
    {"setrange", 4, 1, 1, 1, kWrites, plan_setrange},
    {"slowlog", -2, 0, 0, 0, kReads, nullptr, start_slowlog},
    {"strlen", 2, 1, 1, 1, kReads, plan_strlen},
    {"subscribe", -2, 0, 0, 0, kReads, nullptr, start_subscribe},
    {"substr", 4, 1, 1, 1, kReads, plan_getrange},
    {"time", 1, 0, 0, 0, kReads, plan_time},
    {"touch", -2, 1, -1, 1, kReads, plan_exists},
    {"ttl", 2, 1, 1, 1, kReads, plan_ttl},
    {"type", 2, 1, 1, 1, kReads, plan_type},
    {"unlink", -2, 1, -1, 1, kWrites, plan_del},
    {"unsubscribe", -1, 0, 0, 0, kReads, nullptr, start_unsubscribe},
    {"unwatch", 1, 0, 0, 0, kReads, nullptr, nullptr, &Dialog::unwatch},
    {"wait", 3, 0, 0, 0, kReads, nullptr, start_wait},
    {"watch", -2, 1, -1, 1, kReads, nullptr, nullptr, &Dialog::watch},
};
static_assert(std::ranges::is_sorted(kCommands, {}, &Command::name));

}  // namespace

const Command* find_command(std::string_view name) {
  const Command* found = std::ranges::lower_bound(kCommands, name, {}, &Command::name);
  return found != std::end(kCommands) && found->name == name ? found : nullptr;
}

std::span<const Command> all_commands() {
  return kCommands;
}

}  // namespace grey::resp
