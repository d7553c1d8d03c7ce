#include "server/service/instances/merge_selection.h"

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <random>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

namespace cc::service {
namespace {

using ContentsByAddress = std::map<std::string, std::string>;

// Adds the names that a node would find in its directories.
PropertySourceQuery with_listed_names(PropertySourceQuery query, const ContentsByAddress& contents) {
  if (!query.named_configs) return query;
  for (const auto& [address, content] : contents) {
    const ConfigAddressParts parts = split_config_address(address);
    query.named_configs->optional_names.emplace_back(parts.name);
    if (parts.application == "shop" && !query.named_configs->is_explicit)
      query.named_configs->names.emplace_back(parts.name);
  }
  return query;
}

struct MergeOutcome {
  std::vector<std::string> addresses;
  MergeSelectionPtr selection;
};

std::optional<MergeOutcome> try_merge(const PropertySourceQuery& request, const ContentsByAddress& contents) {
  std::map<std::string, FlatDocuments> configs;
  for (const auto& [address, content] : contents)
    configs[address] = flatten_config(ConfigFormat::yaml, content).value();
  const PropertySourceQuery query = with_listed_names(request, contents);
  const DocumentLookup find = [&](const std::string& address) {
    return configs.contains(address) ? &configs.at(address) : nullptr;
  };
  const Result<PropertySourceSelection> selection = select_property_sources(query, find);
  if (!selection) return std::nullopt;
  MergeOutcome outcome{.addresses = {}, .selection = make_merge_selection(query, *selection)};
  for (const SelectedDocument& document : selection->documents)
    outcome.addresses.push_back(document.address);
  return outcome;
}

MergeOutcome run_merge(const PropertySourceQuery& request, const ContentsByAddress& contents) {
  return try_merge(request, contents).value();
}

// A config that is merged unexpectedly skips the steps, and one that is expected in vain stalls them.
TEST(MergeSelection, PredictsWhetherANewConfigIsMerged) {
  const ConfigAddressPrefixes own{"prod/shop/north/", "prod/shop/default/"},
      shared{"prod/application/north/", "prod/application/default/"};
  std::vector<std::string> addresses;
  for (const std::string& directory : {own[0], own[1], shared[0], shared[1]}) {
    for (const char* name : {"application", "application-eu", "application-us", "application-mq", "db", "db-eu",
                             "db-us", "db-mq", "db-test", "db.prod", "db.example", "eu", "default", "local", "test",
                             "test-data", "test-eu", "db-test.example"})
      addresses.push_back(directory + name + ".yaml");
  }
  const std::array directives{"a: 1", "spring.config.import: optional:db.yaml", "spring.profiles.group.eu: mq",
                              "spring.profiles.include: mq"};
  const std::array<std::optional<NamedConfigs>, 4> requests{
      std::nullopt, NamedConfigs{.environment = "prod"},
      NamedConfigs{.names = {"db.yaml"}, .is_explicit = true, .environment = "prod"},
      NamedConfigs{.names = {"application.yaml"}, .is_explicit = true, .environment = "prod"}};

  static std::mt19937 random(1);  // --gtest_repeat tries other installations
  for (std::size_t round = 0; round < 200; ++round) {
    ContentsByAddress contents;
    for (const std::string& address : addresses) {
      const bool is_main = address.ends_with("/application.yaml");
      if (random() % (is_main ? 3 : 7) != 0) continue;
      contents[address] =
          directives.at(is_main || address.ends_with("/default.yaml") ? random() % directives.size() : 0);
    }
    const PropertySourceQuery query{.application_prefixes = {own},
                                    .shared_prefixes = shared,
                                    .profiles = {random() % 2 == 0 ? "default" : "eu"},
                                    .named_configs = requests.at(round % requests.size())};
    const MergeOutcome before = run_merge(query, contents);
    for (const std::string& address : addresses) {
      ContentsByAddress after = contents;
      if (!after.emplace(address, "a: 1").second) continue;
      const auto describe = [&] {
        return fmt::format("round {}: {} for {} beside {}", round, address, query.profiles, contents);
      };
      const bool is_predicted = !before.selection->select(std::array<std::string_view, 1>{address}).empty();
      EXPECT_EQ(is_predicted, std::ranges::count(run_merge(query, after).addresses, address) != 0) << describe();
      if (is_predicted) continue;
      // Whatever it contains, it must then change nothing.
      after[address] = "spring.profiles.include: us";
      EXPECT_EQ(run_merge(query, after).addresses, before.addresses) << describe();
    }
  }
}

bool is_expected(const ContentsByAddress& contents, std::string_view address) {
  const PropertySourceQuery query{.application_prefixes = {{"prod/shop/default/"}},
                                  .profiles = {"default"},
                                  .named_configs = NamedConfigs{.environment = "prod"}};
  return !run_merge(query, contents).selection->select(std::array{address}).empty();
}

TEST(MergeSelection, ExpectsAnOverlayThatDisplacesTheConfigWhichNamesAnotherStage) {
  EXPECT_TRUE(is_expected({{"prod/shop/default/db-dev.yaml", "spring.profiles.include: dev"}},
                          "prod/shop/default/db-prod.yaml"));
}

// It is read before the profile is known, so an invalid directive in it would fail every request.
TEST(MergeSelection, ExpectsAConfigWhoseImportAnAddedProfileDeactivates) {
  const ContentsByAddress contents{
      {"prod/shop/default/application.yaml",
       "a: 1\n---\nspring.config.activate.on-profile: '!mq'\nspring.config.import: optional:db-test.yaml"},
      {"prod/shop/default/db.yaml", "spring.profiles.include: mq"}};
  EXPECT_TRUE(is_expected(contents, "prod/shop/default/db-test.yaml"));
  EXPECT_FALSE(is_expected(contents, "prod/shop/default/db-qa.yaml"));
}

// Directives in any config make the order depend on itself. A prediction may then be too cautious, but never too bold.
TEST(MergeSelection, UnexpectedConfigHasNoEffectWhereverDirectivesAre) {
  const std::array names{"application", "application-dev", "db",      "db-dev", "db-prod",
                         "db-mq",       "db-test",         "default", "dev",    "prod",
                         "dev-mq",      "db-dev-mq",       "local"};
  const std::array directives{
      "a: 1", "spring.profiles.include: dev", "spring.profiles.include: mq",
      "spring.config.import: optional:db-test.yaml",
      "a: 1\n---\nspring.config.activate.on-profile: '!mq'\nspring.config.import: optional:db-dev.yaml"};
  const auto address_of = [](std::string_view name) { return fmt::format("prod/shop/default/{}.yaml", name); };
  static std::mt19937 random(1);
  for (std::size_t round = 0; round < 500; ++round) {
    ContentsByAddress contents;
    for (const char* name : names)
      if (random() % 4 == 0) contents[address_of(name)] = directives.at(random() % directives.size());
    const PropertySourceQuery query{.application_prefixes = {{"prod/shop/default/"}},
                                    .profiles = {round % 2 == 0 ? "default" : "eu"},
                                    .named_configs = NamedConfigs{.environment = "prod"}};
    const auto before = try_merge(query, contents);
    for (const char* name : names) {
      const std::string address = address_of(name);
      if (!before || contents.contains(address) ||
          !before->selection->select(std::array<std::string_view, 1>{address}).empty())
        continue;
      ContentsByAddress after = contents;
      after[address] = "spring.config.import: 'invalid/*.yaml'";
      EXPECT_EQ(try_merge(query, after).transform([](const MergeOutcome& outcome) { return outcome.addresses; }),
                before->addresses)
          << fmt::format("{} for {} beside {}", address, query.profiles, contents);
    }
  }
}

}  // namespace
}  // namespace cc::service
