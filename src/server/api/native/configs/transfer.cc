#include <utility>

#include "base/text/text.h"
#include "net/http/message/chunked_response.h"
#include "server/api/native/body_check.h"
#include "server/api/native/responses.h"
#include "server/api/native/routes.h"
#include "server/api/request_fingerprint.h"
#include "server/service/transfer/export.h"
#include "server/service/transfer/import.h"
#include "server/service/transfer/migration.h"

namespace cc::api::native {
namespace {

Task<Result<http::Chunk>> next_export_chunk(service::ServiceContext& services, identity::QuotaOwner owner,
                                            service::ExportStreamPtr exporter) {
  CO_TRY(std::string bytes,
         co_await service::read_export_chunk(services, std::move(owner), *exporter, http::Chunk::kTargetBytes));
  co_return http::Chunk{.bytes = std::move(bytes), .is_last = exporter->is_finished()};
}

Task<Result<http::Response>> send_export(service::ServiceContext& services, const service::RequestContext& ctx,
                                         contract::ExportApplicationRequest params, http::Request& request) {
  CO_TRY(const service::ExportStreamPtr exporter,
         co_await service::export_configs(services, ctx, params.environment, params.application, params.reveal));
  // One chunk, the config at its end, and the buffers of the compression.
  CO_TRYV(request.reserve_response_memory(2 * http::Chunk::kTargetBytes + exporter->largest_config_bytes()));
  http::Response response(200);
  response.add_header("Content-Type", "application/zip");
  co_return co_await http::make_chunked_response(std::move(response), [&services, owner = ctx.quota_owner(), exporter] {
    return next_export_chunk(services, owner, exporter);
  });
}

std::vector<std::string> printable_names(std::vector<std::string> names) {
  for (std::string& name : names)
    name = escape_unprintable(name);
  return names;
}

contract::ImportResponse to_import_response(const service::ImportResult& result, bool is_migration) {
  contract::ImportResponse response{
      .revision = result.revision,
      .deleted = printable_names(result.deleted_addresses),
      .skipped_files = printable_names(result.ignored_files),
      .imported_as_text = {},
      .was_conflict_checked = result.was_checked_for_conflicts,
      .retained_configs = is_migration ? std::optional(printable_names(result.skipped_addresses)) : std::nullopt,
      .rejection = result.dry_run_rejection,
      .emergency = result.is_emergency,
      .changes = result.changes,
      .superseded_changes = result.superseded,
      .refused_applications = result.refused_applications,
      .not_deleted = printable_names(result.not_deleted),
      .conflicts = result.conflicts,
      .other_sources = {result.other_migration_sources.begin(), result.other_migration_sources.end()},
      .imported_history_count = result.imported_history_count,
      .skipped_history_count = result.omitted_history_count,
      .rules = result.rules};
  for (const service::PublishedConfig& published : result.published) {
    response.published.push_back({.address = published.address,
                                  .release_number = published.release_number,
                                  .revision = published.revision,
                                  .md5 = published.md5,
                                  .sha256 = published.sha256,
                                  .warnings = contract::to_warnings(published.warnings),
                                  .overlays = published.overlays,
                                  .unchanged = published.unchanged,
                                  .format = published.format,
                                  .steps_skipped = published.steps_skipped,
                                  .change = published.change});
    if (const auto found = result.plaintext_secrets.find(published.address); found != result.plaintext_secrets.end())
      response.published.back().plaintext_secrets = found->second;
    if (const auto found = result.merged_bases.find(published.address); found != result.merged_bases.end())
      response.published.back().base_release = found->second;
  }
  return response;
}

template <class Request>
Task<Result<Reply<contract::ImportResponse>>> receive_import(service::ServiceContext& services,
                                                             service::RequestContext& ctx, Request params,
                                                             http::Request& request) {
  CO_TRYV(validate_zip_body(request));
  ctx.dry_run = params.dry_run;
  params.params.zip = std::exchange(request.body, {});
  set_request_fingerprints(ctx, services, request);  // without the zip: the service adds its files
  const bool is_migration = params.params.migration;
  CO_TRY(const service::ImportResult result, co_await service::import_configs(services, ctx, std::move(params.params)));
  co_return Reply{to_import_response(result, is_migration),
                  ctx.dry_run ? ReplyMetadata{} : make_publish_reply_metadata(result)};
}

Task<Result<Reply<contract::Empty>>> mark_import_steps(service::ServiceContext& services,
                                                       const service::RequestContext& ctx,
                                                       contract::PutImportMarksRequest marks) {
  CO_TRY(const auto result, co_await service::put_import_marks(services, ctx, std::move(marks)));
  co_return Reply{contract::Empty{}, {.is_idempotent_replay = result.replayed}};
}

}  // namespace

void add_import_export_routes(RouteRegistry& routes) {
  routes.add_route(contract::kExportEnvironment,
                   [](service::ServiceContext& services, const service::RequestContext& ctx,
                      contract::ExportEnvironmentRequest target, http::Request& request) {
                     return send_export(
                         services, ctx,
                         {.environment = std::move(target.environment), .application = {}, .reveal = target.reveal},
                         request);
                   },
                   {.cost = http::HandlerCost::bulk});
  routes.add_route(contract::kExportApplication, send_export, {.cost = http::HandlerCost::bulk});
  routes.add_route(contract::kListMigratedConfigs, service::list_migrated_configs);
  routes.add_route(contract::kListImportMarks, service::list_import_marks);
  routes.add_route(contract::kPutImportMarks, mark_import_steps);
  routes.add_route(contract::kImportEnvironment, receive_import<contract::ImportEnvironmentRequest>,
                   {.cost = http::HandlerCost::bulk, .fingerprint_source = RequestFingerprintSource::handler});
  routes.add_route(contract::kImportApplication, receive_import<contract::ImportApplicationRequest>,
                   {.cost = http::HandlerCost::bulk, .fingerprint_source = RequestFingerprintSource::handler});
}

}  // namespace cc::api::native
