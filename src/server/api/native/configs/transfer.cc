#include <utility>

#include "base/text/text.h"
#include "net/http/message/chunked_response.h"
#include "server/api/native/body_check.h"
#include "server/api/native/responses.h"
#include "server/api/native/routes.h"
#include "server/api/request_fingerprint.h"
#include "server/service/configs/export.h"
#include "server/service/configs/import.h"
#include "server/service/configs/migration.h"

namespace cc::api::native {
namespace {

Task<Result<http::Chunk>> next_of(service::Context& context, identity::Owner owner, service::ExportPtr exporting) {
  CO_TRY(std::string bytes, co_await service::next_piece(context, std::move(owner), *exporting, http::Chunk::kEnough));
  co_return http::Chunk{.bytes = std::move(bytes), .last = exporting->finished()};
}

Task<Result<http::Response>> send_export(service::Context& context, const service::Call& call,
                                         contract::ExportedApplication what, http::Request& request) {
  CO_TRY(const service::ExportPtr exporting,
         co_await service::export_configs(context, call, what.environment, what.application));
  // One chunk, the config at its end, and the buffers of the compression.
  CO_TRYV(request.reserve_answer(2 * http::Chunk::kEnough + exporting->largest()));
  http::Response response(200);
  response.header("Content-Type", "application/zip");
  co_return co_await http::stream_chunks(
      std::move(response), [&context, owner = call.owner(), exporting] { return next_of(context, owner, exporting); });
}

std::vector<std::string> printable_names(std::vector<std::string> names) {
  for (std::string& name : names)
    name = printable(name);
  return names;
}

contract::Imported shown_import(const service::Imported& done, bool is_migration) {
  contract::Imported shown{.revision = done.revision,
                           .published = {},
                           .deleted = printable_names(done.deleted),
                           .left_out = printable_names(done.left_out),
                           .as_text = printable_names(done.as_text),
                           .compared = done.compared,
                           .kept = is_migration ? std::optional(printable_names(done.kept)) : std::nullopt,
                           .refusal = done.refusal,
                           .emergency = done.emergency,
                           .rollout = done.rollout,
                           .conflicts = done.conflicts,
                           .other_sources = {done.other_sources.begin(), done.other_sources.end()},
                           .earlier_releases = done.earlier_releases,
                           .history_left_out = done.history_left_out};
  for (const service::Published& one : done.published) {
    shown.published.push_back({.key = one.key,
                               .version = one.version,
                               .revision = one.revision,
                               .md5 = one.md5,
                               .sha256 = one.sha256,
                               .warnings = contract::warnings_of(one.warnings),
                               .gray_releases = one.gray_releases,
                               .unchanged = one.unchanged,
                               .format = one.format,
                               .at_once = one.at_once});
    if (const auto found = done.plain_secrets.find(one.key); found != done.plain_secrets.end())
      shown.published.back().plain_secrets = found->second;
  }
  return shown;
}

template <class Request>
Task<Result<Reply<contract::Imported>>> receive_import(service::Context& context, service::Call& call, Request wanted,
                                                       http::Request& request) {
  CO_TRYV(check_zip(request));
  call.dry_run = wanted.dry_run;
  wanted.what.zip = std::exchange(request.body, {});
  set_fingerprints(call, context, request);  // without the zip: the service adds its files
  const bool is_migration = wanted.what.migration;
  CO_TRY(const service::Imported done, co_await service::import_configs(context, call, std::move(wanted.what)));
  co_return Reply{shown_import(done, is_migration), call.dry_run ? ReplyHead{} : head_of_change(done)};
}

Task<Result<Reply<contract::Nothing>>> mark_import_steps(service::Context& context, const service::Call& call,
                                                         contract::ImportMarks marks) {
  CO_TRY(const auto done, co_await service::put_import_marks(context, call, std::move(marks)));
  co_return Reply{contract::Nothing{}, {.repeated = done.repeated}};
}

}  // namespace

void add_transfer_routes(Routes& routes) {
  routes.serve(contract::kExportEnvironment, [](service::Context& context, const service::Call& call,
                                                contract::EnvironmentName which, http::Request& request) {
    return send_export(context, call, {.environment = std::move(which.name), .application = {}}, request);
  });
  routes.serve(contract::kExportApplication, send_export);
  routes.serve(contract::kListMigratedConfigs, service::list_migrated_configs);
  routes.serve(contract::kListImportMarks, service::list_import_marks);
  routes.serve(contract::kPutImportMarks, mark_import_steps);
  routes.serve(contract::kImportEnvironment, receive_import<contract::EnvironmentImport>,
               {.fingerprint = Fingerprint::by_handler});
  routes.serve(contract::kImportApplication, receive_import<contract::ApplicationImport>,
               {.fingerprint = Fingerprint::by_handler});
}

}  // namespace cc::api::native
