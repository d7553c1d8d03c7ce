#include "operations/deploy/steps/shell_script.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/system/file.h"
#include "operations/deploy/hosts/fake_host.h"

namespace cc::deploy {
namespace {

class HostScript : public testing::Test {
 protected:
  ProcessResult run(const std::string& script) const {
    return FakeHost(directory.path(), true).run(wrap_as_root(script), {}).value();
  }
  TempDirectory directory;
};

TEST_F(HostScript, PassesAnyTextAsAValue) {
  const std::string text = "it's $(touch x) `touch x` \\ \"a\"\nend-of-text\n*";
  const ProcessResult result = run(make_host_script("common", "echo \"$text\"", {{"text", text}}));
  EXPECT_EQ(result.stdout_text, text + "\n");
  EXPECT_FALSE(read_file(directory.path() / "x"));
}

TEST_F(HostScript, SaysPhrasesBetweenTheOutputOfPrograms) {
  const MessageArg message = script_output_to_message(
      run(make_host_script("common", "echo before; say file_validation_failed output=\"$text\"; echo after",
                           {{"text", "a=b\n%s"}}))
          .stdout_text);
  EXPECT_EQ(format_message(message, MessageLanguage::english), "before\nvalidation failed: a=b\n%s\nafter");
  EXPECT_EQ(format_message(message, MessageLanguage::chinese), "before\n校验失败：a=b\n%s\nafter");
}

TEST_F(HostScript, KeepsOutputThatOnlyLooksLikeAPhrase) {
  EXPECT_EQ(format_message(script_output_to_message(" a \x1e b\n"), MessageLanguage::english), "a \x1e b");
}

TEST_F(HostScript, FailsWithoutItsFileItsFunctionOrAVariable) {
  EXPECT_THAT(run(make_host_script("none", "true")).stderr_text, testing::HasSubstr("there is no script none.sh"));
  EXPECT_FALSE(run(make_host_script("common", "none")).succeeded());
  EXPECT_THAT(run(make_host_script("common", "set_marker")).stderr_text,
              testing::HasSubstr("marker: parameter not set"));
}

TEST_F(HostScript, EndsAnActionAtTheFirstCommandThatFails) {
  const ProcessResult result =
      run(make_host_script("steps", "run_action", {{"step_action", "echo a\nfalse\necho b"}, {"step_check", "true"}}));
  EXPECT_FALSE(result.succeeded());
  EXPECT_EQ(result.stdout_text, "a\n");
}

TEST_F(HostScript, OfMaintenanceOnlyWarnsIfThePasswordOfTheAdministratorIsRefused) {
  // The function replaces the command that reads the file with the password.
  const ProcessResult result =
      run(make_host_script("maintenance_databases", ".() { CONFIG_CENTER_ADMIN_PASSWORD=any; }; compare_states",
                           {{"servers", "http://a"}, {"binary", "false"}, {"warning_status", "7"}}));
  EXPECT_EQ(result.exit_code, 7);
  EXPECT_THAT(format_message(script_output_to_message(result.stdout_text), MessageLanguage::english),
              testing::HasSubstr("security.local_passwords"));
}

TEST_F(HostScript, TakesANodeForRemovedOnlyIfTheMembersAreKnown) {
  const auto is_removed = [&](std::string login, std::string response) {
    return run(make_host_script("membership",
                                "log_in_as_administrator() { $login; }; http_get() { echo \"$response\"; };"
                                "run_on_local_node() { http_get; false; }; check_removed",
                                {{"login", login},
                                 {"response", response},
                                 {"node", "4"},
                                 {"members", "3"},
                                 {"metrics_port", "1"},
                                 {"metrics_path", "/"}}))
        .succeeded();
  };
  EXPECT_TRUE(is_removed("true", "\"members\": [{\n\"node\": 1,"));
  EXPECT_FALSE(is_removed("true", "\"members\": [{\n\"node\": 4,"));
  EXPECT_FALSE(is_removed("true", "connection refused"));
  EXPECT_TRUE(is_removed("false", "config_center_raft_members{} 3"));
  EXPECT_FALSE(is_removed("false", "config_center_raft_members{} 4"));
  EXPECT_FALSE(is_removed("false", ""));
}

TEST_F(HostScript, ReportsAnInstallationOnlyAfterADeploymentHasWrittenFiles) {
  const ShellVariables variables{{"state_dir", (directory.path() / "state").string()}, {"holder", "a test"}};
  const auto is_installed = [&] {
    return run(make_host_script("facts", "set +e; sudo() { false; }; print_settings", variables))
        .stdout_text.contains("installed=yes");
  };
  ASSERT_TRUE(run(make_host_script("lock", "acquire_lock", variables)).succeeded());
  EXPECT_FALSE(is_installed());
  ASSERT_TRUE(run("touch state/written").succeeded());
  EXPECT_TRUE(is_installed());
  ASSERT_TRUE(run(make_host_script("removal", "purge_deployment_state", variables)).succeeded());
  EXPECT_FALSE(is_installed());
}

TEST_F(HostScript, FindsAnInstallationThroughSudoIfTheUserCannotSearchItsDirectory) {
  // Root can search any directory, so it drops its privileges first.
  const std::string unprivileged_bash = R"sh(
mkdir -p state; chmod 0 state
if ((EUID == 0)); then chown 65534 . state; set -- setpriv --reuid=65534 --regid=65534 --clear-groups; fi
trap 'chmod 700 state' EXIT
"$@" bash)sh";
  const auto print_facts = [&](const std::string& fake_sudo) {
    const std::string script = make_host_script("facts", fake_sudo + "; print_settings", {{"state_dir", "state"}});
    const std::string facts = run(unprivileged_bash + make_heredoc(script)).stdout_text;
    EXPECT_THAT(facts, testing::HasSubstr("kernel="));
    return facts;
  };
  // The user owns the directory, so this fake can unlock it for one command.
  const std::string working_sudo = "sudo() (trap 'chmod 0 state' EXIT; chmod 700 state; shift; \"$@\")";
  const auto reports_installation = testing::HasSubstr("installed=yes");

  EXPECT_THAT(print_facts(working_sudo), testing::Not(reports_installation));
  ASSERT_TRUE(run("touch state/written").succeeded());
  EXPECT_THAT(print_facts(working_sudo), reports_installation);
  EXPECT_THAT(print_facts("sudo() { false; }"), testing::Not(reports_installation));
}

TEST(ScriptOutput, ShowsTheMessageOfAnErrorInJson) {
  const std::string output =
      "checking\n"
      R"({"error":{"code":"corruption","message":"the backup is cut off"}})"
      "\n";
  EXPECT_EQ(format_message(script_output_to_message(output), MessageLanguage::english),
            "checking\nthe backup is cut off");
}

TEST_F(HostScript, IsNotConsumedByACommandThatReadsItsInput) {
  EXPECT_EQ(run("cat\necho after\n").stdout_text, "after\n");
}

}  // namespace
}  // namespace cc::deploy
