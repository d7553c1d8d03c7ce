#include "server/identity/provider_claims.h"

#include <algorithm>

#include <boost/json/value.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/text.h"
#include "server/identity/errors.h"

namespace cc::identity {

const boost::json::value* find_claim(const boost::json::object& claims, std::string_view name) {
  if (const boost::json::value* const value = claims.if_contains(name)) return value;
  // Names can contain dots, too: resource_access.shop.example.com.roles.
  for (std::size_t dot = name.find('.'); dot != std::string_view::npos; dot = name.find('.', dot + 1)) {
    const boost::json::value* const outer = claims.if_contains(name.substr(0, dot));
    if (outer == nullptr || !outer->is_object()) continue;
    if (const boost::json::value* const value = find_claim(outer->get_object(), name.substr(dot + 1))) return value;
  }
  return nullptr;
}

Result<> check_groups_claim(const boost::json::object& claims, std::string_view claim_name) {
  // OpenID Connect Core 1.0, section 5.6.2.
  const boost::json::value* const distributed_claims = claims.if_contains("_claim_names");
  if (claims.contains(claim_name) || distributed_claims == nullptr || !distributed_claims->is_object() ||
      !distributed_claims->get_object().contains(claim_name))
    return {};
  return fail(errors::SsoTooManyGroups{});
}

std::vector<std::string> get_claim_strings(const boost::json::object& claims, std::string_view name) {
  std::vector<std::string> out;
  const boost::json::value* const value = find_claim(claims, name);
  if (value != nullptr && value->is_string()) out.emplace_back(value->get_string());
  if (value != nullptr && value->is_array()) {
    for (const boost::json::value& item : value->get_array()) {
      if (item.is_string()) out.emplace_back(item.get_string());
    }
  }
  return out;
}

std::vector<std::string> parse_accepted_claim_values(std::string_view setting) {
  std::vector<std::string> values;
  for (const std::string_view item : split(setting, ',')) {
    if (!trim(item).empty()) values.emplace_back(trim(item));
  }
  return values;
}

Result<> check_second_factor(const boost::json::object& claims, std::string_view claim_name,
                             const std::vector<std::string>& accepted_values) {
  const std::vector<std::string> values = get_claim_strings(claims, claim_name);
  if (accepted_values.empty() || std::ranges::find_first_of(values, accepted_values) != values.end()) return {};
  return fail(errors::SecondFactorMissing{
      .claim = claim_name, .given = fmt::to_string(fmt::join(values, ", ")), .accepted = accepted_values});
}

}  // namespace cc::identity
