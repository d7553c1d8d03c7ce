#include "cli/clients/hook.h"

#include <sys/wait.h>
#include <unistd.h>

#include <cstdlib>

#include <gtest/gtest.h>

namespace cc::cli {
namespace {

Result<int> run(const std::string& command, const std::map<std::string, std::string>& variables, const Path& input) {
  DeferredSignals signals;
  return run_hook(command, variables, input, signals);
}

TEST(Hook, GetsVariablesAndTheContentAsInput) {
  const TempDirectory directory;
  const Path input = directory.path() / "in", output = directory.path() / "out";
  ASSERT_TRUE(write_file(input, "pool: 5\n"));
  const auto status = run("{ echo \"$CONFIG_CENTER_CONFIG\"; cat; } > " + output.string(),
                          {{"CONFIG_CENTER_CONFIG", "dev/shop/default/a b.yaml"}}, input);
  EXPECT_EQ(status.value(), 0);
  EXPECT_EQ(read_file(output).value(), "dev/shop/default/a b.yaml\npool: 5\n");
}

TEST(Hook, KeepsTheEnvironmentAndReplacesGivenVariables) {
  const TempDirectory directory;
  ::setenv("CONFIG_CENTER_CONFIG", "old", 1);
  const Path output = directory.path() / "out";
  ASSERT_TRUE(run("test -n \"$PATH\" && echo \"$CONFIG_CENTER_CONFIG\" > " + output.string(),
                  {{"CONFIG_CENTER_CONFIG", "new"}}, "/dev/null"));
  ::unsetenv("CONFIG_CENTER_CONFIG");
  EXPECT_EQ(read_file(output).value(), "new\n");
}

TEST(Hook, ReturnsTheExitStatus) {
  EXPECT_EQ(run("exit 3", {}, "/dev/null").value(), 3);
  EXPECT_EQ(run("kill -TERM $$", {}, "/dev/null").value(), 128 + 15);
}

TEST(Hook, GetsTheSignalsOfItsParent) {
  const TempDirectory directory;
  const Path out = directory.path() / "out";
  const pid_t parent = ::fork();
  if (parent == 0) {
    // The hook gets the ID of its parent from $PPID, sends it a signal, and waits until the signal is forwarded.
    run("trap 'echo asked > " + out.string() + "; exit 0' TERM; kill -TERM $PPID; while :; do sleep 0.01; done", {},
        "/dev/null")
        .value();
    ::_exit(0);
  }
  int status = 0;
  ASSERT_EQ(::waitpid(parent, &status, 0), parent);
  ASSERT_TRUE(WIFSIGNALED(status));
  EXPECT_EQ(WTERMSIG(status), SIGTERM);
  EXPECT_EQ(read_file(out).value(), "asked\n");
}

}  // namespace
}  // namespace cc::cli
