#include "dialog.h"

#include <algorithm>
#include <utility>

#include "words.h"

namespace grey::resp {
namespace {

// For the revision of a watched key that could not be read. No key ever has it, so the transaction
// is not done.
constexpr uint64_t kNotSeen = ~uint64_t{0};

// One with more keys is not compared with others: it waits for all before it.
constexpr size_t kMostCompared = 64;
constexpr size_t kShownBytes = 256;  // more than printable() keeps

// HELLO checks for itself, because it may authenticate.
bool works_unauthenticated(std::string_view name) {
  return name == "auth" || name == "hello" || name == "quit" || name == "reset";
}

}  // namespace

Dialog::Dialog(Context* context, Stream* stream)
    : context_(context),
      loop_(stream->loop()),
      address_(stream->remote_address()),
      id_(++context->last_id),
      authentication_(context, stream) {}

Call Dialog::next(const Arguments& words) {
  call_ = {};
  for (const Buffer& word : words) call_.held_bytes += word.size() + sizeof(Buffer);
  const std::string name = lower_case(words[0].text());
  const Command* command = find_command(name);
  const std::string denial =
      command && !works_unauthenticated(name) ? authentication_.check_command(*command) : "";
  if (!denial.empty()) {
    refuse(denial);
    if (name == "exec") forget_transaction();
  } else if (!command) {
    std::string error = "ERR unknown command '" +
                        printable(redact_secrets(words[0].text(), kShownBytes)) +
                        "', with args beginning with: ";
    for (size_t i = 1; i < std::min<size_t>(words.size(), 4); ++i) {
      error += "'" + printable(redact_secrets(words[i].text(), kShownBytes)) + "' ";
    }
    refuse(error);
  } else if (!command->takes(words.size())) {
    refuse("ERR wrong number of arguments for '" + name + "' command");
  } else if (in_multi_ && command->say && !command->is_about_transactions) {
    refuse("ERR '" + name + "' is not supported in a transaction");
  } else if (command->say) {
    (this->*command->say)(words);
  } else {
    Plan plan = command->plan(words, context_->host->clock()->wall_ms());
    const bool several = in_multi_ || plan.steps.size() > 1;
    if (const std::string error = several ? authentication_.check_keys(plan) : ""; !error.empty()) {
      refuse(error);
    } else {
      in_multi_ ? queue(*command, std::move(plan)) : answer(std::move(plan));
    }
  }
  return std::exchange(call_, {});
}

Call Dialog::end(std::string_view error) {
  call_ = {};
  answer(refusal(error));
  call_.closes = true;
  return std::exchange(call_, {});
}

void Dialog::answer(Plan plan, PlanWork::Before before) {
  const size_t keys = plan.steps.size() + plan.conditions.size();
  if (plan.together && keys > kMaxTxnParts) {
    plan = refusal("ERR a multi-key write is limited to " + std::to_string(kMaxTxnParts) + " keys");
  }
  call_.is_alone = keys > kMostCompared;
  for (const Step& step : plan.steps) {
    call_.keys.push_back(std::hash<std::string_view>{}(step.key.text()));
    call_.reads = call_.reads || step.verb == KvTxnVerb::get;
    call_.changes = call_.changes || step.verb != KvTxnVerb::get;
  }
  for (const Condition& each : plan.conditions) {
    call_.keys.push_back(std::hash<std::string_view>{}(each.key.text()));
  }
  call_.is_direct = PlanWork::is_direct(plan);
  call_.work = std::make_shared<PlanWork>(context_, authentication_.login(), loop_, protocol_,
                                          stale_, std::move(plan), std::move(before));
}

void Dialog::say(std::string_view simple) {
  answer(saying([text = std::string(simple)](Reply* reply) { reply->simple(text); }));
}

// A transaction with a command that cannot be done is not done.
void Dialog::refuse(std::string_view error) {
  if (in_multi_ && fault_.empty()) fault_ = error;
  answer(refusal(error));
}

// --- Transactions (redis.io, "Transactions").

void Dialog::multi(const Arguments&) {
  if (in_multi_) return answer(refusal("ERR MULTI calls can not be nested"));
  in_multi_ = true;
  say("OK");
}

void Dialog::queue(const Command& command, Plan plan) {
  if (!fault_.empty()) return say("QUEUED");  // for nothing: EXEC will say so
  if (!plan.conditions.empty()) {
    return refuse("ERR '" + std::string(command.name) +
                  "' is conditional and is not supported in a transaction; use WATCH");
  }
  kept_bytes_ += call_.held_bytes;
  queued_steps_ += plan.steps.size();
  if (kept_bytes_ > context_->most_bytes || queued_steps_ > kMaxTxnParts ||
      queued_.size() >= kMaxTxnParts) {
    queued_.clear();
    kept_bytes_ = 0;
    return refuse("ERR a transaction is limited to " + std::to_string(kMaxTxnParts) +
                  " operations and " + std::to_string(context_->most_bytes) + " bytes");
  }
  queued_.push_back(std::move(plan));
  say("QUEUED");
}

void Dialog::forget_transaction() {
  in_multi_ = false;
  fault_.clear();
  queued_.clear();
  kept_bytes_ = queued_steps_ = 0;
  watched_ = nullptr;
  watches_too_much_ = false;
}

void Dialog::discard(const Arguments&) {
  if (!in_multi_) return refuse("ERR DISCARD without MULTI");
  forget_transaction();
  say("OK");
}

void Dialog::watch(const Arguments& words) {
  if (in_multi_) return answer(refusal("ERR WATCH inside MULTI is not allowed"));
  if (!watched_) watched_ = std::make_shared<Watched>();
  Plan plan;
  plan.tells_values = false;
  for (size_t i = 1; i < words.size(); ++i) {
    plan.steps.push_back({KvTxnVerb::get, words[i]});
    watched_->emplace(words[i].text(), kNotSeen);
  }
  kept_bytes_ += call_.held_bytes;
  if (watched_->size() > kMaxTxnParts / 2 || kept_bytes_ > context_->most_bytes) {
    forget_transaction();
    watches_too_much_ = true;
    return refuse("ERR too many keys are watched; the next transaction will be aborted");
  }
  plan.tell = [words, watched = watched_](std::span<const Outcome> outcomes, Reply* reply) {
    for (size_t i = 0; i < outcomes.size(); ++i) {
      uint64_t& revision = watched->at(std::string(words[i + 1].text()));
      if (revision == kNotSeen) revision = outcomes[i].ok() ? outcomes[i].revision : 0;
    }
    reply->simple("OK");
  };
  answer(std::move(plan));
  call_.is_alone = true;
}

void Dialog::unwatch(const Arguments&) {
  if (!in_multi_) {
    forget_transaction();
    return say("OK");
  }
  // Without meaning there, but not without an answer.
  queue(*find_command("unwatch"), saying([](Reply* reply) { reply->simple("OK"); }));
}

void Dialog::exec(const Arguments&) {
  if (!in_multi_) return refuse("ERR EXEC without MULTI");
  const std::string fault = fault_;
  const bool is_unguarded = watches_too_much_;
  auto parts = std::make_shared<std::vector<Plan>>(std::move(queued_));
  const std::shared_ptr<Watched> watched = watched_;
  call_.held_bytes += kept_bytes_;
  forget_transaction();
  if (!fault.empty()) {
    return answer(refusal("EXECABORT Transaction discarded because of previous errors."));
  }
  if (is_unguarded) return answer(saying([](Reply* reply) { reply->null_array(); }));
  Plan whole;
  whole.together = true;
  whole.tells_faults = true;
  for (const Plan& part : *parts) {
    whole.steps.insert(whole.steps.end(), part.steps.begin(), part.steps.end());
  }
  const auto steps = std::make_shared<size_t>(whole.steps.size());
  const bool writes = std::any_of(whole.steps.begin(), whole.steps.end(),
                                  [](const Step& step) { return step.verb != KvTxnVerb::get; });
  whole.tell = [parts, steps, writes](std::span<const Outcome> outcomes, Reply* reply) {
    if (outcomes.size() < *steps) return reply->null_array();
    reply->array(parts->size());
    for (const Plan& part : *parts) {
      part.answer(outcomes.first(part.steps.size()), reply, writes);
      outcomes = outcomes.subspan(part.steps.size());
    }
  };
  answer(std::move(whole), [watched, steps](Plan* plan) {
    if (!watched) return;
    for (const auto& [key, revision] : *watched) {
      const Buffer name = Buffer::copy_of(key);
      const auto kind = revision == 0 ? KvCompareKind::missing : KvCompareKind::revision_is;
      plan->conditions.push_back({kind, name, {}, revision});
      // One that does nothing still tells whether the watched keys are as they were.
      if (std::exchange(*steps, std::max<size_t>(*steps, 1)) == 0) {
        plan->steps.push_back({KvTxnVerb::get, name});
      }
    }
  });
  call_.is_alone = true;
}

}  // namespace grey::resp
