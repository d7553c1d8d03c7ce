// Schemas that published configs must satisfy. Configs are validated before a command is proposed. Applying only checks
// that this was done with the current schemas.
#include <algorithm>
#include <set>

#include <boost/json.hpp>

#include "base/text/text.h"
#include "documents/search/address_pattern.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/audit_values.h"
#include "store/state/errors.h"
#include "store/state/schemas/errors.h"
#include "store/state/schemas/schema_rows.h"
#include "store/state/sqlite/table_statements.h"

namespace cc::state {
namespace {

constexpr auto kSchemaTable = make_table<Schema>(
    "json_schema", column("pattern", &Schema::address_pattern), column("content", &Schema::content),
    column("author", &Schema::author), column("revision", &Schema::revision), column("time", &Schema::updated_at));

std::optional<Schema> find_schema(Database& database, const std::string& pattern) {
  return find_row<kSchemaTable, "WHERE pattern = ?">(database, pattern);
}

Result<> check_schema_precondition(const log::Precondition* expected, const std::string& pattern,
                                   const std::optional<Schema>& before) {
  if (expected == nullptr) return {};
  const Revision revision = before ? before->revision : 0;
  if (expected->must_exist() ? revision != 0 : expected->revision() == revision) return {};
  const std::string details = boost::json::serialize(boost::json::object{{"revision", revision}});
  if (!before) return fail(errors::ExpectedSchemaMissing{.pattern = pattern}, details);
  return fail(errors::SchemaChanged{.pattern = pattern,
                                    .revision = revision,
                                    .author = before->author,
                                    .time = format_timestamp(before->updated_at)},
              details);
}

std::string_view pattern_application(std::string_view pattern) {
  const std::string_view application = split_config_address(pattern).application;
  return application.contains('*') ? "*" : application;
}

// The applications of a team share one quota, because the team can create more of them.
Result<> check_schema_quota(ApplyContext& context, const std::string& pattern, std::uint64_t size) {
  const std::string application(pattern_application(pattern));
  auto applications = context.db.query_column<std::set<std::string, std::less<>>>(
      "SELECT name FROM application WHERE team = (SELECT team FROM application WHERE name = ? AND team <> '')",
      application);
  applications.insert(application);
  std::uint64_t count = 1;
  for (RowCursor rows = context.db.query("SELECT pattern FROM json_schema WHERE pattern <> ?", pattern); rows.next();) {
    if (!applications.contains(pattern_application(rows.get_string_view(0)))) continue;
    ++count;
    size += context.db.query_uint("SELECT length(CAST(content AS BLOB)) FROM json_schema WHERE pattern = ?",
                                  rows.get_string(0));
  }
  if (count <= kMaxSchemasPerTeam && size <= kMaxSchemaBytesPerTeam) return {};
  return fail(errors::TooManySchemas{.limit = kMaxSchemasPerTeam, .size = format_byte_size(kMaxSchemaBytesPerTeam)});
}

void mark_schemas_changed(ApplyContext& context) {
  context.apply_state.schema_revision = read_latest_schema_revision(context.db);
  context.apply_state.pending_changes.schemas_changed = true;
}

}  // namespace

SchemaSet load_schemas(Database& database, const SchemaSet& previous) {
  std::set<std::string> changed;
  for (const Schema& entry : previous.items)
    changed.insert(changed.end(), entry.address_pattern);
  std::vector<Schema> added;
  SchemaSet schemas;
  for (RowCursor rows = database.query("SELECT pattern, revision FROM json_schema ORDER BY pattern"); rows.next();) {
    std::string pattern = rows.get_string(0);
    schemas.latest_revision = std::max(schemas.latest_revision, rows.get_uint(1));
    if (const Schema* const known = previous.items.find(pattern);
        known != nullptr && known->revision == rows.get_uint(1)) {
      changed.erase(pattern);
      continue;
    }
    auto schema = find_schema(database, pattern);
    if (!schema) continue;
    added.push_back(*std::move(schema));
    changed.insert(std::move(pattern));
  }
  schemas.items = previous.items.with_changes(std::vector(changed.begin(), changed.end()), std::move(added));
  for (const Schema& entry : schemas.items)
    schemas.schemas_by_application.emplace(pattern_application(entry.address_pattern), &entry);
  return schemas;
}

std::vector<const Schema*> SchemaSet::find_matching(const ConfigAddress& address) const {
  const std::string text = address.to_string();
  std::vector<const Schema*> found;
  for (const std::string_view application : {std::string_view(address.application), std::string_view("*")}) {
    for (auto [it, end] = schemas_by_application.equal_range(application); it != end; ++it) {
      if (matches_address_pattern(it->second->address_pattern, text)) found.push_back(it->second);
    }
  }
  std::ranges::sort(found, {}, &Schema::address_pattern);
  return found;
}

Revision read_latest_schema_revision(Database& database) {
  return database.query_uint("SELECT ifnull(max(revision), 0) FROM json_schema");
}

Result<> check_schemas_unchanged(ApplyContext& context, const std::string& address, Revision checked_revision) {
  if (checked_revision >= context.apply_state.schema_revision) return {};
  RowCursor rows =
      context.db.query("SELECT pattern FROM json_schema WHERE revision > ? ORDER BY pattern", checked_revision);
  while (rows.next()) {
    if (matches_address_pattern(rows.get_string_view(0), address))
      return context.reject_as_outdated(errors::SchemaWasChanged{.pattern = rows.get_string_view(0)});
  }
  return {};
}

void delete_schemas(ApplyContext& context, const std::string& environment, const std::string& application) {
  std::vector<std::string> patterns;
  for (RowCursor rows = context.db.query("SELECT pattern FROM json_schema ORDER BY pattern"); rows.next();) {
    const ConfigAddressParts scope = split_config_address(rows.get_string_view(0));
    if (environment.empty() ? scope.application == application : scope.environment == environment)
      patterns.push_back(rows.get_string(0));
  }
  for (const std::string& pattern : patterns) {
    const Schema schema = find_schema(context.db, pattern).value_or(Schema{});
    context.db.execute("DELETE FROM json_schema WHERE pattern = ?", pattern);
    context.audit_change(AuditAction::schema_delete, pattern, format_audit_values(context, to_audit_values(schema)),
                         "");
  }
  if (!patterns.empty()) mark_schemas_changed(context);
}

Result<> apply(ApplyContext& context, const log::PutSchema& op) {
  const std::string& pattern = op.pattern();
  context.set_audit_action(AuditAction::schema_put, pattern);
  const std::string environment(split_config_address(pattern).environment);
  if (!environment.contains('*')) TRYV(check_environment_exists(context, environment));
  const std::string application(pattern_application(pattern));
  if (application != "*") TRYV(check_application_name(context, environment, application));
  const auto before = find_schema(context.db, pattern);
  TRYV(check_schema_precondition(op.has_expected() ? &op.expected() : nullptr, pattern, before));
  if (before && before->content == op.content()) return context.accept_as_no_op();
  TRYV(check_schema_quota(context, pattern, op.content().size()));
  store_schema(context, pattern, op.content());
  context.outcome.set_created(!before);
  return {};
}

void store_schema(ApplyContext& context, const std::string& pattern, const std::string& content) {
  const auto before = find_schema(context.db, pattern);
  if (const std::string application(pattern_application(pattern)); application != "*")
    ensure_application(context, application);
  const Revision revision = context.get_or_assign_revision();
  context.db.execute("INSERT OR REPLACE INTO json_schema VALUES (?, ?, ?, ?, ?)", pattern, revision,
                     context.command.actor(), context.command.time_ms(), content);
  mark_schemas_changed(context);
  audit_put(context, AuditAction::schema_put, pattern, before,
            Schema{.address_pattern = pattern, .content = content, .author = {}, .revision = revision});
}

Result<> apply(ApplyContext& context, const log::DeleteSchema& op) {
  const std::string& pattern = op.pattern();
  context.set_audit_action(AuditAction::schema_delete, pattern);
  const auto before = find_schema(context.db, pattern);
  if (!before) return fail(errors::SchemaNotFound{.pattern = pattern});
  TRYV(check_schema_precondition(op.has_expected() ? &op.expected() : nullptr, pattern, before));
  context.db.execute("DELETE FROM json_schema WHERE pattern = ?", pattern);
  mark_schemas_changed(context);
  context.audit_change(format_audit_values(context, to_audit_values(*before)), "");
  return {};
}

}  // namespace cc::state
