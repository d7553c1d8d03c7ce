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

using State = Outcome::State;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::UnorderedElementsAre;

class ExecutorTest : public testing::Test {
 protected:
  ExecutorTest() {
    for (const char* name : {"a", "b", "c"}) {
      topology.hosts.push_back({.name = name, .address = name});
      EXPECT_TRUE(make_directories(folder_of(name)));
    }
  }

  Path folder_of(const std::string& host) const { return directory.path() / host; }
  bool has(const std::string& host, const std::string& file) const {
    return read_file(folder_of(host) / file).has_value();
  }

  Hosts hosts() {
    return {
        .topology = topology,
        .connect =
            [this](const Host& host) { return std::make_unique<FakeHost>(folder_of(host.name), host.name != away); },
        .clock = clock};
  }

  // Creates a file. Undo deletes it.
  static Step make(const std::string& host, const std::string& file) {
    return {.host = host,
            .name = named(file),
            .check = "[ -e " + file + " ] && exit 0\necho " + file + " is made; exit 1\n",
            .action = "touch " + file + "\n",
            .undo = "rm " + file + "\n"};
  }
  static Step broken(const std::string& host) {
    return {
        .host = host, .name = named("broken"), .check = "exit 1", .action = "echo 'no room' >&2; exit 1\n", .undo = ""};
  }

  ExecutionResult carry(const Stages& stages, bool undo = true) {
    auto carried = carry_out(
        hosts(), stages, undo, [this] { return stop; },
        [this](const Outcome& each) {
          reported.push_back(each.host + " " + in_english(each.step) + " " + std::string(to_string(each.state)));
        });
    EXPECT_TRUE(carried) << carried.error().message;
    return carried ? *std::move(carried) : ExecutionResult{.outcomes = {}, .good = false};
  }

  TempDirectory directory;
  Topology topology;
  SystemClock clock;
  std::string away;  // an unreachable host
  bool stop = false;
  std::vector<std::string> reported;
};

TEST_F(ExecutorTest, PlanNamesAllUnreachableHosts) {
  Hosts some = hosts();
  some.connect = [this](const Host& host) {
    return std::make_unique<FakeHost>(folder_of(host.name), host.name == "b");
  };
  const auto found = plan(some, {{.name = "files", .steps = {make("a", "new"), make("b", "new"), make("c", "new")}}});
  ASSERT_FALSE(found);
  EXPECT_THAT(found.error().message,
              HasSubstr(message_for(errors::HostsNotChecked{.count = 2, .total = 3}) + "\n  a cannot"));
  EXPECT_THAT(found.error().message, HasSubstr("\n  c cannot"));
}

TEST_F(ExecutorTest, RepeatsLocalChecksOnlyOnHostsThatItHasChanged) {
  const auto counted = [](const std::string& host) {
    return Step{.host = host, .name = named("counted"), .check = "printf x >>checks", .action = "", .undo = ""};
  };
  EXPECT_TRUE(carry({{.name = "first", .steps = {make("a", "one")}},
                     {.name = "second", .steps = {counted("a"), counted("b"), make("c", "two")}, .is_local = true}})
                  .good);
  EXPECT_EQ(read_file(folder_of("a") / "checks").value(), "xx");
  EXPECT_EQ(read_file(folder_of("b") / "checks").value(), "x");
  EXPECT_TRUE(has("c", "two"));
}

TEST_F(ExecutorTest, ReportsAHostWithoutSystemdOnce) {
  const Step service{
      .host = "a", .name = named("service x"), .check = "true", .action = "", .undo = "", .needs_systemd = true};
  const auto found = plan(hosts(), {{.name = "services", .steps = {service, service}}});
  ASSERT_FALSE(found);
  EXPECT_EQ(found.error().message, message_for(errors::HostWithoutSystemd{.host = "a"}));
}

