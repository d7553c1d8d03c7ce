// A search and its result.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace cc::ldap {

struct Query {
  std::string base, filter;
  std::vector<std::string> attributes{};
  bool only_base = false;  // instead of the whole tree below it
  bool any_one = false;    // one entry is enough
};

struct Entry {
  std::string dn;
  std::map<std::string, std::vector<std::string>, std::less<>> values{};  // by the names in Query::attributes

  // Empty if there is none.
  std::string first(std::string_view attribute) const {
    const auto at = values.find(attribute);
    return at == values.end() || at->second.empty() ? std::string() : at->second.front();
  }
};

// Returns all entries that match, or an error: never a part of them.
using Search = std::function<Result<std::vector<Entry>>(const Query&)>;

}  // namespace cc::ldap
