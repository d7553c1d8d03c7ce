#include "server/service/storage/archive.h"

#include "contract/cluster/projections.h"
#include "server/api/native/handler.h"
#include "server/api/native/routes.h"

namespace cc::api::native {
namespace {

// Verifies one part after the other; each request starts where the previous one ended.
Task<Result<contract::VerifyArchiveResponse>> verify_archive_part(service::ServiceContext& services,
                                                                  const service::RequestContext& ctx,
                                                                  contract::VerifyArchiveRequest request) {
  const state::FeedPosition after{.release_id = request.after.release_id, .audit_id = request.after.audit_id};
  CO_TRY(auto found, co_await service::verify_archive(services, ctx, after));
  co_return contract::VerifyArchiveResponse{
      .verified_until = {found.batch_end_position.release_id, found.batch_end_position.audit_id},
      .archive_position = {found.archive_position.release_id, found.archive_position.audit_id},
      .compared = {.releases = found.release_count, .audit_records = found.audit_record_count},
      .mismatches = std::move(found.mismatches),
      .complete = found.done};
}

Task<Result<contract::Empty>> start_rebuild(service::ServiceContext& services, const service::RequestContext& ctx,
                                            contract::Empty, http::Request& request) {
  // The sender of a member such as "dry_run" expects something else than a rebuild.
  CO_TRY(const json::object body, parse_json_body(request, {}));
  CO_TRYV(contract::from_json<contract::Empty>(body, contract::DecodeMode::strict));
  CO_TRYV(co_await service::rebuild_archive(services, ctx));
  co_return contract::Empty{};
}

}  // namespace

void add_archive_routes(RouteRegistry& routes) {
  routes.add_route(contract::kReadArchiveStatus, service::read_archive_status);
  routes.add_route(contract::kVerifyArchive, verify_archive_part);
  routes.add_route(contract::kRebuildArchive, start_rebuild);
}

}  // namespace cc::api::native
