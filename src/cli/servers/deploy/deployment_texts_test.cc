#include <string>

#include <gtest/gtest.h>

#include "cli/i18n.h"
#include "cli/language.h"
#include "operations/deploy/steps/deployment_lock.h"
#include "operations/deploy/steps/maintenance.h"
#include "operations/deploy/topology/topology_templates.h"

namespace cc::cli {
namespace {

class DeploymentTexts : public testing::Test {
 protected:
  DeploymentTexts() { set_language("zh_CN"); }
  ~DeploymentTexts() override { set_language(""); }
};

TEST_F(DeploymentTexts, OfTheStagesOfAMaintenanceAreTranslated) {
  const deploy::Topology topology = deploy::parse_topology(*deploy::get_topology_template("full"), "full.yaml").value();
  for (const deploy::Stage& stage :
       {deploy::make_database_maintenance_stage(topology, {}), deploy::make_cleanup_stage(topology),
        deploy::make_update_check_stage(topology, {})})
    EXPECT_NE(translate_term("stage", stage.name), stage.name);
}

TEST_F(DeploymentTexts, OfErrorsAreTranslatedByTheirReason) {
  const Error error = deploy::parse_topology("name: [a]", "t.yaml").error();
  EXPECT_TRUE(localize_message(error).contains("t.yaml 第 1 行：name：必须是"));
}

TEST_F(DeploymentTexts, OfTheLocksHolderAreTranslated) {
  const std::string holder = "deploy, ann@pc (process 7), since 2026-01-01T00:00:00Z";
  EXPECT_EQ(format_message(deploy::describe_lock_holder(holder), MessageLanguage::english), holder);
  EXPECT_TRUE(localize_message(deploy::describe_lock_holder(holder)).contains("进程 7"));
}

}  // namespace
}  // namespace cc::cli
