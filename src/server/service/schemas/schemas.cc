#include "server/service/schemas/schemas.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "documents/formats/format.h"
#include "documents/lint/check.h"
#include "documents/schema/generate.h"
#include "documents/schema/ignored_keywords.h"
#include "documents/schema/schema.h"
#include "documents/search/address_pattern.h"
#include "model/name_validation.h"
#include "server/service/admin_helpers.h"
#include "server/service/authorization.h"
#include "server/service/checks/content_policy.h"
#include "server/service/configs/command_conversion.h"
#include "server/service/reads/readable_configs.h"
#include "server/service/run_on_worker.h"
#include "server/service/schemas/errors.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/proto/command.pb.h"

namespace cc::service {
namespace {

constexpr std::size_t kMaxListedConfigs = 100, kMaxListedProblems = 10;
constexpr std::size_t kMaxSamples = 100;

// "" (any) if this part of the pattern contains a `*`.
std::string literal_scope_part(const std::string& part) {
  return part.contains('*') ? "" : part;
}

Result<> authorize_schema(ServiceContext& services, const RequestContext& ctx, AuditAction action,
                          const ConfigAddress& address_pattern) {
  return authorize(services, ctx, Permission::manage_applications, action, address_pattern.to_string(),
                   literal_scope_part(address_pattern.environment), literal_scope_part(address_pattern.application));
}

bool can_see_schema(const identity::Caller& caller, const state::Schema& schema) {
  const ConfigAddressParts scope = split_config_address(schema.address_pattern);
  return caller.can_see_scope(literal_scope_part(std::string(scope.environment)),
                              literal_scope_part(std::string(scope.application)));
}

// Published configs that match the pattern, if the caller may read them. Secret configs require permission to see them,
// because the result of the check reveals something about their content.
std::vector<view::PackedReleasePtr> published_configs(const ServiceContext& services, const RequestContext& ctx,
                                                      const std::string& address_pattern) {
  std::vector<view::PackedReleasePtr> found =
      list_readable_configs(services.view, *ctx.caller, literal_prefix(address_pattern));
  std::erase_if(found, [&](const view::PackedReleasePtr& release) {
    return !matches_address_pattern(address_pattern, release->address()) || release->is_unloadable() ||
           (release->is_secret() &&
            !can_reveal_secret(*ctx.caller, ConfigAddress::from_parts(split_config_address(release->address()))));
  });
  return found;
}

// Like a publish, it checks the content in the format of its name, too.
std::vector<lint::Problem> find_release_problems(const RequestContext& ctx, const schema::Schema& schema,
                                                 const Release& release, const identity::ConfigPublishRules& rules) {
  const std::string& content = reveal_content(ctx, release);
  const lint::ParserSpecs parsers = configured_parsers(rules, release.address.application);
  if (const ConfigFormat named = format_from_extension(release.address.name);
      named != release.format && schema::supports_schema(named)) {
    if (!validate_syntax(named, content)) return lint::lint_content(named, content);  // the syntax error
    std::vector<lint::Problem> problems = schema.validate(named, content, !release.is_secret, parsers);
    if (!problems.empty()) return problems;
  }
  return schema.validate(release.format, content, !release.is_secret, parsers);
}

// Blocks until all are checked, or the time is over.
Result<> check_published(const RequestContext& ctx, const schema::Schema& schema,
                         const std::vector<view::PackedReleasePtr>& configs, const identity::ConfigPublishRules& rules,
                         const Deadline& deadline, PutSchemaResponse& out) {
  for (const view::PackedReleasePtr& entry : configs) {
    if (deadline.is_expired()) {
      return fail(errors::SchemaCheckTimeout{.checked = out.checked_count, .count = configs.size()});
    }
    const ReleasePtr release = entry->unpack();
    if (!schema::supports_schema(release->format) &&
        !schema::supports_schema(format_from_extension(release->address.name)))
      continue;
    ++out.checked_count;
    std::vector<lint::Problem> problems = find_release_problems(ctx, schema, *release, rules);
    if (problems.empty() || ++out.violating_count > kMaxListedConfigs) continue;
    if (problems.size() > kMaxListedProblems) problems.resize(kMaxListedProblems);
    out.configs.push_back({.address = release->address_text, .release_number = release->number, .problems = {}});
    for (const lint::Problem& problem : problems)
      out.configs.back().problems.push_back({problem.line, problem.column, problem.message});
  }
  return {};
}

}  // namespace

Task<Result<PutSchemaResponse>> put_schema(ServiceContext& services, const RequestContext& ctx,
                                           PutSchemaRequest request) {
  const std::string address_pattern = request.address_pattern.to_string();
  CO_TRYV(authorize_schema(services, ctx, AuditAction::schema_put, request.address_pattern));
  CO_TRYV(validate(request.address_pattern));
  CO_TRYV(validate_nfc(address_pattern, "pattern"));
  if (format_from_extension(request.address_pattern.name) == ConfigFormat::xml)
    co_return fail(errors::SchemaNotForXml{});
  PutSchemaResponse saved{.pattern = address_pattern};
  const auto configs = published_configs(services, ctx, address_pattern);
  const auto directory = services.user_directory;  // copied, since it may be replaced while the worker runs
  CO_TRYV(co_await run_on_worker(services, ctx, WorkKind::parse, [&](const Deadline& deadline) -> Result<> {
    TRY(const schema::Schema parsed, schema::Schema::parse(request.content));
    saved.warnings = contract::to_warnings(schema::find_ignored_keywords(request.content));
    return check_published(ctx, parsed, configs, directory->publish_rules(), deadline, saved);
  }));
  log::Command command;
  log::PutSchema& payload = *command.mutable_put_schema();
  payload.set_pattern(address_pattern);
  payload.set_content(std::move(request.content));
  if (request.expected_revision) to_proto(*request.expected_revision, *payload.mutable_expected());
  CO_TRY(const CommitResult result, co_await commit_command(services, ctx, std::move(command)));
  const state::Schema* const stored = services.schemas->items.find(address_pattern);
  saved.revision = stored != nullptr ? stored->revision : ctx.dry_run ? 0 : result.revision;
  saved.created = result.created;
  saved.replayed = result.replayed;
  co_return saved;
}

Task<Result<CommitResult>> delete_schema(ServiceContext& services, const RequestContext& ctx,
                                         const ConfigAddress& address_pattern,
                                         std::optional<ExpectedRevision> expected_revision) {
  CO_TRYV(authorize_schema(services, ctx, AuditAction::schema_delete, address_pattern));
  log::Command command;
  command.mutable_delete_schema()->set_pattern(address_pattern.to_string());
  if (expected_revision) to_proto(*expected_revision, *command.mutable_delete_schema()->mutable_expected());
  co_return co_await commit_command(services, ctx, std::move(command));
}

Result<Page<SchemaInfo>> list_schemas(ServiceContext& services, const RequestContext& ctx,
                                      const contract::ListSchemasRequest& request) {
  TRYV(authorize_seeing_scope(services, ctx, AuditAction::schema_list));
  std::vector<SchemaInfo> items;
  for (const state::Schema& entry : services.schemas->items) {
    if (!can_see_schema(*ctx.caller, entry) || is_unlisted(services, *ctx.caller, entry.address_pattern)) continue;
    items.push_back({.pattern = entry.address_pattern,
                     .author = entry.author,
                     .revision = entry.revision,
                     .time = entry.updated_at,
                     .size = entry.content.size()});
  }
  const auto cut_page = [&](std::size_t limit) {
    return paginate_by_name(
        items, {.limit = limit, .cursor = request.page.cursor}, [](const SchemaInfo& info) { return info.pattern; },
        [](const SchemaInfo&) { return true; });
  };
  TRY(Page<SchemaInfo> page, cut_page(request.page.limit));
  if (!request.with_content) return page;
  constexpr std::uint64_t kMaxPageBytes = 4 * schema::kMaxSchemaBytes;
  std::size_t count = 0;
  for (std::uint64_t bytes = 0; count < page.items.size() && bytes < kMaxPageBytes; ++count)
    bytes += page.items[count].size;
  if (count < page.items.size()) {
    TRY(page, cut_page(count));
  }
  for (SchemaInfo& info : page.items)
    info.content = services.schemas->items.find(info.pattern)->content;
  return page;
}

Result<state::Schema> read_schema(ServiceContext& services, const RequestContext& ctx,
                                  const ConfigAddress& address_pattern) {
  const std::string text = address_pattern.to_string();
  TRYV(authorize_seeing_scope(services, ctx, AuditAction::schema_read, literal_scope_part(address_pattern.environment),
                              literal_scope_part(address_pattern.application)));
  const state::Schema* const found = services.schemas->items.find(text);
  if (found == nullptr) return fail(errors::NoSchemaApplies{.key = text});
  return *found;
}

Result<EffectiveSchema> read_effective_schema(ServiceContext& services, const RequestContext& ctx,
                                              const ConfigAddress& address) {
  TRYV(authorize(services, ctx, Permission::read, AuditAction::schema_read, address));
  const std::string text = address.to_string();
  std::vector<std::string_view> contents;
  std::vector<Revision> revisions;
  for (const state::Schema& entry : services.schemas->items) {
    if (!matches_address_pattern(entry.address_pattern, text)) continue;
    contents.push_back(entry.content);
    revisions.push_back(entry.revision);
  }
  return EffectiveSchema{.content = schema::combine_schemas(contents),
                         .etag = revisions.empty() ? "0" : fmt::format("{}", fmt::join(revisions, "-"))};
}

Task<Result<std::string>> generate_schema(ServiceContext& services, const RequestContext& ctx,
                                          std::vector<std::string> address_patterns) {
  std::vector<view::PackedReleasePtr> configs;
  for (const std::string& address_pattern : address_patterns) {
    CO_TRY(const ConfigAddress scope, ConfigAddress::parse(address_pattern));
    CO_TRYV(authorize_in_any_scope(services, ctx, Permission::read, AuditAction::schema_propose,
                                   literal_scope_part(scope.environment), literal_scope_part(scope.application)));
    const auto found = published_configs(services, ctx, address_pattern);
    if (found.empty()) {
      co_return fail(errors::SchemaSampleNotFound{.pattern = address_pattern});
    }
    configs.insert(configs.end(), found.begin(), found.end());
    if (configs.size() > kMaxSamples) break;
    // Each pattern may visit all configs of the caller: other requests run in between.
    co_await asio::post(services.io, asio::use_awaitable);
  }
  if (configs.size() > kMaxSamples) {
    co_return fail(errors::SchemaTooManySamples{.count = configs.size(), .limit = kMaxSamples});
  }
  const auto directory = services.user_directory;  // copied, since it may be replaced while the worker runs
  co_return co_await run_on_worker(
      services, ctx, WorkKind::parse, [&](const Deadline& deadline) -> Result<std::string> {
        std::vector<ReleasePtr> releases;
        std::vector<schema::ConfigSample> samples;
        for (const view::PackedReleasePtr& entry : configs) {
          const Release& release = *releases.emplace_back(entry->unpack());
          samples.push_back({.format = release.format,
                             .content = reveal_content(ctx, release),
                             .parsers = configured_parsers(directory->publish_rules(), release.address.application)});
        }
        return schema::infer_schema(samples, deadline);
      });
}

}  // namespace cc::service
