#include "documents/merge/source_selection.h"

#include <map>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/test_errors.h"

namespace cc {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::Field;
using testing::HasSubstr;

class SourceSelectionTest : public testing::Test {
 protected:
  void put(const std::string& key, std::string_view yaml) {
    configs[key] = flatten_config(ConfigFormat::yaml, yaml).value();
  }
  Result<PropertySourceSelection> select(std::vector<std::string> profiles) {
    return select_property_sources(
        {.application_prefixes = {{"shop/"}}, .shared_prefixes = {"all/"}, .profiles = std::move(profiles)},
        [this](const std::string& key) { return configs.contains(key) ? &configs.at(key) : nullptr; });
  }
  // Considers all configs, as for a library.
  PropertySourceSelection select_all(std::vector<std::string> profiles) {
    PropertySourceQuery query{
        .application_prefixes = {{"shop/"}}, .profiles = std::move(profiles), .named_configs = NamedConfigs{}};
    for (const auto& [address, documents] : configs)
      query.named_configs->names.push_back(address.substr(address.find('/') + 1));
    const DocumentLookup find = [this](const std::string& key) {
      return configs.contains(key) ? &configs.at(key) : nullptr;
    };
    return select_property_sources(query, find).value();
  }
  std::vector<std::string> names(std::vector<std::string> profiles) {
    const PropertySourceSelection selection = select(std::move(profiles)).value();
    std::vector<std::string> names;
    for (const SelectedDocument& entry : selection.documents)
      names.push_back(format_property_source_name(entry));
    return names;
  }

