// The texts of src/operations/deploy are English, and many come from scripts on the hosts. So only this test finds
// those without a translation: see translated_report().
#include <algorithm>
#include <chrono>
#include <iterator>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "cli/language.h"
#include "cli/servers/deploy/deployment_output.h"
#include "cli/translated.h"
#include "operations/deploy/hosts/external_servers.h"
#include "operations/deploy/hosts/host_check.h"
#include "operations/deploy/hosts/verify.h"
#include "operations/deploy/steps/deployment_lock.h"
#include "operations/deploy/steps/deployment_order.h"
#include "operations/deploy/steps/failover.h"
#include "operations/deploy/steps/maintenance.h"
#include "operations/deploy/steps/removal.h"
#include "operations/deploy/topology/topology_templates.h"

namespace cc::cli {
namespace {

using namespace std::chrono_literals;

class DeploymentTexts : public testing::Test {
 protected:
  DeploymentTexts() {
    use_language("zh_CN");
    topology.app.numbers = {{"app1", 1}, {"app2", 2}, {"app3", 3}};
    topology.app.joined = {"app3"};
    topology.app.left = {{"app4", 4}};
  }
  ~DeploymentTexts() override { use_language(""); }

  static void expect_translation(std::string_view context, const std::string& text) {
    EXPECT_NE(translated_report(context, text), text) << "po/zh_CN.po has no \"" << context << "\" for it";
  }

  // What a script prints when something is to be done, or wrong: pending 'will be created'
  static void expect_translations_in(std::string_view script) {
    for (const std::string_view before : {"pending '", "\nmessage='"}) {
      for (auto at = script.find(before); at != std::string_view::npos; at = script.find(before, at + 1)) {
        const std::string_view rest = script.substr(at + before.size());
        // With a backslash, it is part of another script in a variable.
        if (!rest.starts_with('\\')) expect_translation("report", std::string(rest.substr(0, rest.find('\''))));
      }
    }
  }

  deploy::Topology topology = deploy::read_topology(*deploy::topology_template("full"), "full.yaml").value();
  const deploy::Secrets secrets{};
  const deploy::Run run{};
};

TEST_F(DeploymentTexts, OfAllStepsAreTranslated) {
  const deploy::DesiredState desired{.topology = topology,
                                     .secrets = secrets,
                                     .release = deploy::release_on_hosts("0.1.0-1"),
                                     .run = run,
                                     .backup = true,
                                     .data = deploy::KeptBackup{.host = "app1", .file = "/x", .name = "x"}};
  const std::vector<deploy::Service> services = deploy::services_of(topology, secrets);
  deploy::Stages stages = {deploy::databases_stage(topology, run), deploy::cleaning_stage(topology),
                           deploy::package_lists_stage(topology), deploy::report_stage(topology, run),
                           deploy::removal_stage(topology, true)};
  for (const deploy::Stages& more :
       {deploy::stages_of(desired), deploy::stages_to_start(desired, services), deploy::stages_to_stop(services),
        deploy::stages_to_restart(desired, services), deploy::stages_to_reload(desired, services),
        deploy::updates_stages(topology, secrets, {"lb1", "db1", "app1"}),
        deploy::database_failover(desired, "db2", false), deploy::database_move(desired, topology),
        deploy::cache_failover(topology, secrets, run)})
    std::ranges::copy(more, std::back_inserter(stages));
  for (const deploy::Stage& stage : stages) {
    for (const deploy::Step& step : stage.steps) {
      expect_translation("name", step.name);
      expect_translations_in(step.check);
    }
  }
}

TEST_F(DeploymentTexts, OfErrorsAreTranslatedByTheirReason) {
  const Error error = deploy::read_topology("name: [a]", "t.yaml").error();
  EXPECT_TRUE(translated_message(error.message, error).contains("t.yaml 第 1 行：name：必须是"));
}

TEST_F(DeploymentTexts, OfTheLocksHolderAreTranslated) {
  const std::string holder = "deploy, ann@pc (process 7), since 2026-01-01T00:00:00Z";
  EXPECT_EQ(sentence_of(deploy::holder_phrase(holder), ErrorLanguage::english), holder);
  EXPECT_TRUE(translated_phrase(deploy::holder_phrase(holder)).contains("进程 7"));
}

TEST_F(DeploymentTexts, OfExternalServersAreTranslated) {
  topology.database.reset();
  topology.app.settings = {{"database.host", "postgres"}, {"database.password_file", "/etc/password"}};
  const deploy::Stage stage = deploy::external_stage(topology, {}, "config-center");
  ASSERT_FALSE(stage.steps.empty());
  for (const deploy::Step& step : stage.steps) {
    expect_translation("name", step.name);
    expect_translations_in(step.check);
  }
}

TEST_F(DeploymentTexts, OfAllChecksAreTranslated) {
  for (const deploy::Probe& probe : deploy::probes_of(topology, secrets)) {
    expect_translation("name", probe.name);
    expect_translations_in(probe.script);
  }
  const deploy::Facts nothing{};
  deploy::Facts little;
  little.open_files = 1024;
  little.clock_offset = -5s;
  little.read_only = {"/opt"};
  for (const deploy::Facts& facts : {nothing, little}) {
    for (const deploy::Host& host : topology.hosts)
      for (const deploy::CheckResult& each : deploy::check_host(topology, host, facts))
        expect_translation("report", each.message);
  }
}

}  // namespace
}  // namespace cc::cli
