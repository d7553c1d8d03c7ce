#include "server/service/transfer/import.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "model/migration.h"
#include "server/service/authorization.h"
#include "server/service/checks/content_check.h"
#include "server/service/checks/warning_collector.h"
#include "server/service/configs/pipeline_check.h"
#include "server/service/run_on_worker.h"
#include "server/service/transfer/commit_order.h"
#include "server/service/transfer/commit_summary.h"
#include "server/service/transfer/import_bundle.h"
#include "server/service/transfer/import_plan.h"
#include "server/service/transfer/import_preview.h"
#include "server/service/transfer/import_run.h"
#include "server/service/transfer/migration.h"
#include "server/service/transfer/transfer_scope.h"

namespace cc::service {
namespace {

// For one I/O thread. Each import may hold SizeLimits::max_transfer_bytes in memory until it is committed.
constexpr unsigned kMaxConcurrentImports = 2;

RequestContext make_import_context(RequestContext ctx, const ImportParams& params) {
  if (!ctx.ci_pipeline_run && ctx.caller->kind == identity::Caller::Kind::access_key) ctx.ci_pipeline_run.emplace();
  if (ctx.ci_pipeline_run && params.force) ctx.ci_pipeline_run->force = true;
  if (params.migration) ctx.ci_pipeline_run.reset();  // it has its own comparison
  set_pipeline_directory(ctx, params.directory);
  return ctx;
}

// Without the permission, nothing in the zip is read.
Result<> check_import_request(ServiceContext& services, const RequestContext& ctx, const ImportParams& params) {
  TRYV(validate_name(params.environment, "environment"));
  if (!params.application.empty()) TRYV(validate_name(params.application, "application"));
  const bool proposes = !params.title.empty() || (!pipeline_name(ctx).empty() &&
                                                  ctx.caller->has_permission_anywhere(
                                                      Permission::edit_draft, params.environment, params.application));
  const Permission needed = ctx.dry_run ? (params.migration ? Permission::edit_draft : Permission::read)
                            : proposes  ? Permission::edit_draft
                                        : Permission::publish;
  TRYV(authorize_in_any_scope(services, ctx, needed, AuditAction::config_import, params.environment, params.application,
                              import_export_address_prefix(params.environment, params.application)));
  return validate_text_field(services.limits, params.comment, "comment");
}

// The files are compared together, although they may take several commands.
Task<Result<WarningsByAddress>> check_effects(ServiceContext& services, const RequestContext& ctx,
                                              const std::vector<const ImportFile*>& files, bool is_export) {
  WarningCollector effects;
  for (const ImportFile* const each : files) {
    const ImportFile& file = *each;
    if (file.is_removal()) {
      effects.add_deletion(file.edit.address);
    } else {
      effects.add_content(file.edit.address, {file.format(), file.prepared.content, file.is_secret()});
    }
  }
  co_await effects.compare_with_published(services, ctx);
  CO_TRYV(effects.check_merges(
      ctx, is_export ? WarningCollector::Source::export_files : WarningCollector::Source::directory));
  co_return effects.take_warnings();
}

// Adds to ImportPlan::invalid_applications, if the import allows that. Most imports need only the first comparison.
Task<Result<WarningsByAddress>> check_plan_effects(ServiceContext& services, const RequestContext& ctx,
                                                   const ImportParams& params, ImportPlan& plan, bool is_export) {
  std::vector<const ImportFile*> all;
  std::map<std::string, std::vector<const ImportFile*>> by_application;
  for (const ImportFile& file : plan.files) {
    all.push_back(&file);
    by_application[file.edit.address.application].push_back(&file);
  }
  Result<WarningsByAddress> together = co_await check_effects(services, ctx, all, is_export);
  if (together || !isolates_invalid_files(ctx, params)) co_return together;
  WarningsByAddress warnings;
  for (const auto& [application, files] : by_application) {
    Result<WarningsByAddress> own = co_await check_effects(services, ctx, files, is_export);
    if (own) {
      warnings.merge(*own);
    } else {
      plan.invalid_applications.emplace(application, std::move(own).error());
    }
  }
  co_return warnings;
}

}  // namespace

Task<Result<ImportResult>> import_configs(ServiceContext& services, const RequestContext& original_ctx,
                                          ImportParams params) {
  RequestContext ctx = make_import_context(original_ctx, params);
  CO_TRYV(check_import_request(services, ctx, params));
  const bool is_reader = ctx.dry_run && !ctx.caller->has_permission_anywhere(Permission::edit_draft, params.environment,
                                                                             params.application);
  if (is_reader) ctx.caller = assume_publisher_role(*ctx.caller, Permission::read);
  CO_TRY(const WorkerSlot slot,
         WorkerSlot::acquire(services.import_queue_usage, kMaxConcurrentImports, ctx.quota_owner()));
  CO_TRY(ImportBundle bundle, co_await unpack_bundle(services, ctx, params));
  params.zip = {};
  CO_TRYV(validate_migration(params, bundle.manifest));
  if (params.migration && params.source.empty()) params.source = kUnknownMigrationSource;
  const bool is_export = std::ranges::all_of(
      bundle.files, [&](const ImportFile& file) { return bundle.manifest.find(file.name) != nullptr; });
  ImportResult result;
  result.ignored_files = std::move(bundle.ignored_files);
  contract::CommitHistory history;
  if (!params.migration && services.command_version >= state::kCommandVersion21) history = std::move(bundle.history);
  CO_TRY(const CommitOrder order, co_await begin_commit(services, ctx, params, history));
  CO_TRY(ImportPlan plan, co_await plan_import(services, ctx, params, std::move(bundle), is_reader, result));
  if (!history.commits.empty()) {
    CO_TRYV(co_await query_state(services, ctx, WorkKind::parse, [&](const state::Queries& queries) -> Result<> {
      TRYV(find_outdated_applications(queries, order, plan));
      return summarize_commits(queries, *ctx.caller, history, order.previous_commit, plan);
    }));
  }
  if (ctx.dry_run) {
    CO_TRYV(co_await query_state(services, ctx, WorkKind::sql_query, [&](const state::Queries& queries) {
      return check_import_export_scope_exists(queries, params.environment, "");
    }));
    CO_TRYV(co_await add_import_rules(services, ctx, plan, result));
  }
  WarningsByAddress effects;
  if (!params.migration && !plan.export_conflict) {
    CO_TRY(effects, co_await check_plan_effects(services, ctx, params, plan, is_export));
  }
  CO_TRYV(co_await run_import(services, ctx, params, plan, result));
  if (is_reader) hide_open_changes(plan, result);
  for (PublishedConfig& config : result.published)
    std::ranges::move(effects[config.address], std::back_inserter(config.warnings));
  result.published.insert(result.published.end(), plan.masked.begin(), plan.masked.end());
  co_return result;
}

}  // namespace cc::service
