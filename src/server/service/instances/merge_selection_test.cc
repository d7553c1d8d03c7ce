#include "server/service/instances/merge_selection.h"

#include <algorithm>
#include <array>
#include <map>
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

MergeOutcome run_merge(const PropertySourceQuery& request, const ContentsByAddress& contents) {
  std::map<std::string, FlatDocuments> configs;
  for (const auto& [address, content] : contents)
    configs[address] = flatten_config(ConfigFormat::yaml, content).value();
  const PropertySourceQuery query = with_listed_names(request, contents);
  const DocumentLookup find = [&](const std::string& address) {
    return configs.contains(address) ? &configs.at(address) : nullptr;
  };
  const PropertySourceSelection selection = select_property_sources(query, find).value();
  MergeOutcome outcome{.addresses = {}, .selection = make_merge_selection(query, selection)};
  for (const SelectedDocument& document : selection.documents)
    outcome.addresses.push_back(document.address);
  return outcome;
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

}  // namespace
}  // namespace cc::service
