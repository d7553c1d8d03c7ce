#include "server/service/audit/audit_queries.h"

#include <boost/json.hpp>

#include "base/error_json.h"
#include "server/service/audit/audit_search.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::service {
namespace {

void strip_checksum_fields(std::string& object) {
  if (!object.contains("\"md5\"")) return;
  boost::system::error_code parse_error;
  boost::json::value value = boost::json::parse(object, parse_error);
  if (parse_error || !value.is_object()) return;
  for (const char* member : {"size", "md5", "sha256"})
    value.as_object().erase(member);
  object = boost::json::serialize(value);
}

// Size and checksum reveal short secrets, and the log has them from before a config was secret. For drafts they are
// always removed, since a draft may be published as a secret. Nor can an auditor confirm a guessed content.
void hide_checksums(const ServiceContext& services, const identity::Caller& caller, AuditRecord& record) {
  const view::PackedRelease* const published = services.view.find_packed(record.target);
  // A record this old may belong to a purged config, which may have been secret.
  const bool is_secret = (published != nullptr && published->is_secret()) ||
                         (record.revision != 0 && record.revision <= services.purged_revision);
  if (record.action.starts_with("draft.") || is_secret ||
      !caller.has_permission(Permission::read, ConfigAddress::from_parts(split_config_address(record.target))))
    remove_checksums(record);
}

// A comment on a config can quote a content of the change. So can the error of a scheduled publish, which only version
// 1 has audited.
void redact_draft_quotes(const identity::Caller& caller, AuditRecord& record) {
  boost::json::object details = parse_json_object_or_empty(record.after_json);
  std::size_t removed = 0;
  if (const boost::json::value* const key = details.if_contains("key"); key != nullptr && key->is_string()) {
    const ConfigAddress config = ConfigAddress::from_parts(split_config_address(std::string_view(key->get_string())));
    if (!caller.has_permission(Permission::read_draft, config)) removed += details.erase("text");
  }
  if (record.action == "change_request.fail" &&
      !caller.has_permission(Permission::read_draft, split_config_address(record.target).environment))
    removed += details.erase("why");
  // Version 1 has records with targets like "prod/12", which say nothing about an application with the name "12".
  if (record.action.starts_with("change_request.") &&
      !caller.has_permission(Permission::read_audit, split_config_address(record.target).environment)) {
    record.before_json.clear();
    record.after_json.clear();
  } else if (removed != 0) {
    record.after_json = boost::json::serialize(details);
  }
}

// A comment belongs to the history of a config, and needs the same permission.
Result<> add_comments(const state::Queries& queries, const RequestContext& ctx, std::vector<AuditRecord>& records) {
  for (AuditRecord& record : records) {
    if (!is_config_change(record)) continue;
    const ConfigAddressParts scope = split_config_address(record.target);
    if (!ctx.caller->has_permission(Permission::read, scope.environment, scope.application)) continue;
    TRY(record.comment,
        queries.get_revision_comment(record.revision, std::string(scope.environment), std::string(scope.application)));
  }
  return {};
}

// "key:ID" also finds the records of an access key with a name.
std::string expand_actor(const ServiceContext& services, const std::string& actor) {
  const AccessKeyActor parsed = parse_access_key_actor(actor);
  if (parsed.id.empty() || !parsed.name.empty()) return actor;
  const AccessKey* const key = services.user_directory->access_keys().find(parsed.id);
  return key == nullptr ? actor : format_access_key_actor(key->id, key->name);
}

}  // namespace

void remove_checksums(AuditRecord& record) {
  strip_checksum_fields(record.before_json);
  strip_checksum_fields(record.after_json);
}

Task<Result<QueryResult<Page<AuditRecord>>>> list_audit_records(ServiceContext& services, const RequestContext& ctx,
                                                                AuditFilter filter, PageRequest page) {
  CO_TRYV(prepare_audit_search(services, ctx, filter));
  filter.actor = expand_actor(services, filter.actor);
  CO_TRY(auto found, co_await query_history(services, ctx, WorkKind::sql_query, [&](const HistorySource& source) {
           return source.list_audit_records(filter, page);
         }));
  for (AuditRecord& record : found.value.items) {
    hide_checksums(services, *ctx.caller, record);
    if (record.action.starts_with("change")) redact_draft_quotes(*ctx.caller, record);
  }
  CO_TRYV(co_await query_state(services, ctx, WorkKind::sql_query, [&](const state::Queries& queries) {
    return add_comments(queries, ctx, found.value.items);
  }));
  co_return found;
}

}  // namespace cc::service
