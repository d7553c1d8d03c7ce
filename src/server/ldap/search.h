// A search and its result.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace cc::ldap {

struct SearchRequest {
  std::string base_dn, filter;
  std::vector<std::string> attributes{};
  bool base_scope_only = false;   // instead of the whole tree below it
  bool first_match_only = false;  // one entry is enough
};

struct Entry {
  std::string dn;
  // By the names in SearchRequest::attributes.
  std::map<std::string, std::vector<std::string>, std::less<>> attributes{};

  // Returns "" if the attribute has no value.
  std::string first_value(std::string_view attribute) const {
    const auto it = attributes.find(attribute);
    return it == attributes.end() || it->second.empty() ? std::string() : it->second.front();
  }
};

// Returns all entries that match, or an error: never a part of them.
using SearchFunction = std::function<Result<std::vector<Entry>>(const SearchRequest&)>;

}  // namespace cc::ldap
