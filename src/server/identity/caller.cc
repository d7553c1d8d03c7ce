#include "server/identity/caller.h"

#include <algorithm>

#include <fmt/format.h>

namespace cc::identity {
namespace {

std::string_view department_of(const Caller& caller, std::string_view application) {
  if (!caller.departments || application.empty()) return {};
  const auto at = caller.departments->find(std::string(application));
  return at == caller.departments->end() ? std::string_view() : std::string_view(at->second);
}

// Whether the application belongs to the department of a grant. Most grants have no department and need no
// lookup.
bool belongs(const Caller& caller, std::string_view application, std::string_view wanted) {
  return wanted.empty() || wanted == department_of(caller, application);
}

// Whether a grant for `wanted` ("": any) covers `given` ("": the request concerns no specific one).
bool holds(std::string_view wanted, std::string_view given) {
  return wanted.empty() || wanted == given;
}

// Whether it covers anything within `given` ("": any).
bool may_hold(std::string_view wanted, std::string_view given) {
  return wanted.empty() || given.empty() || wanted == given;
}

std::string_view phrase(Permission permission) {
  switch (permission) {
    case Permission::read:
      return "read";
    case Permission::reveal:
      return "see the content of secret configs";
    case Permission::read_draft:
      return "read drafts";
    case Permission::edit_draft:
      return "edit drafts";
    case Permission::publish:
      return "publish";
    case Permission::remove:
      return "delete configs";
    case Permission::manage_applications:
      return "manage applications and clusters";
    case Permission::manage_environments:
      return "manage environments";
    case Permission::manage_users:
      return "manage users and roles";
    case Permission::manage_keys:
      return "manage access keys";
    case Permission::read_audit:
      return "read the audit records";
    case Permission::operate:
      return "operate the cluster";
    case Permission::emergency:
      return "publish in an emergency, past approvals and freeze times";
  }
  return to_string(permission);
}

// The role with the fewest permissions that includes this one.
Role least_role(Permission permission) {
  for (const Role role : {Role::viewer, Role::developer, Role::publisher, Role::operator_, Role::emergency}) {
    if (allows(role, permission)) return role;
  }
  return Role::admin;
}

Permission needed_by(const Caller& caller, Permission permission) {
  return permission == Permission::reveal && caller.reveals_what_it_reads ? Permission::read : permission;
}

// Why an access key lacks a permission, and which credential has it.
std::string advice_for_key(const Caller& key, Permission permission) {
  if (!key.grants.empty() && key.grants.front().role != Role::viewer) {
    const Role role = key.grants.front().role;
    const auto others = std::ranges::count(key.grants, role, &Grant::role) - 1;
    return fmt::format("it has the role {} in {}{}", to_string(role), key.grants.front().scope.to_string(),
                       others == 0 ? "" : fmt::format(" and {} more", others));
  }
  if (permission == Permission::reveal && !key.reveals_what_it_reads)
    return "it was created with --no-secrets; create a key without this option";
  if (permission == Permission::read || permission == Permission::reveal) {
    return "a key reads the applications it was made for, and the shared one; create one for several applications (key "
           "create APP APP), or for a whole environment (key create --environment ENV --role viewer)";
  }
  return "it can only read and watch; create a key with a role (key create --role) for a pipeline, or log in as a user";
}

}  // namespace

bool Caller::may(Permission permission, std::string_view environment, std::string_view application) const {
  if (kind == Kind::system || (anonymous_may_read && permission == Permission::read)) return true;
  const Permission needed = needed_by(*this, permission);
  return std::ranges::any_of(grants, [&](const Grant& grant) {
    return allows(grant.role, needed) && holds(grant.scope.environment, environment) &&
           holds(grant.scope.application, application) && belongs(*this, application, grant.scope.department);
  });
}

bool Caller::may_somewhere(Permission permission, std::string_view environment, std::string_view application) const {
  if (kind == Kind::system || (anonymous_may_read && permission == Permission::read)) return true;
  const Permission needed = needed_by(*this, permission);
  return std::ranges::any_of(grants, [&](const Grant& grant) {
    return allows(grant.role, needed) && may_hold(grant.scope.environment, environment) &&
           may_hold(grant.scope.application, application) &&
           (application.empty() || belongs(*this, application, grant.scope.department));
  });
}

bool Caller::may_throughout(Permission permission, const Scope& scope) const {
  if (kind == Kind::system) return true;
  const std::string_view department =
      scope.department.empty() ? department_of(*this, scope.application) : scope.department;
  return std::ranges::any_of(grants, [&](const Grant& grant) {
    return allows(grant.role, permission) && holds(grant.scope.environment, scope.environment) &&
           holds(grant.scope.application, scope.application) && holds(grant.scope.department, department);
  });
}

Result<> Caller::require(Permission permission, std::string_view environment, std::string_view application) const {
  if (may(permission, environment, application)) return {};
  const Scope scope{.environment = std::string(environment), .application = std::string(application), .department = {}};
  const std::string place = scope == Scope{} ? "" : " in " + scope.to_string();
  if (kind == Kind::anonymous) {
    return fail(Code::unauthenticated,
                fmt::format("login required to {}: log in, or send an access key as \"Authorization: Bearer ck_…\"",
                            phrase(permission)));
  }
  if (kind == Kind::access_key) {
    return fail(Code::permission_denied,
                fmt::format("the access key {} may not {}{}: {}", std::string_view(name).substr(name.find(':') + 1),
                            phrase(permission), place, advice_for_key(*this, permission)));
  }
  return fail(Code::permission_denied,
              fmt::format("{} may not {}{}; an administrator can grant the role {}{}", name, phrase(permission), place,
                          to_string(least_role(permission)), place.empty() ? "" : " there"));
}

}  // namespace cc::identity
