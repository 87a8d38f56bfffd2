#include "report.h"

#include <unistd.h>

#include <algorithm>
#include <boost/json.hpp>
#include <cstdio>
#include <iostream>

namespace grey::testkit {
namespace {

constexpr size_t kColumns = 96;

const char* word_for(Ending::Kind kind) {
  if (kind == Ending::Kind::note) return "note";
  return kind == Ending::Kind::wrong ? "WRONG" : kind == Ending::Kind::skipped ? "skipped" : "ok";
}

// In lines, each behind `indent`.
std::string folded(const std::string& text, const std::string& indent) {
  std::string out = indent;
  size_t column = indent.size();
  for (size_t at = 0; at < text.size();) {
    const size_t end = std::min(text.find(' ', at), text.size());
    if (column + 1 + end - at > kColumns) {
      out.append("\n").append(indent);
      column = indent.size();
    } else if (at != 0) {
      out.push_back(' ');
      ++column;
    }
    out.append(text, at, end - at);
    column += end - at;
    at = end + 1;
  }
  return out;
}

// As --say takes it.
std::string with_escapes(const std::string& text) {
  std::string out;
  for (const char c : text) {
    if (c == '\'') out.append("'\\'");  // the shell's quotes end, and begin again
    c == '\n'   ? out.append("\\n")
    : c == '\r' ? out.append("\\r")
                : out.append(c == '\\' ? 2 : 1, c);
  }
  return out;
}

}  // namespace

Report::Report(const Wish& wish)
    : wish_(wish), is_terminal_(!wish.json && ::isatty(STDOUT_FILENO) == 1) {
  const PluginDescriptor& descriptor = *wish.job.plugin.descriptor;
  if (wish.json) return;
  std::cout << "The " << descriptor.kind << " plugin " << descriptor.name << " "
            << descriptor.version << ", seed " << wish.job.seed << std::endl;
}

void Report::progress(const Check& check, const std::string& so_far) {
  if (!is_terminal_) return;
  std::printf("\r\033[K  ...   %-11s %s", check.name, so_far.c_str());
  std::fflush(stdout);
}

void Report::end(const Check& check, const Ending& ending, const std::string& log, double seconds) {
  const auto same = std::find_if(lines_.begin(), lines_.end(), [&](const Line& line) {
    return (ending.kind == Ending::Kind::wrong || ending.kind == Ending::Kind::skipped) &&
           line.ending.kind == ending.kind && line.ending.text == ending.text;
  });
  const std::string repeated =
      ending.kind == Ending::Kind::wrong ? "same failure as in " : "same reason as in ";
  const std::string text = same == lines_.end() ? ending.text : repeated + same->check->name;
  lines_.push_back({&check, ending, seconds});
  if (wish_.json) return;
  std::printf("%s%-7s %-11s %s (%.1f s)\n", is_terminal_ ? "\r\033[K" : "", word_for(ending.kind),
              check.name, check.promise, seconds);
  std::fflush(stdout);
  if (!text.empty()) std::cout << folded(text, "        ") << std::endl;
  if (ending.kind != Ending::Kind::wrong) return;
  if (!log.empty()) std::cout << "        Last log lines of the plugin:\n" << log;
  std::cout << "        Rerun: " << command_again(check) << std::endl;
}

std::string Report::command_again(const Check& check) const {
  const Job& job = wish_.job;
  std::string command = "greyctl plugin test --only " + std::string(check.name) + " --seed " +
                        std::to_string(job.seed);
  if (job.times != 1) command += " --times " + std::to_string(job.times);
  if (!job.keeps) command += " --volatile";
  if (job.request != wish_.suite->usual_request && job.request != api::expand(job.samples.read)) {
    command += " --say '" + with_escapes(job.request) + "'";
  }
  const api::Samples& given = wish_.given_samples;
  if (!given.read.empty()) command += " --say-read '" + with_escapes(given.read) + "'";
  if (!given.write.empty()) command += " --say-write '" + with_escapes(given.write) + "'";
  if (!given.login.empty()) command += " --say-login '" + with_escapes(given.login) + "'";
  command += " " + wish_.job.file;
  for (const auto& [name, value] : job.settings) command += " " + name + "=" + value;
  return command;
}

int Report::finish() {
  const auto count = [&](Ending::Kind kind) {
    return std::count_if(lines_.begin(), lines_.end(),
                         [kind](const Line& line) { return line.ending.kind == kind; });
  };
  const auto wrong = count(Ending::Kind::wrong);
  if (wish_.json) {
    std::cout << json() << std::endl;
  } else {
    std::cout << lines_.size() << (lines_.size() == 1 ? " check, " : " checks, ") << wrong
              << " wrong, " << count(Ending::Kind::skipped) << " skipped";
    const auto notes = count(Ending::Kind::note);
    if (notes != 0) std::cout << ", " << notes << (notes == 1 ? " note" : " notes");
    std::cout << std::endl;
  }
  return wrong == 0 ? 0 : 1;
}

std::string Report::json() const {
  const PluginDescriptor& descriptor = *wish_.job.plugin.descriptor;
  boost::json::array checks;
  for (const Line& line : lines_) {
    const bool wrong = line.ending.kind == Ending::Kind::wrong;
    boost::json::object check = {{"name", line.check->name},
                                 {"promise", line.check->promise},
                                 {"result", wrong ? "wrong" : word_for(line.ending.kind)},
                                 {"text", line.ending.text},
                                 {"seconds", line.seconds}};
    if (wrong) check["again"] = command_again(*line.check);
    checks.emplace_back(std::move(check));
  }
  return boost::json::serialize(boost::json::object{{"plugin", descriptor.name},
                                                    {"version", descriptor.version},
                                                    {"kind", descriptor.kind},
                                                    {"seed", wish_.job.seed},
                                                    {"checks", std::move(checks)}});
}

}  // namespace grey::testkit