TEST_F(ExecutorTest, PlanListsPendingStepsAndChangesNothing) {
  ASSERT_TRUE(write_file(folder_of("a") / "old", ""));
  const auto found =
      plan(hosts(), {{.name = "files", .steps = {make("a", "old"), make("a", "new"), make("b", "new")}}});
  ASSERT_TRUE(found) << found.error().message;
  EXPECT_EQ((*found)[0].state, State::unchanged);
  EXPECT_EQ((*found)[1].state, State::planned);
  EXPECT_EQ(in_english((*found)[1].message), "new is made");
  EXPECT_EQ((*found)[2].host, "b");
  EXPECT_FALSE(has("a", "new"));
}

TEST_F(ExecutorTest, IsIdempotent) {
  const Stages stages{{.name = "one", .steps = {make("a", "x"), make("b", "x")}},
                      {.name = "two", .steps = {make("a", "y")}}};
  EXPECT_TRUE(carry(stages).good);
  EXPECT_TRUE(has("a", "x") && has("b", "x") && has("a", "y"));
  reported.clear();
  const ExecutionResult again = carry(stages);
  EXPECT_TRUE(again.good);
  EXPECT_THAT(again.outcomes, IsEmpty());
  EXPECT_THAT(reported, IsEmpty());
}

TEST_F(ExecutorTest, FailureStopsLaterStagesAndRollsBackInReverseOrder) {
  const ExecutionResult carried = carry({{.name = "one", .steps = {make("a", "x")}},
                                         {.name = "two", .steps = {make("a", "y"), broken("a"), make("a", "z")}},
                                         {.name = "three", .steps = {make("b", "x")}}});
  EXPECT_FALSE(carried.good);
  EXPECT_THAT(reported, ElementsAre("a x begun", "a x done", "a y begun", "a y done", "a broken begun",
                                    "a broken failed", "a y undone", "a x undone"));
  EXPECT_THAT(in_english(carried.outcomes[2].message), HasSubstr("no room"));
  EXPECT_FALSE(has("a", "x") || has("a", "y") || has("a", "z") || has("b", "x"));
}

TEST_F(ExecutorTest, RollsBackARollingStageHostByHost) {
  const ExecutionResult carried = carry(
      {{.name = "one", .steps = {make("a", "x"), make("b", "x"), make("c", "x")}},
       {.name = "rolling", .steps = {make("a", "y"), make("b", "y"), broken("c")}, .one_host_after_the_other = true}});
  EXPECT_FALSE(carried.good);
  ASSERT_EQ(reported.size(), 17U);
  EXPECT_THAT(std::vector(reported.begin() + 12, reported.begin() + 14), ElementsAre("b y undone", "a y undone"));
  EXPECT_THAT(std::vector(reported.begin() + 14, reported.end()),
              UnorderedElementsAre("a x undone", "b x undone", "c x undone"));
}

TEST_F(ExecutorTest, KeepsCompletedStepsIfRequestedAndContinuesFromThere) {
  EXPECT_FALSE(carry({{.name = "one", .steps = {make("a", "x"), broken("a")}}}, false).good);
  EXPECT_TRUE(has("a", "x"));
  reported.clear();
  EXPECT_TRUE(carry({{.name = "one", .steps = {make("a", "x"), make("a", "y")}}}).good);
  EXPECT_THAT(reported, ElementsAre("a y begun", "a y done"));
}

TEST_F(ExecutorTest, RestartsServicesAfterTheirFilesAreRestored) {
  Step service = make("a", "service");
  service.again = "[ ! -e file ] && touch runs-with-the-old-file\n";
  EXPECT_FALSE(carry({{.name = "one", .steps = {make("a", "file"), service, broken("a")}}}).good);
  EXPECT_TRUE(has("a", "runs-with-the-old-file"));
}

TEST_F(ExecutorTest, ReportsAFailedRollback) {
  Step step = make("a", "x");
  step.undo = "echo 'it is gone' >&2; exit 1\n";
  const ExecutionResult carried = carry({{.name = "one", .steps = {step, broken("a")}}});
  EXPECT_EQ(carried.outcomes.back().state, State::undo_failed);
  EXPECT_THAT(in_english(carried.outcomes.back().message), HasSubstr("it is gone"));
}

TEST_F(ExecutorTest, FailsIfAStepHasNoEffect) {
  Step step = make("a", "x");
  step.action = "true\n";
  const ExecutionResult carried = carry({{.name = "one", .steps = {step}}});
  EXPECT_FALSE(carried.good);
  EXPECT_THAT(in_english(carried.outcomes[0].message),
              HasSubstr(message_for(errors::CheckStillReports{}) + "x is made"));
}

