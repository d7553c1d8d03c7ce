// Where a caller has a permission, in a form that needs no knowledge of users and teams.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <utility>

namespace cc {

using ScopeSet = std::set<std::pair<std::string, std::string>>;  // environment and application; "": any

inline bool is_in_scopes(const ScopeSet& scopes, std::string_view environment, std::string_view application) {
  const auto has = [&](std::string_view env, std::string_view app) {
    return scopes.contains({std::string(env), std::string(app)});
  };
  return has("", "") || has(environment, "") || has("", application) || has(environment, application);
}

}  // namespace cc
