#include "server/service/configs/drafts.h"

#include <utility>

#include "contract/configs/drafts.h"
#include "net/http/message/etag.h"
#include "server/api/native/body_check.h"
#include "server/api/native/handler.h"
#include "server/api/native/routes.h"
#include "server/api/untrusted_content.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::api::native {
namespace {

Task<Result<http::Response>> get_draft(service::ServiceContext& services, const service::RequestContext& ctx,
                                       contract::ReadDraftRequest params) {
  CO_TRY(Draft draft, co_await service::read_draft(services, ctx, params.address));
  const std::string revision = std::to_string(draft.revision);
  const std::string tag = draft.md5.empty() ? revision + std::string(service::kMaskedEtagSuffix) : revision;
  const bool not_modified = http::matches_if_none_match(params.if_none_match, tag);
  http::Response response(not_modified ? 304 : 200);
  response.add_header("ETag", http::format_etag(tag))
      .add_header("X-Config-Revision", revision)
      .add_header("X-Config-Base-Release", std::to_string(draft.base_release));
  if (not_modified) co_return response;
  if (draft.secret) response.add_header("X-Config-Secret", "true");
  add_untrusted_content_headers(response, media_type(draft.format))
      .add_header("X-Config-Format", to_string(draft.format))
      .add_header(draft.md5.empty() ? "X-Config-Masked" : "X-Config-Md5", draft.md5.empty() ? "true" : draft.md5)
      .set_body(std::move(draft.content));
  co_return response;
}

Task<Result<Reply<contract::SaveDraftResponse>>> put_draft(service::ServiceContext& services,
                                                           const service::RequestContext& ctx,
                                                           contract::SaveDraftRequest draft, http::Request& request) {
  CO_TRY(std::string content, take_document_body(request));
  CO_TRY(const auto expected, parse_precondition(request));
  service::ProposedEdit edit{.address = std::move(draft.address),
                             .source = service::NewContent{std::move(content), draft.format, draft.allow_empty},
                             .base_release = draft.base_release};
  CO_TRY(
      const service::DraftWriteResult saved,
      co_await service::save_draft(services, ctx, std::move(edit), {.expected_draft = expected, .force = draft.force}));
  contract::SaveDraftResponse body{.address = saved.address,
                                   .revision = saved.revision,
                                   .base_release = saved.base_release,
                                   .md5 = saved.md5,
                                   .valid = !saved.validation_error,
                                   .warnings = contract::to_warnings(saved.warnings)};
  if (saved.validation_error) body.problem = contract::ValidationFailure{*saved.validation_error};
  co_return Reply<contract::SaveDraftResponse>{std::move(body), {.is_idempotent_replay = saved.replayed}};
}

Task<Result<Reply<contract::DiscardDraftResponse>>> discard_draft(service::ServiceContext& services,
                                                                  const service::RequestContext& ctx,
                                                                  contract::DiscardDraftRequest draft,
                                                                  http::Request& request) {
  CO_TRY(const auto expected, parse_precondition(request));
  CO_TRY(const service::DraftWriteResult discarded,
         co_await service::discard_draft(services, ctx, draft.address, expected, draft.force));
  co_return Reply<contract::DiscardDraftResponse>{{discarded.address, discarded.revision},
                                                  {.is_idempotent_replay = discarded.replayed}};
}

Task<Result<Page<Draft>>> list_drafts(service::ServiceContext& services, const service::RequestContext& ctx,
                                      contract::ListDraftsRequest filter) {
  return service::list_drafts(services, ctx, to_config_filter(std::move(filter.filter)), std::move(filter.page));
}

}  // namespace

void add_draft_routes(RouteRegistry& routes) {
  routes.add_route(contract::kReadDraft, get_draft);
  routes.add_to_openapi(contract::kHeadDraft);
  routes.add_route(contract::kSaveDraft, put_draft);
  routes.add_route(contract::kDiscardDraft, discard_draft);
  routes.add_route(contract::kListDrafts, list_drafts);
}

}  // namespace cc::api::native
