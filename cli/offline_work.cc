#include "offline_work.h"

#include <boost/json/parse.hpp>
#include <sstream>

#include "child_process.h"
#include "encoding.h"
#include "failure.h"
#include "json_view.h"
#include "progress_line.h"

namespace greyctl {
namespace {

namespace json = boost::json;

// What part of the work is done; below 0: not known.
double part_of(const json::object& event) {
  const json::value* done = event.if_contains("done");
  const json::value* total = event.if_contains("total");
  if (!done || !total || !done->is_number() || !total->is_number()) return -1;
  const auto all = total->to_number<double>();
  return all > 0 ? done->to_number<double>() / all : -1;
}

// greyd reports several errors as one message with a line for each.
std::string message_lines(const json::value& event) {
  const json::value* message = member(event, "message");
  if (!message || !message->is_string()) return "";
  std::istringstream lines{std::string(message->get_string())};
  std::string text;
  for (std::string line; std::getline(lines, line);) {
    text += (text.empty() ? "" : "\n") + escape_for_display(line);
  }
  return text;
}

std::vector<std::string> words_for(Context& context, const OfflineWork& work) {
  const auto config = context.flag("config");
  const auto data_dir = context.flag("data-dir");
  if (config && data_dir) {
    throw Failure(kOfflineUsage, "specify either --config or --data-dir, not both");
  }
  std::vector<std::string> words = {"--offline", work.verb};
  if (data_dir) {
    words.insert(words.end(), {"--data-dir", *data_dir});
  } else {
    words.insert(words.end(), {"--config", config.value_or(context.config_path())});
  }
  if (!work.arguments.empty()) words.push_back("--");
  words.insert(words.end(), work.arguments.begin(), work.arguments.end());
  return words;
}

}  // namespace

std::vector<Flag> data_dir_flags() {
  return {{.name = "config", .value = "FILE", .help = "node configuration file"},
          {.name = "data-dir", .value = "DIR", .help = "node data directory"}};
}

OfflineEnd run_offline(Context& context, const OfflineWork& work,
                       const std::function<void(const json::object&)>& on_event) {
  const std::vector<std::string> words = words_for(context, work);
  const auto greyd = find_program("greyd", context.variable("PATH"));
  if (!greyd) {
    throw Failure(kCouldNotCheck, "cannot find greyd next to greyctl or in PATH");
  }
  OfflineEnd end;
  bool ended = false;
  ProgressLine progress(context);
  const int status = run_program(*greyd, words, work.input, [&](const std::string& line) {
    boost::system::error_code error;
    const json::value event = json::parse(line, error);
    if (error || !event.is_object()) return;
    const std::string name = field(event, "event");
    if (name == "progress") {
      return progress.show(field(event, "what"), part_of(event.get_object()));
    }
    progress.clear();
    if (name != "end") return on_event(event.get_object());
    ended = true;
    end.message = message_lines(event);
  });
  if (!ended) {
    throw Failure(kCouldNotCheck,
                  *greyd + " exited unexpectedly (exit status " + std::to_string(status) + ")");
  }
  end.exit = status;
  return end;
}

}  // namespace greyctl
