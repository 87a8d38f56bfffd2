// Commands about strings, as redis.io describes each.
#include <limits>
#include <optional>
#include <utility>

#include "command.h"
#include "lifetime.h"
#include "values/string_value.h"
#include "words.h"

namespace grey::resp {
namespace {

void tell_value(const Outcome& outcome, Reply* reply) {
  outcome.ok() ? reply->bulk(outcome.value.text()) : reply->null();
}

Plan of_steps(std::vector<Step> steps, Plan::Tell tell) {
  return {{}, std::move(steps), true, std::move(tell)};
}

// Answers with the value that the key had before `change`.
Plan get_and(Step change) {
  const Buffer key = change.key;
  Plan plan = of_steps(
      {{KvTxnVerb::get, key}, std::move(change)},
      [](std::span<const Outcome> outcomes, Reply* reply) { tell_value(outcomes[0], reply); });
  plan.reads_first = true;
  return plan;
}

Buffer bytes_of(int64_t number) {
  return Buffer::copy_of(ByteView{reinterpret_cast<const uint8_t*>(&number), sizeof(number)});
}

Plan add(const Buffer& key, int64_t by) {
  return of_steps({{KvTxnVerb::add, key, bytes_of(by), kKeepTtl}},
                  [](std::span<const Outcome> outcomes, Reply* reply) {
                    reply->number(parse_whole(outcomes[0].value.text()).value_or(0));
                  });
}

std::string invalid_expire(const Arguments& words) {
  return "ERR invalid expire time in '" + lower_case(printable(words[0].text())) + "' command";
}

// The TTL option of SET or GETEX. It may be repeated, and only the last number is validated.
class TtlOption {
 public:
  // Consumes the option at `*at` and its number. `plain` is the command's option without a number.
  bool take(const Arguments& words, std::string_view option, std::string_view plain, size_t* at) {
    if (!name_.empty() && name_ != option) return false;
    if (option != plain) {
      const bool known = option == "ex" || option == "px" || option == "exat" || option == "pxat";
      if (!known || *at + 1 == words.size()) return false;
      number_ = words[++*at].text();
    }
    name_ = option;
    return true;
  }

  // Returns an error, or "". Sets `out` only if a number was given.
  std::string resolve(const Arguments& words, uint64_t now_ms, std::optional<Lifetime>* out) const {
    if (!number_) return "";
    if (!parse_whole(*number_)) return std::string(kNotWhole);
    *out = parse_positive_lifetime(name_, *number_, now_ms);
    return *out ? "" : invalid_expire(words);
  }

  const std::string& name() const { return name_; }

