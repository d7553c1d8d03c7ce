// Which configs of an application are merged, and in which order. Its declaration says so, or else the names do:
// docs/reference/merging.md. For the profile `prod`:
//
//   bases     config.yaml, .env, default.json, and last application.yaml
//   overlays  config.prod.yaml, .env.production, production.json, and last application-prod.yaml
//   local     .env.local, local.json; then .env.production.local, local-production.json
//   left out  config.dev.yaml, config.docker.yaml, .env.example
#pragma once

#include <array>
#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "documents/keys/stages.h"
#include "documents/merge/declaration.h"
#include "model/types.h"

namespace cc {

// The limit of configs with keys in one cluster of an application that is merged as a whole.
inline constexpr std::size_t kMaxMergedConfigs = 1000;

struct MergeOrderQuery {
  std::span<const std::string> names;  // of configs with keys; duplicates are allowed
  // The user has listed `names`. They all count, the last one wins, and the environment selects no overlays.
  bool is_explicit = false;
  // Names that are merged only as overlays of `names` or of Spring's `application`, such as those of the shared
  // application. They never affect other names, so they may include configs that do not exist.
  std::span<const std::string> optional_names{};
  std::string_view environment{};
  std::span<const std::string> profiles{};  // as requested, the last one wins; "default" alone means none
  // The result of add_environment_profiles(), with the profiles that configs add. Empty if they are not known yet.
  std::span<const std::string> active_profiles{};
  const MergeDeclaration* declaration = nullptr;
};

struct OrderedConfig {
  std::string_view name;
  // Each config of a layer wins over all of lower layers, even if it belongs to the shared application.
  std::size_t layer = 0;
  bool is_unclear = false;  // By its name, it could just as well be for another profile, like order-db.yaml.
};

struct LeftOutConfig {
  enum class Reason {
    other_profile,  // config.dev.yaml in prod
    sample,         // .env.example
    undeclared,     // No pattern of the declaration matches it with any profile.
  };
  std::string name;
  Reason reason = Reason::other_profile;
  std::string profile{};  // For other_profile, the one with which it would be merged.

  // Returns true for the overlay of another stage, which nobody misses.
  bool is_for_other_stage() const { return !find_stage(profile).empty(); }
};

struct MergeOrder {
  std::vector<OrderedConfig> configs;   // the last one wins; the names point into the query
  std::vector<LeftOutConfig> left_out;  // those of MergeOrderQuery::names, sorted

  bool contains(std::string_view name) const;
};

// The declaration itself is in neither list.
MergeOrder order_configs(const MergeOrderQuery& query);

// Returns the requested profiles, with those of the environment below them. If one names a stage that is not declared
// for the environment, there are no others.
std::vector<std::string> add_environment_profiles(std::span<const std::string> requested, std::string_view environment,
                                                  const MergeDeclaration* declaration);

// Returns a declaration for these names. A config whose place is unclear is taken for another profile's.
MergeDeclaration propose_merge_declaration(std::span<const std::string> names, std::string_view environment);

// Returns true for a name such as config.yaml, which holds all settings of one program. The files beside it are then
// more likely its variants than the configs of other services.
bool names_whole_configuration(std::string_view name);

// Returns true if the names say which of two configs of one layer wins, as .env.defaults and .env do.
bool is_order_intended(std::string_view name, std::string_view other);

// Returns true for a config whose name promises keys, such as .env, but which is text, and so is never merged.
bool is_stored_as_text(std::string_view name, ConfigFormat format);

// "db/pool" for "db/pool.yml"; nullopt for a name with an extension that Spring Boot does not search for.
std::optional<std::string_view> config_name_stem(std::string_view name);
// Returns true for the names that Spring Boot reads by default: application.yaml, or application-dev.yaml.
bool is_spring_application_config(std::string_view name);

// In Spring Boot's order of precedence. They are compared without case.
inline constexpr std::array<std::string_view, 5> kSpringExtensions{".properties", ".yml", ".yaml", ".json", ".toml"};

}  // namespace cc
