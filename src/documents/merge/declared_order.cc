#include "documents/merge/declared_order.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "base/text/lower_case.h"
#include "base/text/replace_all.h"
#include "documents/keys/stages.h"
#include "model/name_mappings.h"

namespace cc {
namespace {

constexpr std::string_view kPlaceholder = MergeDeclaration::kProfilePlaceholder;

// Returns each profile in lower case, after the other spellings of its stage.
std::vector<std::string> list_profile_spellings(std::span<const std::string> profiles) {
  std::vector<std::string> spellings;
  for (const std::string& profile : profiles) {
    if (profile == "default" || profile.contains('*')) continue;
    for (const std::string_view spelling : list_stage_spellings(profile))
      if (std::ranges::count(spellings, spelling) == 0) spellings.emplace_back(spelling);
    std::erase(spellings, to_ascii_lower(profile));
    spellings.push_back(to_ascii_lower(profile));
  }
  return spellings;
}

// Returns the profile with which a pattern would match `name`, or "".
std::string_view find_matching_profile(std::string_view name, std::span<const std::string> patterns) {
  for (const std::string_view pattern : patterns) {
    const std::size_t at = pattern.find(kPlaceholder);
    if (at == std::string_view::npos || name.size() + kPlaceholder.size() <= pattern.size()) continue;
    const std::string_view profile = name.substr(at, name.size() + kPlaceholder.size() - pattern.size());
    if (matches_wildcards(to_ascii_lower(replace_all(pattern, kPlaceholder, profile)), to_ascii_lower(name)))
      return profile;
  }
  return {};
}

class DeclaredOrder {
 public:
  DeclaredOrder(const MergeOrderQuery& query, std::span<const std::string> active_profiles)
      : patterns_(query.declaration->patterns), profiles_(list_profile_spellings(active_profiles)) {
    std::set<std::string_view> known{MergeDeclaration::kConfigName};
    for (const bool is_own : {true, false}) {
      for (const std::string& name : is_own ? query.names : query.optional_names)
        if (known.insert(name).second) places_.emplace(to_ascii_lower(name), Place{.name = name, .is_own = is_own});
    }
  }

  MergeOrder sort() {
    // Spring's configs of the shared application are for every application, below its own.
    for (const std::string_view extension : kSpringExtensions) {
      place("application" + std::string(extension), 0, Owner::shared);
      for (const std::string& profile : profiles_)
        place("application-" + profile + std::string(extension), 1, Owner::shared);
    }
    std::size_t layer = 0;
    for (const std::string& declared : patterns_) {
      const std::string pattern = to_ascii_lower(declared);
      const Owner owner = pattern.contains('*') ? Owner::own : Owner::any;
      if (!pattern.contains(kPlaceholder)) {
        place(pattern, layer == 0 ? 0 : ++layer, owner);
        continue;
      }
      for (const std::string& profile : profiles_)
        place(replace_all(pattern, kPlaceholder, profile), ++layer, owner);
    }
    std::vector<const Place*> placed;
    MergeOrder order;
    for (const auto& [lower_name, config] : places_) {
      if (config.position != 0) {
        placed.push_back(&config);
      } else if (config.is_own) {
        const std::string_view profile = find_matching_profile(config.name, patterns_);
        using enum LeftOutConfig::Reason;
        order.left_out.push_back(
            {std::string(config.name), profile.empty() ? undeclared : other_profile, std::string(profile)});
      }
    }
    std::ranges::sort(placed, {}, [](const Place* config) { return std::pair(config->layer, config->position); });
    for (const Place* const config : placed)
      order.configs.push_back({.name = config->name, .layer = config->layer});
    std::ranges::sort(order.left_out, {}, &LeftOutConfig::name);
    return order;
  }

 private:
  enum class Owner : unsigned char { own, shared, any };
  struct Place {
    std::string_view name;
    bool is_own = false;
    std::size_t layer = 0, position = 0;  // The position is 0 until a pattern matches.
  };

  // A config that several patterns match gets the place of the last one.
  void place(const std::string& pattern, std::size_t layer, Owner owner) {
    auto [next, end] = pattern.contains('*') ? std::pair(places_.begin(), places_.end()) : places_.equal_range(pattern);
    for (; next != end; ++next) {
      auto& [lower_name, config] = *next;
      if ((owner != Owner::any && config.is_own != (owner == Owner::own)) || !matches_wildcards(pattern, lower_name))
        continue;
      config.layer = layer;
      config.position = ++last_position_;
    }
  }

  const std::span<const std::string> patterns_;
  const std::vector<std::string> profiles_;
  std::multimap<std::string, Place> places_;  // By name in lower case.
  std::size_t last_position_ = 0;
};

}  // namespace

MergeOrder order_declared_configs(const MergeOrderQuery& query, std::span<const std::string> active_profiles) {
  return DeclaredOrder(query, active_profiles).sort();
}

}  // namespace cc
