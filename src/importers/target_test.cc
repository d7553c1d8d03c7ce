#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/test_errors.h"
#include "importers/source.h"

namespace cc::importers {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::SizeIs;

ImportedConfigs make_imported(const std::vector<std::string>& applications) {
  ImportedConfigs found;
  for (const std::string& application : applications)
    found.configs.push_back({.source_name = application,
                             .application = application,
                             .cluster = kDefaultConfigCluster,
                             .name = "a.yml",
                             .content = ""});
  return found;
}

TEST(Target, SelectsTheApplicationWithTheSameName) {
  ImportedConfigs found = make_imported({"shop", "pay", "application"});
  ASSERT_TRUE(restrict_to_target(found, {"dev", "shop", ""}));
  ASSERT_THAT(found.configs, SizeIs(1));
  EXPECT_EQ(found.configs[0].source_name, "shop");
  ASSERT_EQ(found.notes.size(), 1u);
  EXPECT_THAT(format_message(found.notes[0], MessageLanguage::english),
              HasReason("import_note_shared_skipped", {{"count", 1}}));
}

TEST(Target, RenamesTheOnlyApplication) {
  ImportedConfigs found = make_imported({"store"});
  ASSERT_TRUE(restrict_to_target(found, {"dev", "shop", "north"}));
  EXPECT_EQ(found.configs[0].path(), "shop/north/a.yml");
}

TEST(Target, NamesTheApplicationsIfNoneMatches) {
  ImportedConfigs found = make_imported({"store", "pay"});
  const auto refused = restrict_to_target(found, {"dev", "shop", ""});
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().message, HasSubstr("pay, store"));
}

}  // namespace
}  // namespace cc::importers
