// The order in which the configs of an application are merged, decided by their names. Libraries, the agent, `explain`
// and `get --merged` share it. docs/reference/client-protocol.md has the rules; in short, for the profile `prod`:
//
//   layer 0   config.yaml, .env, default.json, and last application.yaml
//   layer 1   config.prod.yaml, .env.production, production.json, and last application-prod.yaml
//   above     .env.local, local.json; then .env.production.local, local-production.json
//   left out  config.dev.yaml, application-dev.yaml, .env.example
#pragma once

#include <array>
#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "model/types.h"

namespace cc {

struct MergeOrderQuery {
  std::span<const std::string> names;  // of configs with keys; duplicates are allowed
  // The user has listed `names`. They all count, the last one wins, and the environment selects no overlays.
  bool is_explicit = false;
  // Names that are merged only as overlays of `names` or of Spring's `application`, such as those of the shared
  // application. They never affect other names, so they may include configs that do not exist.
  std::span<const std::string> optional_names{};
  std::string_view environment{};
  std::span<const std::string> profiles{};         // as requested, the last one wins; "default" alone means none
  std::span<const std::string> active_profiles{};  // `profiles` with those that configs add; empty if none are added
};

struct OrderedConfig {
  std::string_view name;
  // Each config of a layer wins over all of lower layers, even if it belongs to the shared application.
  std::size_t layer = 0;
};

struct LeftOutConfig {
  enum class Reason {
    spring_profile,  // application-dev.yaml without the profile `dev`
    other_stage,     // config.dev.yaml in prod
    other_profile,   // config-us.yaml with the profile `eu`
    sample,          // .env.example
  };
  std::string name;
  Reason reason = Reason::other_profile;
  std::string profile{};  // with which it would be merged; empty for a sample
};

struct MergeOrder {
  std::vector<OrderedConfig> configs;   // the last one wins; the names point into the query
  std::vector<LeftOutConfig> left_out;  // those of MergeOrderQuery::names, sorted

  bool contains(std::string_view name) const;
};

MergeOrder order_configs(const MergeOrderQuery& query);

// Returns true for a config whose name promises keys, such as .env, but which is text, and so is never merged.
bool is_stored_as_text(std::string_view name, ConfigFormat format);

// "db/pool" for "db/pool.yml"; nullopt for a name with an extension that Spring Boot does not search for.
std::optional<std::string_view> config_name_stem(std::string_view name);
// Returns true for the names that Spring Boot reads by default: application.yaml, or application-dev.yaml.
bool is_spring_application_config(std::string_view name);

// In Spring Boot's order of precedence.
inline constexpr std::array<std::string_view, 5> kSpringExtensions{".properties", ".yml", ".yaml", ".json", ".toml"};

}  // namespace cc
