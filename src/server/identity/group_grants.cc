#include "server/identity/group_grants.h"

#include <boost/json/value.hpp>

#include "base/text/text.h"
#include "model/noun.h"
#include "model/types.h"
#include "server/identity/errors.h"

namespace cc::identity {
namespace {

// An empty part is usually a variable of a template that was not set. It must not widen the grant.
Result<std::string> parse_scope_part(std::string_view part, std::string_view what, std::string_view grant) {
  if (part.empty()) {
    return fail(errors::GroupGrantScopeEmpty{.what = noun(what), .grant = grant});
  }
  if (part == "*") return std::string();
  TRYV(check_name(part, what, Limits{}.name));
  return std::string(part);
}

// Divides the text at the commas that are not in quotation marks.
std::vector<std::string_view> split_grants(std::string_view text) {
  std::vector<std::string_view> parts;
  while (!(text = trim(text)).empty()) {
    const std::size_t comma = text.find(',', text.starts_with('"') ? text.find('"', 1) : 0);
    if (comma > 0) parts.push_back(trim(text.substr(0, comma)));
    text = comma == std::string_view::npos ? "" : text.substr(comma + 1);
  }
  return parts;
}

// Empty if a quotation mark is not closed at the end.
std::string_view unquoted_group(std::string_view text) {
  if (!text.starts_with('"')) return text;
  return text.find('"', 1) == text.size() - 1 ? text.substr(1, text.size() - 2) : "";
}

}  // namespace

Result<GroupGrants> parse_group_grants(std::string_view text) {
  GroupGrants all;
  for (const std::string_view one : split_grants(text)) {
    const std::size_t equals = one.rfind('=');  // group names may contain '=', as in LDAP
    const std::string_view group = unquoted_group(trim(one.substr(0, equals)));
    if (equals == std::string_view::npos || group.empty()) {
      return fail(errors::InvalidGroupGrant{.grant = one});
    }
    const std::string_view given = trim(one.substr(equals + 1));
    const std::size_t at = given.find('@');
    const Result<Role> role = parse_role(given.substr(0, at));
    if (!role) {
      return fail(Error(role.error()).with_advice(errors::QuoteGroupWithCommas{}));
    }
    Grant grant;
    grant.role = *role;
    if (at != std::string_view::npos) {
      const std::string_view place = given.substr(at + 1);
      const std::size_t slash = place.find('/');
      TRY(grant.scope.environment, parse_scope_part(place.substr(0, slash), "environment", one));
      if (slash != std::string_view::npos) {
        TRY(grant.scope.application, parse_scope_part(place.substr(slash + 1), "application", one));
      }
    }
    all[std::string(group)].push_back(std::move(grant));
  }
  return all;
}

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

Result<> check_groups_given(const boost::json::object& claims, std::string_view name) {
  // OpenID Connect Core 1.0, section 5.6.2.
  const boost::json::value* const elsewhere = claims.if_contains("_claim_names");
  if (claims.contains(name) || elsewhere == nullptr || !elsewhere->is_object() ||
      !elsewhere->get_object().contains(name))
    return {};
  return fail(errors::SsoTooManyGroups{});
}

}  // namespace cc::identity
