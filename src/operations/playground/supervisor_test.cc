#include "operations/playground/supervisor.h"

#include <signal.h>

#include <cstdio>

#include <gtest/gtest.h>

#include "base/async/wait_fixture.h"
#include "base/system/file.h"
#include "base/text/text.h"

namespace cc::playground {
namespace {

// Uses the real clock, because it starts real processes.
class SupervisorTest : public testing::Test {
 protected:
  // Writes the status "ready" like PostgreSQL.
  Component component(const std::string& name, const std::string& script, std::vector<std::string> needs = {}) const {
    const Path file = directory.path() / (name + ".pid");
    return {.name = name,
            .arguments = {"/bin/sh", "-c", script},
            .environment = {{"FILE", file.string()}},
            .working_dir = directory.path(),
            .depends_on = std::move(needs),
            .readiness_probe = PidFileProbe{file}};
  }
  static bool step_until(Supervisor& supervisor, const std::function<bool()>& so) {
    return eventually([&] {
      supervisor.tick();
      return so();
    });
  }

  const std::string good = R"(printf '%s\n\n\n\n\n\n\nready\n' $$ >"$FILE"; exec sleep 1000)";
  TempDirectory directory;
  SystemClock clock;
};

TEST_F(SupervisorTest, RestartsInOrderAndStopsInReverseOrder) {
  Supervisor supervisor(clock, directory.path(), {component("b", good, {"a"}), component("a", good)});
  supervisor.tick();
  EXPECT_EQ(supervisor.statuses()[0].state, ComponentState::waiting);
  ASSERT_TRUE(step_until(supervisor, [&] { return supervisor.all_ready(); }));
  ::kill(supervisor.statuses()[1].pid, SIGKILL);
  ASSERT_TRUE(step_until(supervisor, [&] { return supervisor.statuses()[1].state == ComponentState::exited; }));
  EXPECT_EQ(format_message(supervisor.statuses()[1].exit_reason.value(), MessageLanguage::english),
            "signal 9 (Killed)");
  ASSERT_TRUE(step_until(supervisor, [&] { return supervisor.all_ready(); }));
  EXPECT_EQ(supervisor.statuses()[1].restart_count, 1U);
  supervisor.request_stop();
  supervisor.tick();
  EXPECT_EQ(supervisor.statuses()[0].state, ComponentState::stopping);
  EXPECT_EQ(supervisor.statuses()[1].state, ComponentState::ready);
  EXPECT_TRUE(step_until(supervisor, [&] { return supervisor.all_stopped(); }));
}

TEST_F(SupervisorTest, KillsRemainingChildrenBeforeARestart) {
  // Like PostgreSQL's processes, this one has its own session.
  Supervisor supervisor(clock, directory.path(), {component("a", "setsid sleep 1000 & echo $! >child; " + good)});
  ASSERT_TRUE(step_until(supervisor, [&] { return supervisor.all_ready(); }));
  const auto child = parse_uint(trim(read_file(directory.path() / "child").value()), "child");
  ASSERT_TRUE(child);
  ::kill(supervisor.statuses()[0].pid, SIGKILL);
  ASSERT_TRUE(step_until(supervisor, [&] { return supervisor.statuses()[0].state == ComponentState::exited; }));
  EXPECT_EQ(::kill(static_cast<pid_t>(*child), 0), -1) << "it runs on";
}

TEST_F(SupervisorTest, ReportsTheSignalOfAKilledProcess) {
  Supervisor supervisor(clock, directory.path(), {component("a", "echo an old line; " + good)});
  ASSERT_TRUE(step_until(supervisor, [&] { return supervisor.all_ready(); }));
  ::kill(supervisor.statuses()[0].pid, SIGKILL);
  ASSERT_TRUE(step_until(supervisor, [&] { return supervisor.statuses()[0].state == ComponentState::exited; }));
  EXPECT_EQ(format_message(supervisor.statuses()[0].exit_reason.value(), MessageLanguage::english),
            "signal 9 (Killed)");
}

TEST_F(SupervisorTest, ShowsTheLastOutputOfAProcessThatKeepsFailing) {
  std::fflush(stdout);  // with the thread sanitizer, _exit() in the child would print what is buffered
  Component missing = component("missing", "");
  missing.arguments = {"/nowhere/program"};
  Supervisor supervisor(clock, directory.path(), {component("bad", "echo one; echo; echo two; echo; exit 3"), missing});
  ASSERT_TRUE(step_until(supervisor, [&] { return supervisor.statuses()[0].restart_count == 2; }));
  ASSERT_TRUE(step_until(supervisor, [&] { return supervisor.statuses()[0].state == ComponentState::exited; }));
  EXPECT_EQ(format_message(supervisor.statuses()[0].exit_reason.value(), MessageLanguage::english),
            "exit status 3: two");
  EXPECT_EQ(format_message(supervisor.statuses()[1].exit_reason.value(), MessageLanguage::english),
            "exit status 127: /nowhere/program: No such file or directory");
}

}  // namespace
}  // namespace cc::playground