TEST_F(ExecutorTest, StartsNothingIfAManualChangeWouldBeLost) {
  Step theirs = make("b", "theirs");
  theirs.check = "exit 3\n";
  const auto carried = carry_out(
      hosts(), {{.name = "one", .steps = {make("a", "x"), theirs}}}, true, [] { return false; }, [](const Outcome&) {});
  ASSERT_FALSE(carried);
  EXPECT_EQ(carried.error().code, Code::conflict);
  EXPECT_THAT(carried.error().message, HasSubstr("b: theirs"));
  EXPECT_FALSE(has("a", "x"));
}

TEST_F(ExecutorTest, StartsNothingIfAHostIsUnreachable) {
  away = "b";
  const auto carried = carry_out(
      hosts(), {{.name = "one", .steps = {make("a", "x"), make("b", "x")}}}, true, [] { return false; },
      [](const Outcome&) {});
  ASSERT_FALSE(carried);
  EXPECT_EQ(carried.error().code, Code::unavailable);
  EXPECT_FALSE(has("a", "x"));
}

TEST_F(ExecutorTest, StopsBetweenTwoStepsOnRequest) {
  stop = true;
  const ExecutionResult carried = carry({{.name = "one", .steps = {make("a", "x")}}});
  EXPECT_FALSE(carried.good);
  EXPECT_FALSE(has("a", "x"));
}

TEST_F(ExecutorTest, RunsHostByHostWithAGivenHostLast) {
  ASSERT_TRUE(write_file(folder_of("a") / "leads", ""));
  const Stages stages{{.name = "rolling",
                       .steps = {make("a", "x"), make("b", "x"), make("c", "x")},
                       .one_host_after_the_other = true,
                       .comes_last = "[ -e leads ]\n"}};
  EXPECT_TRUE(carry(stages).good);
  EXPECT_THAT(reported, ElementsAre("b x begun", "b x done", "c x begun", "c x done", "a x begun", "a x done"));
}

TEST_F(ExecutorTest, WritesFilesBeforeTheStepThatNeedsThem) {
  ASSERT_TRUE(write_file(directory.path() / "package", "bytes"));
  Step step = make("a", "installed");
  step.upload = Upload{.from = directory.path() / "package", .to = "package"};
  step.action = "mv package installed\n";
  EXPECT_TRUE(carry({{.name = "one", .steps = {step}}}).good);
  EXPECT_EQ(read_file(folder_of("a") / "installed").value(), "bytes");
}

TEST_F(ExecutorTest, CopiesFilesFromHostsToOthers) {
  const Path here = directory.path() / "fetched";
  Step make_it = make("a", "made");
  make_it.action = "echo content >made\n";
  make_it.download = Download{.from = "made", .to = here};
  Step take_it = make("b", "taken");
  take_it.action = "[ -e taken ]\n";
  take_it.upload = Upload{.from = directory.path() / "changed", .to = "taken"};
  const auto change = [&]() -> Result<> {
    TRY(const std::string text, read_file(here));
    return write_file(directory.path() / "changed", "changed " + text);
  };
  EXPECT_TRUE(
      carry({{.name = "fetch", .steps = {make_it}, .afterwards = change}, {.name = "put", .steps = {take_it}}}).good);
  EXPECT_EQ(read_file(folder_of("b") / "taken").value(), "changed content\n");
}

TEST_F(ExecutorTest, FailureOnTheOperatorsMachineRollsBackEarlierSteps) {
  const auto refuse = []() -> Result<> { return fail(Code::internal, "no room here"); };
  const ExecutionResult carried = carry(
      {{.name = "one", .steps = {make("a", "x")}, .afterwards = refuse}, {.name = "two", .steps = {make("a", "y")}}});
  EXPECT_FALSE(carried.good);
  EXPECT_THAT(reported, testing::Contains("a x failed"));
  EXPECT_FALSE(has("a", "x") || has("a", "y"));
}

}  // namespace
}  // namespace cc::deploy
