#include "operations/deploy/steps/maintenance.h"

#include <algorithm>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/system/file.h"
#include "base/system/process.h"
#include "base/test_errors.h"
#include "operations/deploy/hosts/errors.h"
#include "operations/deploy/hosts/fake_host.h"
#include "operations/deploy/steps/executor.h"
#include "operations/deploy/test_util.h"

namespace cc::deploy {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

std::vector<std::string> stage_names(const Stages& stages) {
  std::vector<std::string> names(stages.size());
  std::ranges::transform(stages, names.begin(), &Stage::name);
  return names;
}

TEST(Updates, UpdateReplicasBeforePrimariesAndWaitForEach) {
  const Topology topology = make_full_topology();
  const Stages stages =
      make_rolling_update_stages(topology, make_test_secrets(), {"db1", "db2", "app1", "app2", "lb1", "monitor1"});
  EXPECT_THAT(stage_names(stages),
              ElementsAre("updates of lb1", "after lb1", "updates of monitor1", "after monitor1", "updates of db2",
                          "after db2", "updates of nodes", "after the nodes", "updates of db1", "after db1"));
  EXPECT_TRUE(stages[6].is_serial);
  EXPECT_THAT(stages[6].is_last_host_script, HasSubstr("\nis_leader </dev/null\n"));
  EXPECT_TRUE(std::ranges::any_of(stages[5].steps, [](const Step& step) {
    return to_english(step.name) == english_message(errors::CheckDatabaseReplication{});
  }));
}

TEST(Cleaning, KeepsTheFilesThatDestroyRestores) {
  const TempDirectory directory;
  const Path runs = directory.path() / "runs";
  ASSERT_TRUE(make_directories(runs / "1/etc/haproxy"));
  ASSERT_TRUE(write_file(runs / "1/etc/haproxy/haproxy.cfg.written", ""));
  for (int run = 2; run <= 13; ++run)
    ASSERT_TRUE(make_directories(runs / std::to_string(run)));
  const std::string check = make_cleanup_stage(make_full_topology()).steps.front().check_script;
  const std::string found =
      run_process({"bash", "-u"}, replace_state_dir(check, directory.path()), Deadline()).value().stdout_text;
  EXPECT_THAT(found, HasSubstr((runs / "3\n").string()));
  EXPECT_THAT(found, Not(HasSubstr((runs / "1\n").string())));
  EXPECT_THAT(found, Not(HasSubstr((runs / "4\n").string())));
}

// A host on which apt-get and apt-cache print the output of Debian 12.
class HostUpdates : public testing::Test {
 protected:
  HostUpdates() {
    program("apt-cache", "printf 'haproxy\\n  Depends: libssl3\\nlibssl3\\n'\n");
    program("apt-get",
            "echo 'Reading package lists...'\n"
            "echo 'Inst haproxy [2.6.12-1+deb12u1] (2.6.12-1+deb12u4 Debian-Security:12/oldstable-security [amd64])'\n"
            "echo 'Inst libssl3 [3.0.15-1] (3.0.17-1 Debian-Security:12/oldstable-security [amd64]) []'\n"
            "echo 'Inst vim [2:9.0.1] (2:9.0.2 Debian-Security:12/oldstable-security [amd64])'\n"
            "echo 'Inst keepalived [1:2.2.6] (1:2.2.7 Debian:12.9/oldstable [amd64])'\n"
            "echo 'Conf haproxy (2.6.12-1+deb12u4 Debian-Security:12/oldstable-security [amd64])'\n");
  }

  void program(const std::string& name, const std::string& script) const {
    EXPECT_TRUE(make_directories(directory.path() / "bin"));
    EXPECT_TRUE(write_file(directory.path() / "bin" / name, "#!/bin/sh\n" + script, 0755));
  }

  std::string due(const std::string& host = "lb1") {
    const Topology topology = make_full_topology();
    Stage stage = make_update_check_stage(topology, make_test_secrets());
    Step step = *std::ranges::find(stage.steps, host, &Step::host);
    step.check_script = "PATH=" + (directory.path() / "bin").string() + ":$PATH\n" + step.check_script;
    const auto planned =
        plan_stages({.topology = topology,
                     .connect = [&](const Host&) { return std::make_unique<FakeHost>(directory.path(), true); },
                     .clock = clock},
                    {{.name = "updates", .steps = {step}}});
    EXPECT_TRUE(planned && planned->size() == 1);
    return to_english(planned->front().message);
  }

  TempDirectory directory;
  SystemClock clock;
};

TEST_F(HostUpdates, ContainSecurityUpdatesOfItsComponentsAndTheirDependencies) {
  const std::string output = due();
  EXPECT_THAT(output, HasSubstr("haproxy [2.6.12-1+deb12u1] (2.6.12-1+deb12u4"));
  EXPECT_THAT(output, HasSubstr("libssl3"));
  EXPECT_THAT(output, Not(HasSubstr("vim")));
  EXPECT_THAT(output, Not(HasSubstr("keepalived")));
}

TEST_F(HostUpdates, IncludeLibrariesOfANode) {
  program("ldd", "printf '\\tlinux-vdso.so.1 (0x1)\\n\\tlibssl.so.3 => /lib/x86_64-linux-gnu/libssl.so.3 (0x2)\\n'\n");
  program("dpkg",
          "for each in \"$@\"; do [ $each = /usr/lib/x86_64-linux-gnu/libssl.so.3 ] && "
          "echo \"libssl3:amd64: $each\"; done\n");
  program("apt-cache", "for each in \"$@\"; do case $each in lib*) echo $each;; esac; done\n");
  EXPECT_THAT(due("app1"), HasSubstr("libssl3"));
  EXPECT_THAT(due("lb1"), Not(HasSubstr("libssl3")));
}

TEST_F(HostUpdates, AreEmptyWithoutNewerPackages) {
  program("apt-get", "echo 'Reading package lists...'\n");
  EXPECT_THAT(due(), IsEmpty());
}

}  // namespace
}  // namespace cc::deploy
