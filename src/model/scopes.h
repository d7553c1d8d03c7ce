// The scopes in which a caller holds a permission, flattened so that checks need no knowledge of users or teams.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <utility>

namespace cc {

// A set of (environment, application) pairs, in which an empty string matches anything.
using ScopeSet = std::set<std::pair<std::string, std::string>>;

inline bool is_in_scopes(const ScopeSet& scopes, std::string_view environment, std::string_view application) {
  const auto has = [&](std::string_view env, std::string_view app) {
    return scopes.contains({std::string(env), std::string(app)});
  };
  return has("", "") || has(environment, "") || has("", application) || has(environment, application);
}

}  // namespace cc
