#include "state/apply/dependents.h"

#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "state/apply/change_request_rows.h"
#include "state/queries/read_subscriptions.h"

namespace cc::state {
namespace {

void list_dependent(ApplyContext& context, std::string_view kind, const std::string& name, const std::string& scope,
                    std::string_view effect) {
  log::Dependent& one = *context.outcome.add_dependents();
  one.set_kind(std::string(kind));
  one.set_name(name);
  one.set_scope(scope);
  one.set_effect(std::string(effect));
}

std::string dependent_scope(std::string_view environment, std::string_view application) {
  constexpr std::string_view kAny = "*";
  return fmt::format("{}/{}", environment.empty() ? kAny : environment, application.empty() ? kAny : application);
}

// What the leader would do later in the name of a user or key. `how`: "deleted", "disabled" or "revoked".
void end_automatic_changes(ApplyContext& context, const std::string& actor, std::string_view how) {
  const std::string why = fmt::format("{}, who scheduled it, was {}", actor, how);
  for (const StoredChangeRequest& request : cancel_publishes_scheduled_by(context, actor, why))
    list_dependent(context, "scheduled_publish", std::to_string(request.number), request.environment, "ended");
  // The leader checks the permissions of this actor before each step.
  Rows rows = context.db.query(
      "SELECT name, key FROM gray_release WHERE steps_by = ? AND steps <> '' ORDER BY key, name", actor);
  while (rows.next())
    list_dependent(context, "gray_steps", rows.text(0), rows.text(1), "paused");
}

void end_created_keys(ApplyContext& context, const std::string& user, UserEnd end) {
  std::vector<std::string> of_pipelines;
  for (Rows rows = context.db.query(
           "SELECT id, environment, application, role FROM access_key WHERE created_by = ? AND revoked = 0 AND "
           "(expires IS NULL OR expires > ?) ORDER BY id",
           user, context.command.time_ms());
       rows.next();) {
    std::string_view effect = "kept";
    if (rows.view(3) != "viewer") {
      effect = end == UserEnd::deleted ? "ended" : "paused";
      of_pipelines.push_back(rows.text(0));
    }
    list_dependent(context, "access_key", rows.text(0), dependent_scope(rows.view(1), rows.view(2)), effect);
  }
  for (const std::string& id : of_pipelines) {
    if (end == UserEnd::deleted) {
      context.db.run("UPDATE access_key SET revoked = 1, revision = ? WHERE id = ?", context.revision(), id);
      context.audit_change("key.revoke", id, R"({"revoked":false})", R"({"revoked":true})");
    }
    end_automatic_changes(context, "key:" + id, end == UserEnd::deleted ? "revoked" : "disabled");
  }
}

// The leader reads a subscription again when its revision has changed.
void touch_owned_subscriptions(ApplyContext& context, const std::string& user) {
  context.db.run("UPDATE subscription SET revision = ? WHERE owner = ?", context.revision(), user);
}

void pause_owned_subscriptions(ApplyContext& context, const std::string& user) {
  touch_owned_subscriptions(context, user);
  Rows rows = context.db.query("SELECT name, environment, application, " CC_SUBSCRIPTION_NEEDS_OWNER
                               " FROM subscription WHERE owner = ? AND until = 0 ORDER BY name",
                               user);
  while (rows.next()) {
    list_dependent(context, "subscription", rows.text(0), dependent_scope(rows.view(1), rows.view(2)),
                   rows.flag(3) ? "paused" : "kept");
  }
}

}  // namespace

void end_dependents_of_user(ApplyContext& context, const std::string& user, UserEnd end) {
  const bool is_deleted = end == UserEnd::deleted;
  list_dependent(context, "sessions", user, "", "ended");
  end_created_keys(context, user, end);
  pause_owned_subscriptions(context, user);
  end_automatic_changes(context, user, is_deleted ? "deleted" : "disabled");
  for (const StoredChangeRequest& request : find_approved_by(context.db, user)) {
    list_dependent(context, "approval", std::to_string(request.number), request.environment,
                   is_deleted ? "ended" : "paused");
  }
  if (is_deleted) release_user_name(context, user);
}

void end_dependents_of_key(ApplyContext& context, const std::string& id) {
  list_dependent(context, "sessions", id, "", "ended");
  end_automatic_changes(context, "key:" + id, "revoked");
}

void resume_dependents_of_user(ApplyContext& context, const std::string& user) {
  touch_owned_subscriptions(context, user);
}

}  // namespace cc::state
