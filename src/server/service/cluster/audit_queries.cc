#include "server/service/cluster/audit_queries.h"

#include <algorithm>

#include <boost/json.hpp>

#include "base/error_json.h"
#include "model/change_request.h"
#include "server/service/authorization.h"
#include "server/service/cluster/errors.h"
#include "server/service/on_worker.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::service {
namespace {

void remove_sums(std::string& object) {
  if (!object.contains("\"md5\"")) return;
  boost::system::error_code broken;
  boost::json::value value = boost::json::parse(object, broken);
  if (broken || !value.is_object()) return;
  for (const char* member : {"size", "md5", "sha256"})
    value.as_object().erase(member);
  object = boost::json::serialize(value);
}

// Size and checksum reveal short secrets, and the log has them from before a config was secret. For drafts they are
// always removed, since a draft may be published as a secret. Nor can an auditor confirm a guessed content.
void hide_checksums(const Context& context, const identity::Caller& caller, AuditRecord& record) {
  const view::PackedRelease* const published = context.view.look_up(record.target);
  // So old a record may be that of a forgotten config, which may have been secret.
  const bool is_secret = (published != nullptr && published->secret()) ||
                         (record.revision != 0 && record.revision <= context.forgotten_until);
  if (record.action.starts_with("draft.") || is_secret ||
      !caller.may(Permission::read, ConfigKey::of(parts_of(record.target))))
    remove_checksums(record);
}

// A comment on a config, and the error of a scheduled publish, can quote a content of the change request.
void hide_quotes_of_drafts(const identity::Caller& caller, AuditRecord& record) {
  boost::json::object details = object_in(record.after);
  std::size_t removed = 0;
  if (const boost::json::value* const key = details.if_contains("key"); key != nullptr && key->is_string()) {
    const ConfigKey config = ConfigKey::of(parts_of(std::string_view(key->get_string())));
    if (!caller.may(Permission::read_draft, config)) removed += details.erase("text");
  }
  if (record.action == AuditAction::change_request_fail) {
    const std::string_view environment = parts_of(record.target).environment;
    const auto is_readable = [&](const std::string& application) {
      return caller.may(Permission::read_draft, environment, application);
    };
    if (!std::ranges::all_of(applications_of_event(record.after), is_readable)) removed += details.erase("why");
  }
  if (removed != 0) record.after = boost::json::serialize(details);
}

// A comment belongs to the history of a config, and needs the same permission.
Result<> add_comments(const state::Queries& queries, const Call& call, std::vector<AuditRecord>& records) {
  for (AuditRecord& record : records) {
    if (!is_config_change(record)) continue;
    const KeyParts place = parts_of(record.target);
    if (!call.caller->may(Permission::read, place.environment, place.application)) continue;
    TRY(record.comment,
        queries.comment_of(record.revision, std::string(place.environment), std::string(place.application)));
  }
  return {};
}

// "key:ID" also finds the records of an access key with a name.
std::string whole_actor(const Context& context, const std::string& actor) {
  const KeyActor given = key_of_actor(actor);
  if (given.id.empty() || !given.name.empty()) return actor;
  const AccessKey* const key = context.directory->keys().find(given.id);
  return key == nullptr ? actor : actor_of_key(key->id, key->name);
}

}  // namespace

void remove_checksums(AuditRecord& record) {
  remove_sums(record.before);
  remove_sums(record.after);
}

Task<Result<Answer<Page<AuditRecord>>>> audit_records(Context& context, const Call& call, AuditFilter filter,
                                                      PageRequest page) {
  // Without a slash, the target may be an environment, an application or a user.
  const std::string begins = filter.target_begins();
  const KeyParts place = filter.target.contains('/') ? parts_of(begins) : KeyParts{};
  // A user with the permission to publish in an application can see its audit records, including refused attempts.
  const bool publishes = !place.application.empty() && call.caller->may(Permission::publish, ConfigKey::of(place));
  // Whoever administers or audits a team sees its records, but not those of a user or an environment of the same name.
  const bool audits_team = !filter.target.empty() && !filter.target.contains('/') &&
                           !call.caller->may(Permission::read_audit) &&
                           call.caller->may_throughout(Permission::read_audit,
                                                       {.environment = {}, .application = {}, .team = filter.target});
  if (audits_team) filter.team_changes = true;
  if (!publishes && !audits_team) {
    auto allowed = authorize(context, call, Permission::read_audit, AuditAction::audit_read, filter.target,
                             place.environment, place.application);
    if (!allowed && place.application.empty() && call.caller->may_somewhere(Permission::publish)) {
      co_return fail(std::move(allowed).error().with_advice(errors::AuditOfOwnApplications{}));
    }
    CO_TRYV(allowed);
  }
  filter.actor = whole_actor(context, filter.actor);
  CO_TRY(auto found, co_await query_history(context, call, Work::query,
                                            [&](const HistorySource& source) { return source.audit(filter, page); }));
  const bool reads_only_application =
      !place.application.empty() && !call.caller->may(Permission::read_audit, place.environment);
  for (AuditRecord& record : found.value.items) {
    hide_checksums(context, *call.caller, record);
    if (!record.action.starts_with("change_request.")) continue;
    if (reads_only_application) keep_part_of_application(record, std::string(place.application));
    hide_quotes_of_drafts(*call.caller, record);
  }
  CO_TRYV(co_await query_state(context, call, Work::query, [&](const state::Queries& queries) {
    return add_comments(queries, call, found.value.items);
  }));
  co_return found;
}

}  // namespace cc::service
