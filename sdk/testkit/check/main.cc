// greyd-plugin-check: whether a plugin does what greyd relies on. People type `greyctl plugin
// test`.
#include <unistd.h>

#include <algorithm>
#include <boost/json.hpp>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <iostream>

#include "apart.h"
#include "checks.h"
#include "command_line.h"
#include "grey/common/text.h"
#include "report.h"

namespace grey::testkit {
namespace {

constexpr uint64_t kHourMs = 3'600'000;

// Somebody has had enough: what was written for the checks goes all the same.
volatile std::sig_atomic_t interrupted = 0;

void judge(const Wish& wish, const Check& check, const std::string& folder, Report& report) {
  using Clock = std::chrono::steady_clock;
  Notes notes;
  Job job = wish.job;
  job.notes = &notes;
  job.folder = folder + "/" + check.name;
  std::filesystem::create_directories(job.folder);
  const auto began = Clock::now();
  Ending ending = run_apart(
      notes, [&] { check.run(job); }, kHourMs * job.times, false,
      [&] {
        report.progress(check, notes.progress());
        return interrupted == 0;
      });
  if (ending.kind == Ending::Kind::wrong &&
      job.plugin.descriptor->sdk_minor < check.since_sdk_minor) {
    ending.kind = Ending::Kind::note;
    ending.text += " (a failure for plugins built with SDK 1." +
                   std::to_string(check.since_sdk_minor) + " or later)";
  }
  const std::chrono::duration<double> seconds = Clock::now() - began;
  std::error_code ignored;
  std::filesystem::remove_all(job.folder, ignored);
  if (interrupted == 0) report.end(check, ending, notes.last_log(), seconds.count());
}

int fail(const Wish& wish, const std::string& sentence) {
  std::cerr << "greyctl: " << sentence << '\n';
  const boost::json::object error{
      {"code", "usage"}, {"message", to_utf8(sentence)}, {"exit_code", 2}};
  if (wish.json) std::cout << boost::json::object{{"error", error}} << '\n';
  return 2;
}

int list_checks(const Wish& wish) {
  boost::json::array checks;
  for (const Suite& suite : all_suites()) {
    for (const Check& check : suite.checks) {
      if (!wish.json) std::printf("%-12s %-11s %s\n", suite.kind, check.name, check.promise);
      checks.push_back(boost::json::object{
          {"kind", suite.kind}, {"name", check.name}, {"promise", check.promise}});
    }
  }
  if (wish.json) std::cout << boost::json::object{{"checks", checks}} << '\n';
  return 0;
}

int run(int argc, char** argv) {
  Wish wish;
  std::string problem = read_words(argc, argv, &wish);
  if (problem.empty() && wish.list) return list_checks(wish);
  if (problem.empty()) problem = load(&wish);
  if (!problem.empty()) return fail(wish, problem);
  std::string folder = wish.job.folder + "/greyd-plugin-check-XXXXXX";
  if (!::mkdtemp(folder.data())) return fail(wish, "cannot write to " + wish.job.folder);
  for (const int signal : {SIGINT, SIGTERM, SIGHUP}) {
    const auto before = std::signal(signal, [](int number) { interrupted = number; });
    if (before == SIG_IGN) std::signal(signal, SIG_IGN);  // as nohup has it
  }
  Report report(wish);
  for (const Check& check : wish.suite->checks) {
    const auto& only = wish.only;
    if (!only.empty() && std::find(only.begin(), only.end(), check.name) == only.end()) continue;
    if (interrupted == 0) judge(wish, check, folder, report);
  }
  std::filesystem::remove_all(folder);
  if (interrupted != 0) return 128 + interrupted;
  return report.finish();
}

}  // namespace
}  // namespace grey::testkit

int main(int argc, char** argv) {
  return grey::testkit::run(argc, argv);
}