  std::map<std::string, FlatDocuments> configs;
};

TEST_F(SourceSelectionTest, CountsEachKindOfWork) {
  const auto is_quick = [this](const std::string& yaml) {
    put("shop/application.yml", yaml);
    const DocumentLookup find = [this](const std::string& key) {
      return configs.contains(key) ? &configs.at(key) : nullptr;
    };
    return select_property_sources_interruptible([](std::size_t steps) { return steps < 100'000; },
                                                 {.application_prefixes = {{"shop/"}}}, find)
        .has_value();
  };
  const auto repeated = [](std::string_view text, int count) {
    std::string all;
    for (int i = 0; i < count; ++i)
      all += text;
    return all;
  };
  EXPECT_TRUE(is_quick("spring.config.import: a/, b/\n---\nspring.config.activate.on-profile: a, b\n"));
  EXPECT_FALSE(is_quick("spring.config.activate.on-profile: " + repeated("a,", 20'000) + "a"));
  EXPECT_FALSE(is_quick("spring.config.activate.on-profile: " + repeated("a|", 60'000) + "a"));
  EXPECT_FALSE(is_quick("spring.config.import: " + repeated("d/,", 200)));
  EXPECT_FALSE(is_quick(repeated("---\na: 1\n", 1000)));
}

TEST_F(SourceSelectionTest, ReadsTheOldProfileKeyAsAConditionAndLeavesItOut) {
  put("shop/application.yml", "db: local\n---\nspring.profiles: dev\ndb: d\n---\nspring.profiles: [prod]\ndb: p\n");
  EXPECT_THAT(names({"dev"}), ElementsAre("shop/application.yml (document #1)", "shop/application.yml (document #0)"));
  const std::vector<const FlatDocument*> prod{select({"prod"})->documents.at(0).document};
  EXPECT_THAT(merge_documents(prod, Spelling::spring), ElementsAre(FlatKeyValue{"db", "p"}));
}

TEST_F(SourceSelectionTest, AddsIncludedProfilesAndTheMembersOfGroups) {
  put("shop/application.yml", "spring.profiles: {include: '${queue:mq}', group: {prod: [db, eu], db: 'prod, pool'}}");
  put("all/application.yml", "spring.profiles: {include: [log], group: {prod: hidden}}");
  EXPECT_THAT(select({"prod"})->profiles, ElementsAre("prod", "db", "pool", "eu", "mq", "log"));
}

TEST_F(SourceSelectionTest, ProfilesThatApplicationAddsSelectOverlays) {
  put("shop/application.yml", "spring.profiles.group.eu: mq");
  put("shop/db-mq.yml", "pool: 1");
  put("shop/db-us.yml", "spring.profiles.include: us");
  const PropertySourceSelection selection = select_all({"eu"});
  EXPECT_THAT(selection.documents, ElementsAre(Field(&SelectedDocument::address, "shop/db-mq.yml"),
                                               Field(&SelectedDocument::address, "shop/application.yml")));
  EXPECT_THAT(selection.left_out, ElementsAre(Field(&LeftOutConfig::name, "db-us.yml")));
  EXPECT_THAT(selection.profiles, ElementsAre("eu", "mq"));
}

TEST_F(SourceSelectionTest, DoesNotNameAMergedConfigAsLeftOut) {
  put("shop/shop.yml", "spring.profiles.group.eu: mq");
  put("shop/db-mq.yml", "pool: 1");
  put("shop/db-us.yml", "pool: 2");
  EXPECT_EQ(select_all({"eu"}).documents.size(), 3u);
  EXPECT_TRUE(select_all({"eu"}).left_out.empty());
}

TEST_F(SourceSelectionTest, MergesAConfigByItsNameIfAnAddedProfileDeactivatesItsImport) {
  put("shop/application.yml", "a: 1\n---\nspring.config.activate.on-profile: '!mq'\nspring.config.import: x.yml");
  put("shop/db.yml", "spring.profiles.include: mq");
  put("shop/x.yml", "x: 1");
  EXPECT_THAT(select_all({"default"}).documents, Contains(Field(&SelectedDocument::address, "shop/x.yml")));
}

TEST_F(SourceSelectionTest, LimitsTheNumberOfDocuments) {
  configs["shop/application.yml"].resize(10'001);
  const auto selection = select({"dev"});
  ASSERT_FALSE(selection);
  EXPECT_THAT(selection.error(), HasReason("spring_too_many_documents", {{"limit", 10000}}));
}

TEST_F(SourceSelectionTest, ImportsWinOverTheDocumentThatNamesThem) {
  put("shop/application.yml", "spring.config.import: [db/pool.yml, 'classpath:x.yml', missing.yml]");
  put("shop/db/pool.yml", "spring.config.import: ../log.yml");
  put("shop/db/pool-dev.yml", "a: 1");
  put("all/log.yml", "spring.config.import: db/pool.yml");
  EXPECT_THAT(names({"dev"}),
              ElementsAre("shop/db/pool-dev.yml", "all/log.yml", "shop/db/pool.yml", "shop/application.yml"));
}

TEST_F(SourceSelectionTest, ImportsDoNotLeaveTheApplication) {
  put("shop/application.yml", "spring.config.import: ../bank/application.yml");
  put("shop/../bank/application.yml", "a: 1");
  EXPECT_THAT(names({"dev"}), ElementsAre("shop/application.yml"));
}

TEST_F(SourceSelectionTest, RefusesWhatItCannotFollow) {
  for (const auto& [yaml, expected] : std::map<std::string, HasReason>{
           {"spring.profiles.include: a",
            HasReason("profile_include_not_allowed", {{"group_key", "spring.profiles.group"}})},
           {"spring.config.activate.on-profile: a & b | c", HasReason("profile_expression_invalid")},
           {"spring.config.import: '*/a.yml'", HasReason("spring_import_has_wildcard")},
           {"spring.config.import: a.txt", HasReason("spring_import_not_supported")}}) {
    put("shop/application-dev.yml", yaml);
    EXPECT_THAT(select({"dev"}).error().message, testing::AllOf(HasSubstr("shop/application-dev.yml"), expected));
  }
}

TEST_F(SourceSelectionTest, LimitsItsWork) {
  std::string many = "spring.profiles.include:\n";
  for (int i = 0; i < 1000; ++i)
    many += fmt::format("- p{}\n", i);
  put("shop/application.yml", many);
  EXPECT_THAT(select({"dev"}).error(), HasReason("too_many_active_profiles"));
  put("shop/application.yml", "spring.config.import: 0.yml");
  for (int i = 0; i < 20; ++i)
    put(fmt::format("shop/{}.yml", i), fmt::format("spring.config.import: {}.yml", i + 1));
  EXPECT_THAT(select({"dev"}).error(), HasReason("spring_imports_too_deep"));
}

TEST(FlatKeyTypes, AreThoseOfTheDocument) {
  const FlatDocuments documents = flatten_config(ConfigFormat::yaml, "[off, 010, -0.5, '7', .inf, ~, [], {}]").value();
  std::vector<FlatValueType> types;
  for (const FlatKeyValue& entry : documents.at(0).keys)
    types.push_back(entry.type);
  using enum FlatValueType;
  EXPECT_THAT(types, ElementsAre(text, number, number, text, number, null, empty_list, empty_map));
}

}  // namespace
}  // namespace cc
