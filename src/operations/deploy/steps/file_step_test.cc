#include "operations/deploy/steps/file_step.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/system/file.h"
#include "base/system/process.h"
#include "base/test_errors.h"
#include "base/text/shell_quote.h"
#include "operations/deploy/steps/shell_script.h"
#include "operations/deploy/steps/systemd_services.h"
#include "operations/deploy/test_util.h"

namespace cc::deploy {
namespace {

using testing::HasSubstr;
using testing::Not;

TEST(FileStep, HidesOldAndNewSecrets) {
  const Secrets secrets = make_test_secrets();
  const RenderedFile file{
      .path = "/etc/x", .content = "port 1\nrequirepass " + secrets.cache_password + "\n", .is_secret = true};
  // The whole value is masked, because an old secret is not known.
  EXPECT_EQ(secret_masking_script(file, secrets), R"(s/^\(requirepass \).*/\1••••/)");
  EXPECT_EQ(secret_masking_script({.path = "/etc/x", .content = "x\n"}, secrets), "");
  EXPECT_EQ(secret_masking_script({.path = "/etc/x", .content = "own\n", .is_secret = true}, secrets), "s/.*/••••/")
      << "of a secret that is not ours nothing at all";
}

// Runs the scripts of steps on this machine, with a temporary directory instead of kDeployStateDir.
class StepScripts : public testing::Test {
 protected:
  // The owner of the files is the user of the test, who may not be root.
  ProcessResult run(const std::string& script) const {
    return run_process({"bash", "-eu"}, "chown() { :; }\n" + replace_state_dir(script, state_dir()), Deadline())
        .value();
  }
  bool succeeds(const std::string& script) const { return run(script).succeeded(); }
  Path state_dir() const { return directory.path() / "kept"; }
  Step step_for(RenderedFile file, bool overwrite = false) const {
    file.path = settings().string();
    return make_file_step("a", file, make_test_secrets(), {}, overwrite);
  }
  Path settings() const { return directory.path() / "settings.conf"; }

  TempDirectory directory;
};

TEST_F(StepScripts, ValidateAFileBeforeReplacingIt) {
  ASSERT_TRUE(write_file(settings(), "old\n"));
  EXPECT_THAT(to_english(script_output_to_message(
                  run(step_for({.content = "bad\n", .validate_command = "grep good {}"}).apply_script).stderr_text)),
              HasReason("file_validation_failed"));
  EXPECT_EQ(read_file(settings()).value(), "old\n");
  const Step step = step_for({.content = "it's good\n", .validate_command = "grep good {}"});
  EXPECT_TRUE(succeeds(step.apply_script));
  EXPECT_EQ(read_file(settings()).value(), "it's good\n");
  EXPECT_TRUE(succeeds(step.undo_script));
  EXPECT_EQ(read_file(settings()).value(), "old\n");
}

TEST_F(StepScripts, StopAtAManualChangeUnlessItMayBeOverwritten) {
  ASSERT_TRUE(succeeds(step_for({.content = "first\n"}).apply_script));
  EXPECT_EQ(run(step_for({.content = "second\n"}).check_script).exit_code, 1);
  ASSERT_TRUE(write_file(settings(), "by hand\n"));
  EXPECT_EQ(run(step_for({.content = "second\n"}).check_script).exit_code, kExitManuallyModified);
  EXPECT_EQ(run(step_for({.content = "second\n"}, true).check_script).exit_code, 1);
}

TEST_F(StepScripts, ShowNoSecretsInTheDifferences) {
  const std::string secret = make_test_secrets().cache_password;
  ASSERT_TRUE(write_file(settings(), "port 1\nrequirepass earlier\n"));
  const std::string printed =
      run(step_for({.content = "port 2\nrequirepass " + secret + "\n", .is_secret = true}).check_script).stdout_text;
  EXPECT_THAT(printed, HasSubstr("+port 2\n requirepass ••••"));
  EXPECT_THAT(printed, Not(testing::AnyOf(HasSubstr("earlier"), HasSubstr(secret))));
}

TEST_F(StepScripts, CreateAFileOnceThatItsProgramChangesItself) {
  const Step step = step_for({.content = "x\n", .create_only = true});
  EXPECT_FALSE(succeeds(step.check_script));
  ASSERT_TRUE(succeeds(step.apply_script));
  ASSERT_TRUE(write_file(settings(), "changed by its program\n"));
  EXPECT_TRUE(succeeds(step.check_script));
  EXPECT_THAT(
      make_file_step("a", {.path = "/etc/redis/sentinel.conf", .create_only = true}, make_test_secrets(), {}, false)
          .apply_script,
      HasSubstr("\nwriter='redis-sentinel.service'\n"))
      << "is stopped first";
}

TEST_F(StepScripts, KeepAFileThatTheFailedStepHasNotChanged) {
  const Path file = directory.path() / "haproxy.cfg";
  ASSERT_TRUE(write_file(file, "old\n"));
  ASSERT_TRUE(write_file(state_dir(), ""));  // no directory can be created there, as on a full disk
  const Step step = make_file_step("a", {.path = file.string(), .content = "new\n"}, make_test_secrets(), {}, false);
  EXPECT_FALSE(succeeds(step.apply_script));
  EXPECT_TRUE(succeeds(step.undo_script));
  EXPECT_EQ(read_file(file).value_or("(there is no such file)"), "old\n");
}

TEST_F(StepScripts, DoNotStopAServiceThatTheFailedStepHasNotChanged) {
  const Path bin = directory.path() / "bin", calls = directory.path() / "calls";
  ASSERT_TRUE(make_directories(bin));
  ASSERT_TRUE(write_file(bin / "systemctl", "#!/bin/sh\necho \"$@\" >>" + calls.string() + "\n", 0755));
  const std::string path = "PATH=" + bin.string() + ":$PATH\n";
  const SystemdService service{
      .component = "load_balancer", .host = "a", .unit_name = "haproxy.service", .readiness_script = "true"};
  const Step step = make_ensure_running_step(service, {}, "", {});
  ASSERT_TRUE(write_file(state_dir(), ""));  // no directory can be created there, as on a full disk
  EXPECT_FALSE(succeeds(path + step.apply_script));
  EXPECT_TRUE(succeeds(path + step.undo_script) && succeeds(path + step.post_undo_script));
  EXPECT_FALSE(read_file(calls)) << "systemctl was called";
}

TEST(Script, QuotesWordsAndDocuments) {
  EXPECT_EQ(shell_quote("it's"), R"('it'\''s')");
  EXPECT_EQ(make_heredoc("a"), " <<'end-of-text'\na\nend-of-text\n");
  EXPECT_EQ(make_heredoc("a\nend-of-text\n"), " <<'end-of-text-'\na\nend-of-text\nend-of-text-\n");
}

TEST(Service, DependsOnItsFiles) {
  EXPECT_EQ(find_owning_systemd_unit("/etc/haproxy/haproxy.cfg"), "haproxy.service");
  EXPECT_EQ(find_owning_systemd_unit("/etc/systemd/system/haproxy.service.d/config-center.conf"), "haproxy.service");
  EXPECT_EQ(find_owning_systemd_unit("/etc/prometheus/alertmanager.yml"), "prometheus-alertmanager.service");
  EXPECT_EQ(find_owning_systemd_unit("/etc/prometheus/prometheus.yml"), "prometheus.service");
  EXPECT_EQ(find_owning_systemd_unit("/etc/prometheus/targets/node.json"), "") << "read without a restart";
  EXPECT_EQ(find_owning_systemd_unit("/usr/libexec/config-center/check_haproxy"), "");
}

}  // namespace
}  // namespace cc::deploy
