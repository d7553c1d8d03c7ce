#include "base/system/process.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cc {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

TEST(Process, ReturnsOutputErrorsAndStatus) {
  const auto finished = run_process({"sh", "-c", "echo out; echo err >&2; exit 3"}, "", {});
  ASSERT_TRUE(finished) << finished.error().message;
  EXPECT_EQ(finished->stdout_text, "out\n");
  EXPECT_EQ(finished->stderr_text, "err\n");
  EXPECT_EQ(finished->exit_code, 3);
  EXPECT_FALSE(finished->succeeded());
  EXPECT_EQ(run_process({"sh", "-c", "kill -9 $$"}, "", {})->exit_code, 128 + 9);
}

TEST(Process, PassesInputAndArgumentsUnchanged) {
  EXPECT_EQ(run_process({"cat"}, "a\nb", {})->stdout_text, "a\nb");
  EXPECT_EQ(run_process({"printf", "%s|", "$(id)", "a b", "'"}, "", {})->stdout_text, "$(id)|a b|'|");
}

TEST(Process, AddsVariablesToTheEnvironment) {
  const auto finished = run_process({"sh", "-c", "echo \"$GIVEN|$HOME|${PATH:+path}\""}, "", {},
                                    {{"GIVEN", "it's a \"secret\""}, {"HOME", "/elsewhere"}});
  EXPECT_EQ(finished->stdout_text, "it's a \"secret\"|/elsewhere|path\n");
}

TEST(Process, HandlesMoreDataThanAPipeHolds) {
  const std::string much(5'000'000, 'x');
  EXPECT_EQ(run_process({"cat"}, much, {})->stdout_text, much);
  EXPECT_TRUE(run_process({"true"}, much, {})->succeeded()) << "one that does not read";
}

TEST(Process, ReportsAMissingProgram) {
  const auto finished = run_process({"no-such-program-anywhere"}, "", {});
  ASSERT_FALSE(finished);
  EXPECT_EQ(finished.error().code, Code::not_found);
  EXPECT_THAT(finished.error().message, HasSubstr("no-such-program-anywhere"));
}

TEST(Process, EndsAtTheDeadlineWithItsChildren) {
  const SystemClock clock;
  const auto finished = run_process({"sh", "-c", "sleep 600 & sleep 600"}, "", {clock, clock.now() + 100ms});
  ASSERT_FALSE(finished);
  EXPECT_EQ(finished.error().code, Code::timeout);
}

TEST(Process, EndsAtTheDeadlineEvenAfterClosingItsOutput) {
  const SystemClock clock;
  const auto finished = run_process({"sh", "-c", "exec >&- 2>&-; sleep 60"}, "", {clock, clock.now() + 200ms});
  ASSERT_FALSE(finished);
  EXPECT_EQ(finished.error().code, Code::timeout);
}

}  // namespace
}  // namespace cc
