#include "command_provider.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <poll.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <fstream>

#include "child_process.h"
#include "environment.h"
#include "grey/testkit/fake_host.h"
#include "grey/testkit/received_keys.h"
#include "redaction.h"
#include "spawn_program.h"

namespace grey::key_command {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class CommandProviderTest : public ::testing::Test {
 protected:
  // `command` is separated by commas. Returns the error.
  std::string fetch(const std::string& command) {
    host_.settings["command"] = command;
    keys_.hex.clear();
    ErrorText error = empty_error_text();
    Status status = provider_.start(&error);
    if (status.ok()) status = provider_.fetch_keys(&keys_, &error);
    EXPECT_EQ(status.ok(), !keys_.hex.empty());
    EXPECT_EQ(::waitpid(-1, nullptr, WNOHANG), -1) << "a child was not reaped";
    return error.text;
  }
  std::string shell(const std::string& script) { return fetch("sh,-c," + script); }

  std::string output_of(const std::vector<std::string>& command) {
    EXPECT_EQ(run_child(command, inherited_environment(process_sources("")), host_.clock(),
                        60'000'000'000, out_, err_)
                  .problem,
              "");
    return std::string(out_.text());
  }

  testkit::FakeHost host_;
  CommandProvider provider_{&host_};
  const std::string key_ = std::string(64, 'a');
  testkit::ReceivedKeys keys_;
  SecretBuffer out_{4096};
  SecretBuffer err_{4096};
};

TEST_F(CommandProviderTest, PassesTheKeysInOrder) {
  const std::string earlier(64, 'b');
  EXPECT_EQ(fetch("printf,%s\\n," + key_ + "," + earlier), "");
  EXPECT_THAT(keys_.hex, ElementsAre(key_, earlier));
}

TEST_F(CommandProviderTest, UsesNoShell) {
  EXPECT_EQ(output_of({"echo", "$HOME; *"}), "$HOME; *\n");
  const std::string error = fetch("echo secret");
  EXPECT_THAT(error, HasSubstr("the key command echo "));
  EXPECT_EQ(error.find("secret"), std::string::npos);
}

TEST_F(CommandProviderTest, NamesTheCauseOfAFailure) {
  EXPECT_THAT(fetch(""), HasSubstr("command is not set"));
  EXPECT_THAT(fetch("true"), HasSubstr("contains no key"));
  EXPECT_THAT(shell("kill -9 $$"), HasSubstr("terminated by signal 9"));
  EXPECT_EQ(shell("echo " + key_ + "; echo got " + key_ + " today >&2; exit 3"),
            "the key command sh exited with status 3: got (redacted) today");
}

TEST_F(CommandProviderTest, AnUnknownExitStatusIsAFailure) {
  const auto before = std::signal(SIGCHLD, SIG_IGN);
  EXPECT_THAT(fetch("echo," + key_), HasSubstr("SIGCHLD"));
  std::signal(SIGCHLD, before);
}

TEST_F(CommandProviderTest, BoundsTheOutput) {
  EXPECT_THAT(fetch("yes"), HasSubstr("more than 65536 bytes"));
  EXPECT_EQ(shell("yes | head -c 1000000 >&2; echo " + key_), "");
}

TEST_F(CommandProviderTest, TimesOutDespiteEndlessDiagnostics) {
  host_.settings["timeout"] = "100ms";
  EXPECT_THAT(shell("exec yes >&2"), HasSubstr("timed out after 100 ms"));
}

TEST_F(CommandProviderTest, ATimeoutKillsTheProcessGroup) {
  // The time passes only when the grandchild has reported that it holds the FIFO.
  struct OutputClock final : testkit::Service<Clock> {
    uint64_t monotonic_ns() noexcept override { return out->text().size(); }
    uint64_t wall_ms() noexcept override { return 0; }
    SecretBuffer* out = nullptr;
  } clock;
  clock.out = &out_;
  const std::string fifo = host_.fake_files().folder() + "/fifo";
  ASSERT_EQ(::mkfifo(fifo.c_str(), 0600), 0);
  pollfd hangup{::open(fifo.c_str(), O_RDONLY | O_NONBLOCK), 0, 0};
  const Outcome outcome =
      run_child({"sh", "-c", "(echo; sleep 60) 3>\"$0\" & wait", fifo}, {}, &clock, 1, out_, err_);
  EXPECT_EQ(outcome.code, StatusCode::timed_out);
  EXPECT_EQ(::poll(&hangup, 1, 30'000), 1);
  ::close(hangup.fd);
}

TEST_F(CommandProviderTest, DoesNotWaitForAnAgentThatKeepsThePipes) {
  const pid_t agent = std::stoi(output_of({"sh", "-c", "sleep 100 & echo $!"}));
  EXPECT_EQ(::kill(agent, SIGKILL), 0);
}

TEST_F(CommandProviderTest, ResetsSignals) {
  const auto handler = std::signal(SIGPIPE, SIG_IGN);
  EXPECT_THAT(shell("kill -PIPE $$"), HasSubstr("signal 13"));
  std::signal(SIGPIPE, handler);
  sigset_t all;
  sigset_t mask;
  ::sigfillset(&all);
  ::pthread_sigmask(SIG_BLOCK, &all, &mask);
  EXPECT_EQ(output_of({"grep", "SigBlk", "/proc/self/status"}), "SigBlk:\t0000000000000000\n");
  ::pthread_sigmask(SIG_SETMASK, &mask, nullptr);
}

TEST_F(CommandProviderTest, PassesTheEnvironmentExceptTheNotifySocket) {
  ::setenv("NOTIFY_SOCKET", "unused", 1);
  ::setenv("KEY_NAME", "grey", 1);
  EXPECT_EQ(output_of({"sh", "-c", "echo $KEY_NAME$NOTIFY_SOCKET"}), "grey\n");
}

TEST_F(CommandProviderTest, AnEnvironmentFileReplacesTheVariablesAtEachRun) {
  const std::string directory = host_.fake_files().folder();
  const std::string file = directory + "/variables";
  host_.settings["environment_file"] = file;
  EXPECT_THAT(fetch("true"), HasSubstr("cannot read the environment file " + file));
  std::ofstream(file) << "secret\n";
  EXPECT_EQ(fetch("true"),
            "the environment file " + file + " is invalid: line 1 is not NAME=VALUE");

  ::setenv("KEY_NAME", "inherited", 1);
  std::ofstream(directory + "/print") << "#!/bin/sh\necho $VALUE$KEY_NAME\n";
  std::ofstream(file) << "VALUE=" << key_;
  EXPECT_THAT(fetch("print"), HasSubstr("No such file"));
  std::ofstream(file, std::ios::app) << "\nPATH=/nonexistent:" << directory;
  EXPECT_THAT(fetch("print"), HasSubstr("Permission denied"));
  ::chmod((directory + "/print").c_str(), 0700);
  EXPECT_EQ(fetch("print"), "");
  EXPECT_THAT(keys_.hex, ElementsAre(key_));
}

TEST_F(CommandProviderTest, PassesNoDescriptors) {
  const int fd = ::fcntl(STDERR_FILENO, F_DUPFD, 100);
  std::string script = "test ! -e /proc/self/fd/" + std::to_string(fd);
  EXPECT_EQ(output_of({"sh", "-c", script + " && readlink /proc/self/fd/0"}), "/dev/null\n");

  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  EXPECT_EQ(close_open_descriptors(&actions), 0);
  char program[] = "sh";
  char flag[] = "-c";
  char* arguments[] = {program, flag, script.data(), nullptr};
  pid_t pid = 0;
  ASSERT_EQ(::posix_spawnp(&pid, program, &actions, nullptr, arguments, environ), 0);
  int status = -1;
  ::waitpid(pid, &status, 0);
  EXPECT_EQ(status, 0);
  ::posix_spawn_file_actions_destroy(&actions);
  ::close(fd);
}

TEST(Redaction, RemovesKeysInCommonEncodings) {
  for (const std::string key :
       {"f0e1d2c3b4a5968778695a4b3c2d1e0f\nffee", "F0:E1:D2:C3:B4:A5:96:87:78:69:5A",
        "0xf0, 0xe1, 0xd2, 0xc3, 0xb4, 0xa5, 0x96, 0x87",
        "8OHSw7Sllod4aVpLPC0eD//u3cy7qpmId2ZVRDMiEQA"}) {
    EXPECT_EQ(stderr_excerpt("+ KEY='" + key + "'\n"), "+ KEY='(redacted)'");
  }
  EXPECT_EQ(stderr_excerpt("k\x01y"), "(binary output)");
  EXPECT_EQ(stderr_excerpt("k\x91y"), "(binary output)");
}

TEST(Redaction, KeepsOrdinaryMessages) {
  const std::string text =
      "2026-01-02 03:04:05 InvalidCiphertextException: /usr/local/etc/grey/key";
  EXPECT_EQ(stderr_excerpt(text), text);
  EXPECT_EQ(stderr_excerpt("\none\r\n\ttwo\x1b\xC3\xA4\n"), "one two ??");
}

TEST(Redaction, TruncatesAfterRedacting) {
  const std::string start(295, '.');
  EXPECT_EQ(stderr_excerpt(start + std::string(64, 'a') + " more"), start + "(redacted)...");
}

}  // namespace
}  // namespace grey::key_command
