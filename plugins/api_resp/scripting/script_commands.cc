#include "scripting/script_commands.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "command.h"
#include "databases.h"
#include "optimistic/optimistic_queue.h"
#include "pubsub/pubsub.h"
#include "scripting/script_cache.h"
#include "scripting/script_runner.h"
#include "subcommands.h"
#include "words.h"

namespace grey::resp {
namespace {

constexpr size_t kSha1Digits = 40;
constexpr std::string_view kScriptingIsOff =
    "ERR scripting is disabled on this node (plugins.options.resp.scripting)";

std::string script_size_error() {
  return "ERR a script is limited to " + std::to_string(kMaxScriptBytes) + " bytes";
}

Call load_script(Connection* connection, const Arguments& words) {
  if (words[2].size() > kMaxScriptBytes) return connection->refuse(script_size_error());
  Context* context = connection->context;
  const auto script = std::make_shared<const Script>(words[2].text());
  Call call = connection->in_turn(
      [context, script, loop = connection->loop](Reply* reply, const std::function<void()>& done) {
        const auto error = std::make_shared<std::string>();
        const auto compile = [context, script, error] {
          *error = ScriptRunner(context, RunLength::long_run).check(*script);
        };
        context->queues[loop->index()]->run_on_worker(false, compile, [=](bool ran) {
          if (!ran) *error = "TRYAGAIN all workers are busy";
          error->empty() ? reply->bulk(script->sha1) : reply->error(*error);
          error->empty() ? context->scripts->share(loop, script, done) : done();
        });
      });
  call.changes = true;
  return call;
}

Call find_scripts(Connection* connection, const Arguments& words) {
  std::vector<std::string> sha1s;
  for (const Buffer& word : std::span(words).subspan(2)) sha1s.push_back(lower_case(word.text()));
  ScriptCache* cache = connection->context->scripts.get();
  return connection->in_turn(
      [cache, sha1s, loop = connection->loop](Reply* reply, const std::function<void()>& done) {
        cache->fetch(loop, sha1s, [=] {
          reply->array(sha1s.size());
          for (const std::string& sha1 : sha1s) reply->number(cache->find(sha1) ? 1 : 0);
          done();
        });
      });
}

Call flush_scripts(Connection* connection, const Arguments& words) {
  const std::string mode = words.size() == 3 ? lower_case(words[2].text()) : "sync";
  if (words.size() > 3 || (mode != "sync" && mode != "async")) {
    return connection->refuse("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
  }
  const std::string denial =
      connection->authentication.check(KvPermission::cluster_write, "script flush");
  if (!denial.empty()) return connection->refuse(denial);
  Call call = connection->in_turn([connection](Reply* reply, std::function<void()> done) {
    reply->simple("OK");
    connection->context->scripts->flush(connection->loop, std::move(done));
  });
  call.changes = true;
  return call;
}

Call script_help(Connection* connection, const Arguments& /*words*/) {
  static constexpr std::string_view kLines[] = {
      "SCRIPT LOAD script: compiles it, stores it on all nodes and returns its SHA-1.",
      "SCRIPT EXISTS sha1 [sha1 ...]: whether a node has each script.",
      "SCRIPT FLUSH [ASYNC|SYNC]: removes all scripts from all nodes.",
  };
  return connection->call(subcommand_help(kLines));
}

struct ScriptSubcommand {
  std::string_view name;
  size_t min_words;
  size_t max_words;
  Call (*start)(Connection*, const Arguments&);
};
constexpr ScriptSubcommand kScriptSubcommands[] = {
    {"help", 2, 2, script_help},
    {"load", 3, 3, load_script},
    {"exists", 3, 2 + kMaxTxnParts, find_scripts},
    {"flush", 2, SIZE_MAX, flush_scripts},
};

}  // namespace

std::optional<Plan> plan_eval(const Connection& connection, const Arguments& words) {
  Context* context = connection.context;
  if (!context->settings.scripting) return refusal(kScriptingIsOff);
  const std::string name = lower_case(words[0].text());
  const bool by_hash = name.starts_with("evalsha");
  if (by_hash && words[1].size() != kSha1Digits) return refusal(kNoSuchScript);
  if (!by_hash && words[1].size() > kMaxScriptBytes) return refusal(script_size_error());
  const std::optional<int64_t> key_count = parse_whole(words[2].text());
  if (!key_count) return refusal(kNotWhole);
  if (*key_count < 0) return refusal("ERR Number of keys can't be negative");
  if (static_cast<uint64_t>(*key_count) > words.size() - 3) {
    return refusal("ERR Number of keys can't be greater than number of args");
  }
  ScriptCommand command{
      context->scripts->find(by_hash ? lower_case(words[1].text()) : sha1_of(words[1].text())),
      words, static_cast<size_t>(*key_count), connection.database};
  if (!command.script && by_hash) return std::nullopt;
  command.is_new = !command.script;
  if (command.is_new) command.script = std::make_shared<const Script>(words[1].text());
  command.read_only = name.ends_with("_ro") || declares_no_writes(*command.script);
  command.may_publish = context->is_finalized(connection.loop);
  command.seed = context->host->random()->next();
  Plan plan;
  for (const Buffer& key : std::span(words).subspan(3, command.key_count)) {
    if (!key.empty()) plan.inputs.push_back(stored_key(connection.database, key));
  }
  plan.runs_script = true;
  plan.only_reads = command.read_only;
  plan.compute = [command = std::move(command)](Overlay* overlay, Reply* reply) {
    overlay->scripts()->run(command, overlay, reply);
  };
  return plan;
}

// The message leaves after the commit, so the reply can count only this node's subscribers.
Plan plan_publish(const Context* context, const Arguments& words, bool is_finalized) {
  const std::string error = check_message(is_finalized, words[1].text(), words[2].text());
  if (!error.empty()) return refusal(error);
  const Publication publication{words[1], words[2]};
  return computing({}, [context, publication](Overlay* overlay, Reply* reply) {
    overlay->publish(publication);
    uint64_t steps = 0;
    const uint64_t receivers = context->pubsub->local_receivers(publication.channel.text(), &steps);
    overlay->charge_work(steps * Overlay::kBytesPerMatchStep);
    reply->number(static_cast<int64_t>(receivers));
  });
}

Call start_script(Connection* connection, const Arguments& words) {
  if (!connection->context->settings.scripting) return connection->refuse(kScriptingIsOff);
  const std::string name = lower_case(words[1].text());
  const auto* found = std::ranges::find(kScriptSubcommands, name, &ScriptSubcommand::name);
  if (found == std::end(kScriptSubcommands)) {
    return connection->call(refuse_subcommand("script", words[1].text()));
  }
  if (words.size() < found->min_words || words.size() > found->max_words) {
    return connection->call(refuse_subcommand_arity("script", name));
  }
  // A later EVALSHA looks its script up when it is parsed.
  Call call = found->start(connection, words);
  call.holds_input = true;
  return call;
}

}  // namespace grey::resp
