#include "operations/deploy/steps/executor.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/system/file.h"
#include "base/test_errors.h"
#include "operations/deploy/hosts/fake_host.h"
#include "operations/deploy/scripts/errors.h"
#include "operations/deploy/steps/errors.h"

namespace cc::deploy {
namespace {

using State = StepResult::State;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::UnorderedElementsAre;

class ExecutorTest : public testing::Test {
 protected:
  ExecutorTest() {
    for (const char* name : {"a", "b", "c"}) {
      topology.hosts.push_back({.name = name, .address = name});
      EXPECT_TRUE(make_directories(host_dir(name)));
    }
  }

  Path host_dir(const std::string& host) const { return directory.path() / host; }
  bool has(const std::string& host, const std::string& file) const {
    return read_file(host_dir(host) / file).has_value();
  }

  HostContext hosts() {
    return {.topology = topology,
            .connect =
                [this](const Host& host) { return std::make_unique<FakeHost>(host_dir(host.name), host.name != away); },
            .clock = clock};
  }

  // Creates a file. Undo deletes it.
  static Step make(const std::string& host, const std::string& file) {
    return {.host = host,
            .name = make_test_message(file),
            .check_script = "[ -e " + file + " ] && exit 0\necho " + file + " is made; exit 1\n",
            .apply_script = "touch " + file + "\n",
            .undo_script = "rm " + file + "\n"};
  }
  static Step parse_error(const std::string& host) {
    return {.host = host,
            .name = make_test_message("broken"),
            .check_script = "exit 1",
            .apply_script = "echo 'no room' >&2; exit 1\n",
            .undo_script = ""};
  }

  ExecutionResult carry(const Stages& stages, bool undo = true) {
    auto carried = execute_stages(
        hosts(), stages, undo, [this] { return stop; },
        [this](const StepResult& entry) {
          reported.push_back(entry.host + " " + to_english(entry.step_name) + " " +
                             std::string(to_string(entry.state)));
        });
    EXPECT_TRUE(carried) << carried.error().message;
    return carried ? *std::move(carried) : ExecutionResult{.step_results = {}, .succeeded = false};
  }