 private:
  std::string name_;
  std::optional<std::string_view> number_;
};

// The words behind SET KEY VALUE.
struct SetOptions {
  uint32_t flags = 0;
  std::optional<Lifetime> lifetime;
  bool wants_old = false;
  std::optional<Buffer> if_equal;
};

// What is wrong, or "".
std::string read_options(const Arguments& words, uint64_t now_ms, SetOptions* out) {
  TtlOption ttl;
  for (size_t i = 3; i < words.size(); ++i) {
    const std::string option = lower_case(words[i].text());
    if (option == "nx" || option == "xx") {
      out->flags |= option == "nx" ? kOnlyIfMissing : kOnlyIfPresent;
    } else if (option == "get") {
      out->wants_old = true;
    } else if (option == "ifeq" && i + 1 < words.size() && !out->if_equal) {
      out->if_equal = words[++i];
    } else if (!ttl.take(words, option, "keepttl", &i)) {
      return std::string(kSyntax);
    }
  }
  if (out->flags == (kOnlyIfMissing | kOnlyIfPresent)) return std::string(kSyntax);
  if (out->if_equal && (out->flags != 0 || out->wants_old)) return std::string(kSyntax);
  if (ttl.name() == "keepttl") out->flags |= kKeepTtl;
  return ttl.resolve(words, now_ms, &out->lifetime);
}

// A value that has already expired is never stored; it only removes the one that it replaces.
Step set_step(const Buffer& key, const Buffer& value, const SetOptions& options) {
  Step put{KvTxnVerb::put, key, value, options.flags};
  if (!options.lifetime) return put;
  options.lifetime->give_to(&put);
  if (!options.lifetime->is_over) return put;
  if (options.flags != kOnlyIfMissing) return {KvTxnVerb::erase, key};
  // NX replaces nothing. No key expires in less than 1 ms, so this touch only reports whether the
  // key exists; unlike a get, it needs the same permission as any other SET.
  return {KvTxnVerb::touch, key, {}, kOnlyIfLater, 1};
}

}  // namespace

Plan plan_get(const Arguments& words, uint64_t) {
  return of_steps(
      {{KvTxnVerb::get, words[1]}},
      [](std::span<const Outcome> outcomes, Reply* reply) { tell_value(outcomes[0], reply); });
}

Plan plan_set(const Arguments& words, uint64_t now_ms) {
  SetOptions options;
  const std::string fault = read_options(words, now_ms, &options);
  if (!fault.empty()) return refusal(fault);
  Step step = set_step(words[1], words[2], options);
  if (options.wants_old) return get_and(std::move(step));
  const bool needs_key = (options.flags & kOnlyIfPresent) != 0;
  Plan plan =
      of_steps({std::move(step)}, [needs_key](std::span<const Outcome> outcomes, Reply* reply) {
        const KvCode code = outcomes.empty() ? KvCode::condition_failed : outcomes[0].code;
        const bool done = code == KvCode::ok || (code == KvCode::not_found && !needs_key);
        done ? reply->simple("OK") : reply->null();
      });
  if (options.if_equal) {
    plan.conditions.push_back({KvCompareKind::value_is, words[1], *options.if_equal});
  }
  return plan;
}

Plan plan_setnx(const Arguments& words, uint64_t) {
  return of_steps({{KvTxnVerb::put, words[1], words[2], kOnlyIfMissing}},
                  [](std::span<const Outcome> outcomes, Reply* reply) {
                    reply->number(outcomes[0].ok() ? 1 : 0);
                  });
}

// SETEX and PSETEX.
Plan plan_setex(const Arguments& words, uint64_t now_ms) {
  const bool in_ms = lower_case(words[0].text()) == "psetex";
  if (!parse_whole(words[2].text())) return refusal(kNotWhole);
  const auto lifetime = parse_positive_lifetime(in_ms ? "px" : "ex", words[2].text(), now_ms);
  if (!lifetime) return refusal(invalid_expire(words));
  return of_steps({{KvTxnVerb::put, words[1], words[3], 0, lifetime->ttl_ms}},
                  [](std::span<const Outcome>, Reply* reply) { reply->simple("OK"); });
}

Plan plan_getset(const Arguments& words, uint64_t) {
  return get_and({KvTxnVerb::put, words[1], words[2]});
}

Plan plan_getdel(const Arguments& words, uint64_t) {
  return get_and({KvTxnVerb::erase, words[1]});
}

Plan plan_getex(const Arguments& words, uint64_t now_ms) {
  if (words.size() == 2) return plan_get(words, now_ms);
  TtlOption ttl;
  for (size_t i = 2; i < words.size(); ++i) {
    if (!ttl.take(words, lower_case(words[i].text()), "persist", &i)) return refusal(kSyntax);
  }
  std::optional<Lifetime> lifetime;
  if (std::string error = ttl.resolve(words, now_ms, &lifetime); !error.empty()) {
    // Redis validates the number only if the key exists.
    return of_steps({{KvTxnVerb::get, words[1]}},
                    [error = std::move(error)](std::span<const Outcome> outcomes, Reply* reply) {
                      outcomes[0].ok() ? reply->error(error) : reply->null();
                    });
  }
  if (lifetime && lifetime->is_over) return get_and({KvTxnVerb::erase, words[1]});
  Step change{KvTxnVerb::touch, words[1]};
  if (lifetime) lifetime->give_to(&change);
  return get_and(std::move(change));
}

// Each key by itself: they may be of many shards.
Plan plan_mget(const Arguments& words, uint64_t) {
  Plan plan;
  for (size_t i = 1; i < words.size(); ++i) plan.steps.push_back({KvTxnVerb::get, words[i]});
  plan.tell = [](std::span<const Outcome> outcomes, Reply* reply) {
    reply->array(outcomes.size());
    for (const Outcome& outcome : outcomes) tell_value(outcome, reply);
  };
  return plan;
}

// MSET, and MSETNX, which writes only if all are missing.
Plan plan_mset(const Arguments& words, uint64_t) {
  const std::string name = lower_case(words[0].text());
  if (words.size() % 2 == 0) {
    return refusal("ERR wrong number of arguments for '" + name + "' command");
  }
  const bool only_new = name == "msetnx";
  Plan plan;
  plan.together = true;
  for (size_t i = 1; i < words.size(); i += 2) {
    if (only_new) plan.conditions.push_back({KvCompareKind::missing, words[i]});
    plan.steps.push_back({KvTxnVerb::put, words[i], words[i + 1]});
  }
  plan.tell = [only_new](std::span<const Outcome> outcomes, Reply* reply) {
    only_new ? reply->number(outcomes.empty() ? 0 : 1) : reply->simple("OK");
  };
  return plan;
}

Plan plan_append(const Arguments& words, uint64_t) {
  return of_steps({{KvTxnVerb::append, words[1], words[2], kKeepTtl}},
                  [](std::span<const Outcome> outcomes, Reply* reply) {
                    reply->number(parse_whole(outcomes[0].value.text()).value_or(0));
                  });
}

Plan plan_strlen(const Arguments& words, uint64_t) {
  return examining_value(words[1], [](std::span<const Outcome> outcomes, Reply* reply) {
    reply->number(static_cast<int64_t>(outcomes[0].value.size()));
  });
}

Plan plan_getrange(const Arguments& words, uint64_t) {
  const auto first = parse_whole(words[2].text()), last = parse_whole(words[3].text());
  if (!first || !last) return refusal(kNotWhole);
  return examining_value(
      words[1], [begin = *first, end = *last](std::span<const Outcome> outcomes, Reply* reply) {
        const std::string_view value = outcomes[0].value.text();
        const IndexRange range =
            is_reversed_from_end(begin, end) ? IndexRange{} : clamp_range(begin, end, value.size());
        reply->bulk(value.substr(range.begin, range.end - range.begin));
      });
}

// INCR and DECR.
Plan plan_incr(const Arguments& words, uint64_t) {
  return add(words[1], lower_case(words[0].text()) == "incr" ? 1 : -1);
}

// INCRBY and DECRBY.
Plan plan_incrby(const Arguments& words, uint64_t) {
  const auto by = parse_whole(words[2].text());
  if (!by) return refusal(kNotWhole);
  if (lower_case(words[0].text()) == "incrby") return add(words[1], *by);
  if (*by == std::numeric_limits<int64_t>::min()) return refusal("ERR decrement would overflow");
  return add(words[1], -*by);
}

}  // namespace grey::resp
