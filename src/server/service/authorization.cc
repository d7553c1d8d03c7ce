#include "server/service/authorization.h"

#include <cstddef>
#include <utility>
#include <vector>

#include "model/team.h"
#include "server/service/cluster/audit_writer.h"
#include "server/service/errors.h"

namespace cc::service {
namespace {

bool can_be_proposed(AuditAction action) {
  using enum AuditAction;
  return action == config_publish || action == config_delete || action == config_rollback || action == config_import ||
         action == gray_change || action == gray_promote;
}

// The first users and groups that run the team.
std::vector<ErrorValue> administrators_to_ask(const Team& team) {
  constexpr std::size_t kNamed = 3;
  std::vector<ErrorValue> names;
  for (const TeamMember& user : team.members) {
    if (user.admin && names.size() < kNamed) names.emplace_back(user.name);
  }
  for (const TeamMember& group : team.groups) {
    if (group.admin && names.size() < kNamed) names.emplace_back(errors::GroupToAsk{.name = group.name});
  }
  return names;
}

// Adds what the caller can do instead. Only one who may read the application learns its team.
Error with_open_way(const Context& context, const identity::Caller& caller, Error refusal, Permission permission,
                    AuditAction action, const ConfigKey& place) {
  const std::string &environment = place.environment, &application = place.application;
  if (refusal.code != Code::permission_denied || application.empty()) return refusal;
  const bool is_user = caller.kind == identity::Caller::Kind::user;
  const bool publishes = permission == Permission::publish || permission == Permission::remove;
  if (publishes && caller.may(Permission::edit_draft, place)) {
    if (action == AuditAction::change_request_publish || action == AuditAction::change_request_approve)
      return std::move(refusal).with_advice(errors::AskPublisherAdvice{});
    if (can_be_proposed(action)) {
      if (!is_user) return std::move(refusal).with_advice(errors::ProposeInsteadAdvice{});
      const Scope scope{.environment = environment, .application = application};
      return Error(errors::UserMayOnlyPropose{.name = caller.name, .scope = caller.phrase_of(scope)})
          .with_advice(errors::ProposeInsteadAdvice{});
    }
  }
  if (!is_user || !caller.may(Permission::read, environment, application)) return refusal;
  const bool has_owner = extends_to_owned_configs(permission) && application == caller.shared_application &&
                         caller.config_teams && caller.config_teams->contains(place.name);
  const Team* const team = context.directory->find_team(
      has_owner ? std::string_view(caller.config_teams->at(place.name)) : caller.team_of(application));
  const std::vector<ErrorValue> names = team != nullptr ? administrators_to_ask(*team) : std::vector<ErrorValue>();
  if (names.empty()) return refusal;
  return std::move(refusal).with_advice(errors::AskTeamAdvice{.team = team->name, .names = names});
}

// `place`: a config, or with empty parts a larger place.
Result<> authorize_or_record(Context& context, const Call& call, Permission permission, AuditAction action,
                             std::string_view target, const KeyParts& place) {
  auto allowed = call.caller->require(permission, place.environment, place.application);
  if (allowed) return allowed;
  record_audit(context, call, call.caller->name, action, target, &allowed.error());
  return fail(
      with_open_way(context, *call.caller, std::move(allowed).error(), permission, action, ConfigKey::of(place)));
}

}  // namespace

Result<> authorize(Context& context, const Call& call, Permission permission, AuditAction action,
                   std::string_view target, std::string_view environment, std::string_view application) {
  identity::narrow_to_keys_that_allow(call.caller, permission, environment, application);
  return authorize_or_record(context, call, permission, action, target, {environment, application, {}, {}});
}

Result<> authorize(Context& context, const Call& call, Permission permission, AuditAction action,
                   const ConfigKey& key) {
  identity::narrow_to_keys_that_allow(call.caller, permission, key.environment, key.application);
  if (call.caller->may(permission, key)) return {};
  return authorize_or_record(context, call, permission, action, key.to_string(),
                             {key.environment, key.application, key.cluster, key.name});
}

Result<> authorize_somewhere(Context& context, const Call& call, Permission permission, AuditAction action,
                             std::string_view environment, std::string_view application) {
  if (call.caller->may_somewhere(permission, environment, application)) return {};
  return authorize(context, call, permission, action, environment, environment, application);
}

Result<> hide_refusal(const Result<>& allowed, Error missing) {
  if (allowed) return {};
  return fail(std::move(missing));
}

}  // namespace cc::service
