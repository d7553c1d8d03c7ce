#include <string>

#include <gtest/gtest.h>

#include "cli/language.h"
#include "cli/translated.h"
#include "operations/deploy/steps/deployment_lock.h"
#include "operations/deploy/steps/maintenance.h"
#include "operations/deploy/topology/topology_templates.h"

namespace cc::cli {
namespace {

class DeploymentTexts : public testing::Test {
 protected:
  DeploymentTexts() { use_language("zh_CN"); }
  ~DeploymentTexts() override { use_language(""); }
};

TEST_F(DeploymentTexts, OfTheStagesOfAMaintenanceAreTranslated) {
  const deploy::Topology topology = deploy::read_topology(*deploy::topology_template("full"), "full.yaml").value();
  for (const deploy::Stage& stage :
       {deploy::databases_stage(topology, {}), deploy::cleaning_stage(topology), deploy::updates_stage(topology, {})})
    EXPECT_NE(translated_word("stage", stage.name), stage.name);
}

TEST_F(DeploymentTexts, OfErrorsAreTranslatedByTheirReason) {
  const Error error = deploy::read_topology("name: [a]", "t.yaml").error();
  EXPECT_TRUE(translated_phrase(error).contains("t.yaml 第 1 行：name：必须是"));
}

TEST_F(DeploymentTexts, OfTheLocksHolderAreTranslated) {
  const std::string holder = "deploy, ann@pc (process 7), since 2026-01-01T00:00:00Z";
  EXPECT_EQ(sentence_of(deploy::holder_phrase(holder), ErrorLanguage::english), holder);
  EXPECT_TRUE(translated_phrase(deploy::holder_phrase(holder)).contains("进程 7"));
}

}  // namespace
}  // namespace cc::cli