  TempDirectory directory;
  Topology topology;
  SystemClock clock;
  std::string away;  // an unreachable host
  bool stop = false;
  std::vector<std::string> reported;
};

TEST_F(ExecutorTest, PlanNamesAllUnreachableHosts) {
  HostContext some = hosts();
  some.connect = [this](const Host& host) { return std::make_unique<FakeHost>(host_dir(host.name), host.name == "b"); };
  const auto found =
      plan_stages(some, {{.name = "files", .steps = {make("a", "new"), make("b", "new"), make("c", "new")}}});
  ASSERT_FALSE(found);
  EXPECT_THAT(found.error().message,
              HasSubstr(english_message(errors::HostsNotChecked{.count = 2, .total = 3}) + "\n  a cannot"));
  EXPECT_THAT(found.error().message, HasSubstr("\n  c cannot"));
}

TEST_F(ExecutorTest, RepeatsLocalChecksOnlyOnHostsThatItHasChanged) {
  const auto counted = [](const std::string& host) {
    return Step{.host = host,
                .name = make_test_message("counted"),
                .check_script = "printf x >>checks",
                .apply_script = "",
                .undo_script = ""};
  };
  EXPECT_TRUE(
      carry(
          {{.name = "first", .steps = {make("a", "one")}},
           {.name = "second", .steps = {counted("a"), counted("b"), make("c", "two")}, .has_host_local_checks = true}})
          .succeeded);
  EXPECT_EQ(read_file(host_dir("a") / "checks").value(), "xx");
  EXPECT_EQ(read_file(host_dir("b") / "checks").value(), "x");
  EXPECT_TRUE(has("c", "two"));
}

TEST_F(ExecutorTest, ReportsAHostWithoutSystemdOnce) {
  const Step service{.host = "a",
                     .name = make_test_message("service x"),
                     .check_script = "true",
                     .apply_script = "",
                     .undo_script = "",
                     .needs_systemd = true};
  const auto found = plan_stages(hosts(), {{.name = "services", .steps = {service, service}}});
  ASSERT_FALSE(found);
  EXPECT_EQ(found.error().message, english_message(errors::HostWithoutSystemd{.host = "a"}));
}

TEST_F(ExecutorTest, PlanListsPendingStepsAndChangesNothing) {
  ASSERT_TRUE(write_file(host_dir("a") / "old", ""));
  const auto found =
      plan_stages(hosts(), {{.name = "files", .steps = {make("a", "old"), make("a", "new"), make("b", "new")}}});
  ASSERT_TRUE(found) << found.error().message;
  EXPECT_EQ((*found)[0].state, State::unchanged);
  EXPECT_EQ((*found)[1].state, State::planned);
  EXPECT_EQ(to_english((*found)[1].message), "new is made");
  EXPECT_EQ((*found)[2].host, "b");
  EXPECT_FALSE(has("a", "new"));
}

TEST_F(ExecutorTest, IsIdempotent) {
  const Stages stages{{.name = "one", .steps = {make("a", "x"), make("b", "x")}},
                      {.name = "two", .steps = {make("a", "y")}}};
  EXPECT_TRUE(carry(stages).succeeded);
  EXPECT_TRUE(has("a", "x") && has("b", "x") && has("a", "y"));
  reported.clear();
  const ExecutionResult again = carry(stages);
  EXPECT_TRUE(again.succeeded);
  EXPECT_THAT(again.step_results, IsEmpty());
  EXPECT_THAT(reported, IsEmpty());
}

TEST_F(ExecutorTest, FailureStopsLaterStagesAndRollsBackInReverseOrder) {
  const ExecutionResult carried = carry({{.name = "one", .steps = {make("a", "x")}},
                                         {.name = "two", .steps = {make("a", "y"), parse_error("a"), make("a", "z")}},
                                         {.name = "three", .steps = {make("b", "x")}}});
  EXPECT_FALSE(carried.succeeded);
  EXPECT_THAT(reported, ElementsAre("a x begun", "a x done", "a y begun", "a y done", "a broken begun",
                                    "a broken failed", "a y undone", "a x undone"));
  EXPECT_THAT(to_english(carried.step_results[2].message), HasSubstr("no room"));
  EXPECT_FALSE(has("a", "x") || has("a", "y") || has("a", "z") || has("b", "x"));
}

TEST_F(ExecutorTest, RollsBackARollingStageHostByHost) {
  const ExecutionResult carried =
      carry({{.name = "one", .steps = {make("a", "x"), make("b", "x"), make("c", "x")}},
             {.name = "rolling", .steps = {make("a", "y"), make("b", "y"), parse_error("c")}, .is_serial = true}});
  EXPECT_FALSE(carried.succeeded);
  ASSERT_EQ(reported.size(), 17U);
  EXPECT_THAT(std::vector(reported.begin() + 12, reported.begin() + 14), ElementsAre("b y undone", "a y undone"));
  EXPECT_THAT(std::vector(reported.begin() + 14, reported.end()),
              UnorderedElementsAre("a x undone", "b x undone", "c x undone"));
}

TEST_F(ExecutorTest, KeepsCompletedStepsIfRequestedAndContinuesFromThere) {
  EXPECT_FALSE(carry({{.name = "one", .steps = {make("a", "x"), parse_error("a")}}}, false).succeeded);
  EXPECT_TRUE(has("a", "x"));
  reported.clear();
  EXPECT_TRUE(carry({{.name = "one", .steps = {make("a", "x"), make("a", "y")}}}).succeeded);
  EXPECT_THAT(reported, ElementsAre("a y begun", "a y done"));
}

TEST_F(ExecutorTest, RestartsServicesAfterTheirFilesAreRestored) {
  Step service = make("a", "service");
  service.post_undo_script = "[ ! -e file ] && touch runs-with-the-old-file\n";
  EXPECT_FALSE(carry({{.name = "one", .steps = {make("a", "file"), service, parse_error("a")}}}).succeeded);
  EXPECT_TRUE(has("a", "runs-with-the-old-file"));
}

TEST_F(ExecutorTest, ReportsAFailedRollback) {
  Step step = make("a", "x");
  step.undo_script = "echo 'it is gone' >&2; exit 1\n";
  const ExecutionResult carried = carry({{.name = "one", .steps = {step, parse_error("a")}}});
  EXPECT_EQ(carried.step_results.back().state, State::undo_failed);
  EXPECT_THAT(to_english(carried.step_results.back().message), HasSubstr("it is gone"));
}

TEST_F(ExecutorTest, FailsIfAStepHasNoEffect) {
  Step step = make("a", "x");
  step.apply_script = "true\n";
  const ExecutionResult carried = carry({{.name = "one", .steps = {step}}});
  EXPECT_FALSE(carried.succeeded);
  EXPECT_THAT(to_english(carried.step_results[0].message),
              HasSubstr(english_message(errors::CheckStillReports{}) + "x is made"));
}

TEST_F(ExecutorTest, StartsNothingIfAManualChangeWouldBeLost) {
  Step other_step = make("b", "theirs");
  other_step.check_script = "exit 3\n";
  const auto carried = execute_stages(
      hosts(), {{.name = "one", .steps = {make("a", "x"), other_step}}}, true, [] { return false; },
      [](const StepResult&) {});
  ASSERT_FALSE(carried);
  EXPECT_EQ(carried.error().code, Code::conflict);
  EXPECT_THAT(carried.error().message, HasSubstr("b: theirs"));
  EXPECT_FALSE(has("a", "x"));
}

TEST_F(ExecutorTest, StartsNothingIfAHostIsUnreachable) {
  away = "b";
  const auto carried = execute_stages(
      hosts(), {{.name = "one", .steps = {make("a", "x"), make("b", "x")}}}, true, [] { return false; },
      [](const StepResult&) {});
  ASSERT_FALSE(carried);
  EXPECT_EQ(carried.error().code, Code::unavailable);
  EXPECT_FALSE(has("a", "x"));
}

TEST_F(ExecutorTest, StopsBetweenTwoStepsOnRequest) {
  stop = true;
  const ExecutionResult carried = carry({{.name = "one", .steps = {make("a", "x")}}});
  EXPECT_FALSE(carried.succeeded);
  EXPECT_FALSE(has("a", "x"));
}

TEST_F(ExecutorTest, RunsHostByHostWithAGivenHostLast) {
  ASSERT_TRUE(write_file(host_dir("a") / "leads", ""));
  const Stages stages{{.name = "rolling",
                       .steps = {make("a", "x"), make("b", "x"), make("c", "x")},
                       .is_serial = true,
                       .is_last_host_script = "[ -e leads ]\n"}};
  EXPECT_TRUE(carry(stages).succeeded);
  EXPECT_THAT(reported, ElementsAre("b x begun", "b x done", "c x begun", "c x done", "a x begun", "a x done"));
}

TEST_F(ExecutorTest, WritesFilesBeforeTheStepThatNeedsThem) {
  ASSERT_TRUE(write_file(directory.path() / "package", "bytes"));
  Step step = make("a", "installed");
  step.upload = FileUpload{.local_path = directory.path() / "package", .remote_path = "package"};
  step.apply_script = "mv package installed\n";
  EXPECT_TRUE(carry({{.name = "one", .steps = {step}}}).succeeded);
  EXPECT_EQ(read_file(host_dir("a") / "installed").value(), "bytes");
}

TEST_F(ExecutorTest, CopiesFilesFromHostsToOthers) {
  const Path local_path = directory.path() / "fetched";
  Step make_it = make("a", "made");
  make_it.apply_script = "echo content >made\n";
  make_it.download = FileDownload{.remote_path = "made", .local_path = local_path};
  Step take_it = make("b", "taken");
  take_it.apply_script = "[ -e taken ]\n";
  take_it.upload = FileUpload{.local_path = directory.path() / "changed", .remote_path = "taken"};
  const auto change = [&]() -> Result<> {
    TRY(const std::string text, read_file(local_path));
    return write_file(directory.path() / "changed", "changed " + text);
  };
  EXPECT_TRUE(carry({{.name = "fetch", .steps = {make_it}, .on_complete = change}, {.name = "put", .steps = {take_it}}})
                  .succeeded);
  EXPECT_EQ(read_file(host_dir("b") / "taken").value(), "changed content\n");
}

TEST_F(ExecutorTest, FailureOnTheOperatorsMachineRollsBackEarlierSteps) {
  const auto refuse = []() -> Result<> { return fail(Code::internal, "no room here"); };
  const ExecutionResult carried = carry(
      {{.name = "one", .steps = {make("a", "x")}, .on_complete = refuse}, {.name = "two", .steps = {make("a", "y")}}});
  EXPECT_FALSE(carried.succeeded);
  EXPECT_THAT(reported, testing::Contains("a x failed"));
  EXPECT_FALSE(has("a", "x") || has("a", "y"));
}

}  // namespace
}  // namespace cc::deploy
