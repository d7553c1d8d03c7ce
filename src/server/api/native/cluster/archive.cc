#include "server/service/cluster/archive.h"

#include "contract/cluster/projections.h"
#include "server/api/native/handler.h"
#include "server/api/native/routes.h"

namespace cc::api::native {
namespace {

// Verifies one part after the other; each request starts where the previous one ended.
Task<Result<contract::VerifiedPart>> verify_archive_part(service::Context& context, const service::Call& call,
                                                         contract::VerificationRequest request) {
  const state::FeedPosition after{.release = request.after.release, .audit = request.after.audit};
  CO_TRY(auto found, co_await service::verify_archive(context, call, after));
  co_return contract::VerifiedPart{.until = {found.until.release, found.until.audit},
                                   .archive = {found.archive.release, found.archive.audit},
                                   .compared = {.releases = found.releases, .audit_records = found.audits},
                                   .differences = std::move(found.differences),
                                   .all = found.all};
}

Task<Result<contract::Nothing>> start_rebuild(service::Context& context, const service::Call& call, contract::Nothing,
                                              http::Request& request) {
  // The sender of a member such as "dry_run" expects something else than a rebuild.
  CO_TRY(const json::object body, json_object_of(request, {}));
  CO_TRYV(contract::from_json<contract::Nothing>(body, contract::Reading::strict));
  CO_TRYV(co_await service::rebuild_archive(context, call));
  co_return contract::Nothing{};
}

}  // namespace

void add_archive_routes(Routes& routes) {
  routes.serve(contract::kReadArchive, [](service::Context& context, const service::Call& call, contract::Nothing) {
    return service::archive_status(context, call);
  });
  routes.serve(contract::kVerifyArchive, verify_archive_part);
  routes.serve(contract::kRebuildArchive, start_rebuild);
}

}  // namespace cc::api::native
